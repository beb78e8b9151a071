package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func TestWhenBrokenAppliesAfterAShellCommand(t *testing.T) {
	failure := errors.New("its provider has failed")
	for name, c := range map[string]struct {
		acted, again bool
		err          error
		turns        int
	}{
		"no command":              {false, false, failure, 2},
		"a command":               {true, false, failure, 1},
		"a command, then a limit": {true, false, &runner.WaitError{Why: "a rate limit"}, 1},
		"when_broken: again":      {true, true, failure, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fleetOf(t)
				a := &agent{again: c.again}
				a.set(func(_ context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					if len(a.turns()) > 1 {
						return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
					}
					if c.acted {
						calls.Acted()
					}

					return runner.Reply{}, c.err
				})

				sit(t, f, a)
				send(t, f, "e1")
				f.Advance(time.Minute)
				if got := len(a.turns()); got != c.turns {
					t.Errorf("%d turns ran, want %d", got, c.turns)
				}
			})
		})
	}
}
