package duty_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// TestLearningIsDueOnceADay: the duty tells each process that holds seats once a day, and at the next
// tick if it did not answer.
func TestLearningIsDueOnceADay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const a, b, a2 = "a:00000001", "b:00000001", "a:00000002"
		var holders []events.Incarnation
		var told []string
		deaf := false
		l := &duty.Learning{
			Holders: func() ([]events.Incarnation, error) { return holders, nil },
			Tell: func(_ context.Context, node events.Incarnation) error {
				if deaf && node == b {
					return errors.New("no answer")
				}
				told = append(told, string(node))
				return nil
			},
		}
		for _, step := range []struct {
			name    string
			after   time.Duration
			holders []events.Incarnation
			deaf    bool
			want    string
		}{
			{"nobody holds a seat", 0, nil, false, ""},
			{"the seats of one come up", time.Hour, []events.Incarnation{a}, false, ""},
			{"they are up, and another node comes", time.Hour, []events.Incarnation{a, b}, false, a},
			{"that does not answer", time.Hour, []events.Incarnation{a, b}, true, ""},
			{"it answers", time.Hour, []events.Incarnation{a, b}, false, b},
			{"both were told", 20 * time.Hour, []events.Incarnation{a, b}, false, ""},
			{"a day after the first", 2 * time.Hour, []events.Incarnation{a, b}, false, a},
			{"that one is restarted", time.Hour, []events.Incarnation{a2, b}, false, ""},
			{"a day after the other", time.Hour, []events.Incarnation{a2, b}, false, a2 + " " + b},
		} {
			time.Sleep(step.after)
			holders, deaf, told = step.holders, step.deaf, nil
			if err := l.Tick(t.Context()); (err != nil) != step.deaf {
				t.Errorf("%s: %v", step.name, err)
			}
			if got := strings.Join(told, " "); got != step.want {
				t.Errorf("%s: told %q, want %q", step.name, got, step.want)
			}
		}
		l.Holders = func() ([]events.Incarnation, error) { return nil, fmt.Errorf("no view") }
		if l.Tick(t.Context()) == nil {
			t.Error("it is unknown who holds seats, and the tick succeeds")
		}
	})
}
