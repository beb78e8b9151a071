package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/turn"
)

// outage makes some of the writes after a turn fail for as long as its node lives.
type outage struct {
	turn.Cursors
	turn.Ledger
	turn.Memory
	fails []string
}

func (o outage) or(write string, do func() error) error {
	if slices.Contains(o.fails, write) {
		return events.ErrUnavailable
	}
	return do()
}

func (o outage) Settle(ctx context.Context, m *commands.Mailbox, e commands.Settlement) error {
	return o.or(map[bool]string{true: "nak", false: "ack"}[len(e.Nak) > 0], func() error { return o.Cursors.Settle(ctx, m, e) })
}

func (o outage) Complete(ctx context.Context, t commands.Tenure, c events.TurnCompleted) error {
	return o.or("completion", func() error { return o.Ledger.Complete(ctx, t, c) })
}

func (o outage) Skipped(ctx context.Context, t commands.Tenure, id string, why events.SkipReason, detail string) error {
	return o.or("report", func() error { return o.Ledger.Skipped(ctx, t, id, why, detail) })
}

func (o outage) Park(ctx context.Context, t commands.Tenure, p events.MailParked) error {
	return o.or("park", func() error { return o.Ledger.Park(ctx, t, p) })
}

func (o outage) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	return o.or("episode", func() error { return nil })
}

// plainJobs is the base of fake jobs. No person takes a conversation, no post waits, and no rule applies.
type plainJobs struct {
	turn.Jobs
	turn.JobAttempt
}

func (plainJobs) Taken(_, _ string) bool                          { return false }
func (plainJobs) AwaitedAtBackup(events.Mail) bool                { return false }
func (plainJobs) WasTaken(_, _ string) bool                       { return false }
func (plainJobs) Keep(context.Context, job.Arrival) (bool, error) { return false, nil }

func (plainJobs) KeptFrom(context.Context, string, string) (mailid.Owner, bool, error) {
	return mailid.Owner{}, false, nil
}

func (plainJobs) Enqueue(d turn.Delivery, _ uint64) turn.Delivery { return d }
func (plainJobs) Dequeue(context.Context, turn.Delivery, error)   {}
func (plainJobs) RunEnd() events.TurnRun                          { return events.TurnRun{} }
func (plainJobs) Approval() events.Approval                       { return events.Approval{} }

func (plainJobs) UnlessTaken(_ context.Context, _, _ string, begin func() error) error {
	return begin()
}

func (plainJobs) Check(_ tool.Tool, args json.RawMessage, _ bool) rules.Verdict {
	return rules.Verdict{Args: args}
}

// oneJob plays the jobs of a seat whose first turn may suspend.
type oneJob struct {
	plainJobs
	outage outage
	stored *atomic.Bool
}

func (j oneJob) Take(context.Context, uint64, events.Mail) (bool, error) { return j.stored.Load(), nil }
func (oneJob) Any(string) bool                                           { return false }
func (oneJob) Continues(events.Mail) (b events.Baggage, _ bool)          { return b, false }
func (j oneJob) Begin(*turn.Turn) turn.JobAttempt                        { return j }
func (oneJob) Suspended() string                                         { return "job-1" }
func (oneJob) Launch(context.Context)                                    {}
func (oneJob) Close(bool, error)                                         {}

func (oneJob) Open(context.Context, func(string, json.RawMessage) (tool.Past, error)) error {
	return nil
}

func (j oneJob) Commit(context.Context, turn.TurnEnd) error {
	return j.outage.or("job", func() error { j.stored.Store(true); return nil })
}

func withOutage(stored *atomic.Bool, fails ...string) func(*turn.Worker) {
	return func(w *turn.Worker) {
		o, send := outage{w.Cursors, w.Ledger, &diary{}, fails}, w.Send
		w.Cursors, w.Ledger, w.Memory, w.Jobs = o, o, o, oneJob{outage: o, stored: stored}
		w.Send = func(ctx context.Context, m events.Mail) error {
			return o.or("answer", func() error { return send(ctx, m) })
		}
		act := tool.New("act", "", true, func(context.Context, tool.Call, struct{}) (any, error) { return 1, nil })
		suspend := tool.Suspending(tool.Tool{Name: "suspend"}, func(json.RawMessage) bool { return true }, act)
		w.Tools = func(context.Context, string) []tool.Tool { return []tool.Tool{act, suspend} }
	}
}

// TestEveryWriteOfEveryOutcomeFails fails the writes after a turn, singly and in pairs, until a successor takes
// over. The asker always gets its answer, or a job owes it, and work that was recorded does not run again.
func TestEveryWriteOfEveryOutcomeFails(t *testing.T) {
	t.Parallel()
	never := time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		call   string
		err    error
		writes []string
	}{
		"done":      {writes: []string{"answer", "episode", "completion", "ack"}},
		"suspended": {call: "suspend", writes: []string{"episode", "job", "completion", "ack"}},
		"stopped":   {err: runner.ErrStoppedByPerson, writes: []string{"answer", "episode", "completion", "ack"}},
		"panicked":  {writes: []string{"nak", "answer", "episode", "completion", "report", "ack"}},
		"broke":     {call: "act", err: errors.New("broke"), writes: []string{"nak", "answer", "episode", "completion", "report", "ack"}},
		"failed":    {err: errors.New("failed"), writes: []string{"nak"}},
		"waits":     {err: &runner.WaitError{Until: never}, writes: []string{"nak"}},
		"exhausted": {err: &runner.WaitError{Until: never, Limit: 1, Reason: "over_budget"}, writes: []string{"nak", "park", "answer", "report", "ack"}},
	} {
		for i, first := range c.writes {
			for _, second := range c.writes[i:] {
				t.Run(fmt.Sprint(name, "/", first, "+", second), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						f, a, stored := fleetOf(t), &agent{}, &atomic.Bool{}
						a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
							if _, _ = calls.Call(ctx, "1", c.call, []byte(`{}`)); name == "panicked" {
								panic("boom")
							}
							if c.err != nil {
								return runner.Reply{}, c.err
							}
							return runner.Reply{JSON: []byte(`1`)}, nil
						})
						d := sit(t, f, a, withOutage(stored, first, second))
						if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
							t.Fatal(err)
						}
						f.Advance(15 * time.Second)
						d.detach(false)
						_, recorded := completed(t, f, "q1")
						next := sit(t, f, &agent{}, withOutage(stored))
						f.Advance(2 * time.Minute)
						got := mailAt(t, f, "ops")
						if (len(got) == 0) != stored.Load() || slices.ContainsFunc(got, func(m events.Mail) bool { return m.ID != got[0].ID }) {
							t.Errorf("the asker got %+v", got)
						}
						if name != "failed" && len(a.ids()) != 1 || (recorded || stored.Load()) && len(next.agent.ids()) > 0 || waiting(t, f) > 0 {
							t.Errorf("ran %q, then %q; %d mails are left", a.ids(), next.agent.ids(), waiting(t, f))
						}
					})
				})
			}
		}
	}
}

func sendWith(t *testing.T, d *desk, id, conversation string, b events.Baggage) {
	t.Helper()
	m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: conversation, Baggage: b, Data: []byte(`1`)}
	if _, err := d.f.Op.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// TestWaitSpendsNoAttempt: the batch that was cut short runs first and as it was, and later batches do not mix scopes.
func TestWaitSpendsNoAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			return runner.Reply{}, &runner.WaitError{Until: time.Now().Add(time.Hour), Why: "rate limit"}
		})
		d := sit(t, f, a)
		for i, scope := range []string{"a", "a", "a", "b", "a"} {
			sendWith(t, d, fmt.Sprint("e", i), "c", events.Baggage{Scope: scope})
		}
		f.Advance(30*time.Hour + time.Minute)
		if wait := d.inboxes.Waiting("dev"); wait == nil || len(a.ids()) != 31 || slices.Contains(a.ids(), "e1") {
			t.Errorf("it waits for %v after running %q", wait, a.ids())
		}
		d.kill()
		next := sit(t, f, &agent{})
		f.Advance(time.Minute)
		if c, _ := completed(t, f, "e0"); c.Attempts != 1 || !slices.Equal(next.agent.ids(), []string{"e0", "e1", "e3", "e4"}) {
			t.Errorf("completed after %d attempts; batches began with %q", c.Attempts, next.agent.ids())
		}
	})
}

// TestUndeliveredReplyDelaysOnlyItsConversation, and a successor delivers it without another turn.
func TestUndeliveredReplyDelaysOnlyItsConversation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Deliver = func(context.Context, turn.Delivery) (time.Time, error) { return time.Now().Add(time.Second), nil }
		})
		sendWith(t, d, "e1", "c", events.Baggage{ReplyTo: "chat"})
		sendWith(t, d, "e2", "c", events.Baggage{ReplyTo: "chat"})
		sendWith(t, d, "e3", "other", events.Baggage{})
		f.Advance(time.Minute)
		d.kill()
		var got []string
		next := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Deliver = func(_ context.Context, d turn.Delivery) (time.Time, error) {
				got = append(got, fmt.Sprint(d.Completion.EventIDs))
				return time.Time{}, errors.New("no such channel")
			}
		})
		f.Advance(time.Minute)
		next.kill()
		if ran := append(d.agent.ids(), next.agent.ids()...); !slices.Equal(ran, []string{"e1", "e3", "e2"}) || !slices.Equal(got, []string{"[e1]", "[e2]"}) {
			t.Errorf("ran %q, delivered %q", ran, got)
		}
		if c := cursor(t, f); len(c.Open) > 0 || c.Failed.Why != "no such channel" {
			t.Errorf("the cursor is %+v", c)
		}
	})
}
