package broker

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A leaderlessError says that a stream had no leader when it was read. That lasts a moment whenever its leader hands over
// to another server, which every start of a cluster and every planned stop of a node bring about.
type leaderlessError struct{ error }

func (e leaderlessError) Unwrap() error { return e.error }

// A refused read is repeated often for about as long as a quick election takes.
const (
	refusedFor   = 500 * time.Millisecond
	refusedPause = 25 * time.Millisecond
)

// awaitingLeader calls read, and does so again while the stream has no leader: for refusedFor after the first refusal,
// or for limit if the work is patient.
func awaitingLeader(ctx context.Context, limit time.Duration, read func() error) error {
	err := read()
	refused := time.Now()

	for pauses := retry.Backoff(refusedPause, settlePauseMax); errors.As(err, new(leaderlessError)); err = read() {
		pause := refusedPause
		if waited := time.Since(refused); waited >= refusedFor {
			if waited >= limit || !retry.IsPatient(ctx) {
				break
			}
			pause = pauses.NextBackOff()
		}
		if !retry.Sleep(ctx, pause) {
			break
		}
	}

	return err
}
