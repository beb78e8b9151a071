package model_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
)

func TestWhichFailuresAreAnOutage(t *testing.T) {
	timedOut, cancel := context.WithCancelCause(t.Context())
	cancel(model.ErrTurnTimeout)
	for name, c := range map[string]struct {
		err              error
		turnIsOver, want bool
		waited           time.Duration
	}{
		"the provider is down":          {err: &llm.LaterError{Err: errors.New("down")}, want: true},
		"it refuses the key":            {err: &llm.LaterError{Err: llm.ErrKeyRefused, Refused: true}},
		"it aborts its answer":          {err: &llm.LaterError{Err: llm.ErrAborted}},
		"it hangs":                      {err: model.ErrTurnTimeout, turnIsOver: true, waited: runner.DefaultTimeout / 4, want: true},
		"it has had little time":        {err: model.ErrTurnTimeout, turnIsOver: true},
		"it declines at the last":       {err: llm.ErrDeclined, turnIsOver: true, waited: runner.DefaultTimeout},
		"the timeout is not the turn's": {err: model.ErrTurnTimeout, waited: runner.DefaultTimeout},
	} {
		ctx := t.Context()
		if c.turnIsOver {
			ctx = timedOut
		}
		if got := model.Unavailable(ctx, c.err, time.Now().Add(-c.waited)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
