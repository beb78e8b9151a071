package runner_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

var (
	_ runner.Runner = runner.Echo{}
)

// Echo answers with the last event's data as it came, or null.
func TestEchoAnswersWithTheLastEvent(t *testing.T) {
	req := runnertest.Request()
	req.Events = append(req.Events, runner.TriggerEvent{Data: json.RawMessage(`{"text":"again"}`)})
	reply, err := runner.Echo{}.Run(t.Context(), req, nil)
	if want := `{"echo":{"text":"again"}}`; err != nil || string(reply.JSON) != want {
		t.Errorf("got %s, %v, want %s", reply.JSON, err, want)
	}
	reply, err = runner.Echo{}.Run(t.Context(), runner.Request{}, nil)
	if want := `{"echo":null}`; err != nil || string(reply.JSON) != want {
		t.Errorf("got %s, %v, want %s", reply.JSON, err, want)
	}
}

// Echo takes its delay, and stops at once with the reason when its context ends.
func TestEchoTakesItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		if _, err := (runner.Echo{Delay: time.Hour}).Run(t.Context(), runnertest.Request(), nil); err != nil || time.Since(begin) != time.Hour {
			t.Errorf("took %v, %v", time.Since(begin), err)
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Minute, func() { cancel(runner.ErrFenced) })
		begin = time.Now()
		if _, err := (runner.Echo{Delay: time.Hour}).Run(ctx, runnertest.Request(), nil); !errors.Is(err, runner.ErrFenced) || time.Since(begin) != time.Minute {
			t.Errorf("took %v, %v", time.Since(begin), err)
		}
	})
}
