package turn_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAReplyThatTheLedgerMissedRunsAgainOnlyIfThatIsSafe(t *testing.T) {
	for name, c := range map[string]struct {
		tool  string
		pulse uint64
		runs  int
	}{
		"it only read":  {"stock", 1, 2},
		"it has acted":  {"order", 1, 1},
		"it is patient": {"stock", 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a, memory, runs := fleetOf(t), &agent{}, &diary{}, make(chan struct{}, 9)
				a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					runs <- struct{}{}
					_, err := calls.Call(ctx, "1", c.tool, json.RawMessage(`{}`))
					return runner.Reply{JSON: json.RawMessage(`{}`)}, err
				})
				d := sitUnder(t, c.pulse, f, a, func(w *turn.Worker) { w.Memory, w.Tools = memory, memory.tools })
				d.conn.Faults.Refuse(events.StreamWork, ">", 1000, events.ErrUnavailable)
				send(t, f, "e1")
				f.Advance(time.Second)
				synctest.Wait()
				d.detach(false)
				sitUnder(t, c.pulse, f, a, func(w *turn.Worker) { w.Memory, w.Tools = memory, memory.tools })
				f.Advance(10 * time.Minute)
				synctest.Wait()
				if len(runs) != c.runs || len(parked(f)) > 0 {
					t.Errorf("it ran %d times, and %d mails are set aside:\n%s", len(runs), len(parked(f)), d.log)
				}
			})
		})
	}
}
