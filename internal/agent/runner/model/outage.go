package model

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// unavailable reports whether a request has failed for want of a provider. One that hangs cannot be told from one that is
// slow, so a request that was still unanswered after a quarter of the turn's time counts too.
func (r *modelRun) unavailable(ctx context.Context, err error, began time.Time) bool {
	if errors.As(err, new(*runner.RateLimitError)) {
		return false
	}
	if later, is := errors.AsType[*llm.LaterError](err); is {
		return !later.Refused && !errors.Is(err, llm.ErrAborted)
	}
	return errors.Is(err, errTimeout) && errors.Is(context.Cause(ctx), errTimeout) && time.Since(began) >= r.timeout()/4
}

// awaitProvider is the outcome of a run that has called tools and then lost its provider. A failure would be final, because
// the calls may have had effects (B1). After a wait the same turn goes on from its record, and it has as many tries as mail
// that has attempts to spend.
func awaitProvider(err error) error {
	wait := &runner.WaitError{
		Why: "the turn goes on when its provider answers again: " + err.Error(), Alone: true,
		Limit: runner.MaxAttempts, Reason: "its provider stayed unavailable, and the turn had called tools; see what they did before you replay the mail: " + err.Error(),
	}
	return wait.Because(err)
}
