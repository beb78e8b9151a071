package turn_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// verdicts is a seat without jobs whose rules give these verdicts in turn, and then the last one again.
type verdicts struct {
	plainJobs
	left []rules.Verdict
}

func (*verdicts) Any(string) bool                                         { return false }
func (*verdicts) Take(context.Context, uint64, events.Mail) (bool, error) { return false, nil }
func (*verdicts) Continues(events.Mail) (b events.Baggage, _ bool)        { return b, false }
func (v *verdicts) Begin(*turn.Turn) turn.JobAttempt                      { return v }
func (*verdicts) Suspended() string                                       { return "" }
func (*verdicts) Close(bool, error)                                       {}
func (*verdicts) Open(context.Context, func(string, json.RawMessage) (tool.Past, error)) error {
	return nil
}

func (v *verdicts) Check(tool.Tool, json.RawMessage, bool) rules.Verdict {
	next := v.left[0]
	if len(v.left) > 1 {
		v.left = v.left[1:]
	}
	next.Args = json.RawMessage(`{"checked":1}`)
	return next
}

func TestCallThatMayHaveBeenMadeIsNotSaidToBeDenied(t *testing.T) {
	for name, nth := range map[string]int{"order": 0, "send": 1} {
		synctest.Test(t, func(t *testing.T) {
			f, a, read := fleetOf(t), &agent{}, make(chan error, 9)
			earlier := tool.Past{Tool: name, Same: tool.SameCall(name, []byte(`{"checked":1}`)), Outcome: events.CallUnknown, Nth: nth}
			earlier.Scope = tool.Run{Seat: "dev", WorkKey: "e1"}.Scope()
			d := &diary{before: []tool.Past{earlier}}
			a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
				_, err := calls.Call(ctx, "1", name, json.RawMessage(`{}`))
				read <- err
				return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
			})
			sit(t, f, a, func(w *turn.Worker) {
				w.Memory, w.Jobs = d, &verdicts{left: []rules.Verdict{{Then: company.Deny}}}
				w.Tools = func(ctx context.Context, seat string) []tool.Tool { return append(d.tools(ctx, seat), tool.Send(nil)) }
			})
			send(t, f, "e1")
			if err := <-read; !strings.Contains(fmt.Sprint(err), "may have made this call") {
				t.Errorf("of %s the agent reads %v", name, err)
			}
		})
	}
}

func TestCallsFollowTheirVerdict(t *testing.T) {
	const recorded = `record stock{"checked":1} of [e1]`
	counts, denied := rules.Verdict{Totals: []events.TotalCharge{{}}}, rules.Verdict{Then: company.Deny, Reason: "never"}
	for name, c := range map[string]struct {
		verdicts []rules.Verdict
		refuse   error // of the memory
		want     []string
		reads    string // the agent
	}{
		"denied":                        {[]rules.Verdict{denied}, nil, nil, "stock refused: never"},
		"nobody can be asked":           {[]rules.Verdict{{Then: company.RequireApproval, Reason: "ask"}}, nil, nil, "stock refused: ask"},
		"a read that counts":            {[]rules.Verdict{counts}, nil, []string{recorded, "call", "made 12"}, "12"},
		"another call filled the total": {[]rules.Verdict{counts, denied}, rules.ErrTotalReached, []string{recorded}, "never"},
		"again and again":               {[]rules.Verdict{counts}, rules.ErrTotalReached, []string{recorded, recorded, recorded}, "try again"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a, d, read := fleetOf(t), &agent{}, &diary{refuse: c.refuse}, make(chan string, 9)
				a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					value, err := calls.Call(ctx, "1", "stock", json.RawMessage(`{}`))
					read <- fmt.Sprint(string(value), err)
					return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
				})
				sit(t, f, a, func(w *turn.Worker) { w.Memory, w.Tools, w.Jobs = d, d.tools, &verdicts{left: c.verdicts} })
				send(t, f, "e1")
				f.Advance(time.Second)
				if got := <-read; !strings.Contains(got, c.reads) || fmt.Sprint(d.said) != fmt.Sprint(c.want) {
					t.Errorf("the agent reads %s after %q, want %s after %q", got, d.said, c.reads, c.want)
				}
			})
		})
	}
}
