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

// awaitingLeader calls read. For patient work, it does so again while the stream has no leader, for at most limit.
// Other work has loops of its own, and learns of the failure at once.
func awaitingLeader(ctx context.Context, limit time.Duration, read func() error) error {
	end := time.Now().Add(limit)
	pauses := retry.Backoff(settlePauseMin, settlePauseMax)

	for {
		err := read()
		mayWait := errors.As(err, new(leaderlessError)) && retry.IsPatient(ctx) && time.Now().Before(end)
		if !mayWait || !retry.Sleep(ctx, pauses.NextBackOff()) {
			return err
		}
	}
}
