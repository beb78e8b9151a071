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
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A ruledTurn is a turn in which every call gets the same verdict.
type ruledTurn struct {
	verdicts
	diary
	approved bool // a person has approved the call, and so the node makes it

	reads   string // what the caller was answered
	charged int    // totals in the records of calls
	rules   []string
}

// ruledMemory is the diary of a ruledTurn.
type ruledMemory struct {
	*diary
	charged *int
}

func (m ruledMemory) Calling(ctx context.Context, t *turn.Turn, c events.OutsideCall, here bool) (events.OutsideCall, error) {
	*m.charged += len(c.Totals)
	return m.diary.Calling(ctx, t, c, here)
}

func (r *ruledTurn) Begin(*turn.Turn) turn.JobAttempt { return r }

func (r *ruledTurn) Open(_ context.Context, call func(string, json.RawMessage) (tool.Past, error)) error {
	if !r.approved {
		return nil
	}
	past, err := call("order", json.RawMessage(`{}`))
	r.reads = string(past.Value) + past.Why
	return err
}

func (r *ruledTurn) Check(t tool.Tool, args json.RawMessage, approved bool) rules.Verdict {
	v := r.verdicts.Check(t, args, approved)
	if approved && v.Then == company.RequireApproval {
		v.Then = ""
	}
	return v
}

// offered adds a tool that acts once under its ids, and one that can ask for approval.
func (r *ruledTurn) offered(ctx context.Context, seat string) []tool.Tool {
	answering := func(t tool.Tool, answer string) tool.Tool {
		return tool.OfServer(t, func(context.Context, json.RawMessage) (json.RawMessage, error) { return []byte(answer), nil })
	}
	never := func(json.RawMessage) bool { return false }
	return append(r.tools(ctx, seat), answering(tool.Tool{Name: "post", Outside: true, Once: true}, `"posted"`),
		tool.Suspending(answering(tool.Tool{Name: "refund", Outside: true}, `"refunded"`), never, answering(tool.Tool{}, `"asked"`)))
}

func (r *ruledTurn) run(t *testing.T, name string, v rules.Verdict) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		leveltest.Raise(t, f.Conn)
		r.left = []rules.Verdict{v}
		a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
			if !r.approved {
				value, err := calls.Call(ctx, "1", name, json.RawMessage(`{}`))
				r.reads = fmt.Sprint(string(value), err)
			}
			return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
		})
		sit(t, f, a, func(w *turn.Worker) {
			w.Memory, w.Tools, w.Jobs = ruledMemory{&r.diary, &r.charged}, r.offered, r
			w.Records = &turn.Records{PersonExchange: model.PersonExchange, Writer: steps.NewWriter(f.Op, w.Log), Revision: func() (uint64, bool) { return 1, true }}
			go w.Records.Writer.Run(t.Context())
		})
		send(t, f, "e1")
		f.Advance(time.Minute)
		synctest.Wait()
		for _, rec := range f.History(events.StreamTurns) {
			e, _ := rec.Event.(events.TurnRecorded)
			for _, s := range e.Steps {
				if s.Rule != "" {
					r.rules = append(r.rules, s.Rule)
				}
			}
		}
	})
}

func TestVerdictsOnCallsThatWereMadeOrApproved(t *testing.T) {
	counts := rules.Verdict{Totals: []events.TotalCharge{{}}}
	denied, asks := rules.Verdict{Then: company.Deny, Reason: "never", Rule: "rules[0]"}, rules.Verdict{Then: company.RequireApproval}
	for name, c := range map[string]struct {
		tool           string
		verdict        rules.Verdict
		made, approved bool // before this attempt
		reads          string
		charged, ruled int
	}{
		"new mail is charged":            {"post", counts, false, false, "posted", 1, 0},
		"the same mail is not":           {"post", counts, true, false, "posted", 0, 0},
		"a denial names its rule":        {"post", denied, false, false, "never", 0, 1},
		"what was made is not denied":    {"post", denied, true, false, "earlier result", 0, 0},
		"a rule asks for approval":       {"refund", asks, false, false, "asked", 0, 0},
		"a denial asks nobody":           {"refund", denied, false, false, "never", 0, 1},
		"an approval is not asked again": {"order", asks, false, true, `{"id":7}`, 0, 0},
		"an approved call is charged":    {"order", counts, false, true, `{"id":7}`, 1, 0},
		"an approved call can be denied": {"order", denied, false, true, "never", 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := &ruledTurn{approved: c.approved}
			if c.made {
				r.before = []tool.Past{{
					Tool: c.tool, Same: tool.SameCall(c.tool, []byte(`{"checked":1}`)), Nth: 1, Scope: tool.Run{Seat: "dev", WorkKey: "e1"}.Scope(),
					Outcome: events.CallMade, Value: []byte(`"earlier result"`),
				}}
			}
			r.run(t, c.tool, c.verdict)
			if !strings.Contains(r.reads, c.reads) || r.charged != c.charged || len(r.rules) != c.ruled {
				t.Errorf("the answer is %s, with %d charges, and the record names %q", r.reads, r.charged, r.rules)
			}
			if c.approved && c.ruled == 0 && !strings.Contains(fmt.Sprint(r.said), `order{"checked":1}`) {
				t.Errorf("it was not made with the checked arguments: %q", r.said)
			}
		})
	}
}

// The next holder would charge it again.
func TestMoveWaitsForAReadOnlyIfItCounts(t *testing.T) {
	for _, totals := range [][]events.TotalCharge{nil, {{}}} {
		synctest.Test(t, func(t *testing.T) {
			f, s, answered := fleetOf(t), &stuckCall{tool: "stock"}, make(chan struct{})
			stock := tool.OfServer(tool.Tool{Name: "stock"}, func(ctx context.Context, _ json.RawMessage) (json.RawMessage, error) {
				select {
				case <-answered:
				case <-ctx.Done():
				}
				return json.RawMessage(`12`), context.Cause(ctx)
			})
			s.resumes.Store(true)
			d := sit(t, f, &agent{}, func(w *turn.Worker) {
				w.Agents, w.Memory, w.Jobs = s, s, &verdicts{left: []rules.Verdict{{Totals: totals}}}
				w.Tools = func(context.Context, string) []tool.Tool { return []tool.Tool{stock} }
			})
			defer close(answered)
			sayIn(t, f, "ines", "order")
			synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), 3*roleTTL)
			defer cancel()
			if err := d.inboxes.Quiesce(ctx, "dev", "move"); (err != nil) != (totals != nil) {
				t.Errorf("with %d totals: %v", len(totals), err)
			}
		})
	}
}
