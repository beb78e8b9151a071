package witness

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"os"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// tellFor bounds how long a witness tries to reach a node. There may be none left.
	tellFor   = 5 * time.Second
	tellAgain = 100 * time.Millisecond
)

// RunIfAsked turns this process into a witness when it was started as one, and then never returns.
func RunIfAsked(ctx context.Context) {
	node, proof, is := subprocess.AsWitness()
	if !is {
		return
	}

	secret := rand.Text()
	_ = json.NewEncoder(node).Encode(events.WitnessDigest(secret)) // a node that has not read it names no witness
	fleet := lastTold(node)
	if <-proof {
		tell(ctx, fleet, secret)
	}
	os.Exit(0)
}

// lastTold reads how to reach the fleet, until the node says no more.
func lastTold(node io.Reader) (fleet broker.ConnectConfig) {
	for in := json.NewDecoder(node); ; {
		var next broker.ConnectConfig
		if in.Decode(&next) != nil {
			return fleet
		}
		fleet = next
	}
}

// tell returns once a node has the secret, once all servers have refused the credentials, or after tellFor. It tries all servers
// at once, because some may be frozen, and one has usually ended with the node. The other attempts end with this process.
func tell(ctx context.Context, fleet broker.ConnectConfig, secret string) {
	ctx, done := context.WithTimeout(ctx, tellFor)
	defer done()

	told := make(chan bool, len(fleet.URLs))
	for _, url := range fleet.URLs {
		server := fleet
		server.URLs = []string{url}
		go func() {
			err := broker.TellEnd(ctx, server, secret)
			for err != nil && !broker.RefusedCredentials(err) && retry.Sleep(ctx, tellAgain) {
				err = broker.TellEnd(ctx, server, secret)
			}
			told <- err == nil
		}()
	}

	for range fleet.URLs {
		select {
		case has := <-told:
			if has {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}
