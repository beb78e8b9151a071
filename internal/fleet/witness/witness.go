// Package witness tells a fleet that one of its nodes has ended, so that the node's leases need not lapse first.
//
// Each node of a fleet starts one witness: the same binary, as a process of its own. The witness makes a secret, and gives
// the node only its digest, for the node's presence. Once package subprocess has the proof that the node and its programs have
// ended, the witness sends the secret to the other nodes. They record it in the event log, where anybody can check it.
//
// A witness never guesses. It says nothing if its node is frozen or cut off, if a keeper was killed with the node, or if it is
// killed itself, as in a container. The node's leases then lapse. A witness that has died is not replaced, because the keepers of
// running programs could not report to a new one.
package witness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// answerLimit bounds how long a node waits for its witness to come up, or to read.
	answerLimit = 10 * time.Second
	// lookEvery is how often a node looks whether the servers have other addresses.
	lookEvery = time.Second
)

// Witness is a node's handle of its witness.
type Witness struct{ process *subprocess.Witness }

// Start starts the witness of this process and of the programs of started, and does not wait for it. The binary must call
// RunIfAsked first in main. Where no proof is possible, the error is errors.ErrUnsupported.
func Start(started *subprocess.Started) (*Witness, error) {
	process, err := started.StartWitness()
	if err != nil {
		return nil, err
	}

	return &Witness{process}, nil
}

// Digest waits for the witness to come up, and returns the digest of its secret. Call it once.
func (w *Witness) Digest() (digest string, err error) {
	_ = w.process.Conn.SetReadDeadline(time.Now().Add(answerLimit))
	if err := json.NewDecoder(w.process.Conn).Decode(&digest); err != nil {
		return "", fmt.Errorf("it did not come up: %w", err)
	}

	return digest, nil
}

// Run keeps the witness told how to reach the fleet, which it gets over a socket because of the credentials. Of what fleet
// returns, only the URLs may change. Run returns nil when ctx ends, and otherwise why the witness is of no more use.
func (w *Witness) Run(ctx context.Context, fleet func() broker.ConnectConfig) error {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()

	var told []string
	for {
		if now := fleet(); !slices.Equal(now.URLs, told) {
			_ = w.process.Conn.SetWriteDeadline(time.Now().Add(answerLimit))
			if err := json.NewEncoder(w.process.Conn).Encode(now); err != nil {
				return fmt.Errorf("it does not read: %w", err)
			}
			told = now.URLs
		}

		select {
		case <-tick.C:
		case <-w.process.Gone:
			return errGone
		case <-ctx.Done():
			return nil
		}
	}
}

var errGone = errors.New("its process has ended")

// Dismiss ends the witness, which then says nothing, and waits for that.
func (w *Witness) Dismiss() { w.process.Dismiss() }
