package turn_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// lateErasure erases the mail "hers" while its attempt is recorded: after it was read, and before there is a turn to stop.
type lateErasure struct {
	turn.Cursors
	arrived atomic.Bool
}

func (e *lateErasure) Attempt(ctx context.Context, m *commands.Mailbox, seqs []uint64, seen ...uint64) error {
	e.arrived.Store(true)
	return e.Cursors.Attempt(ctx, m, seqs, seen...)
}

func (e *lateErasure) HasMail(_, id string) bool { return id == "hers" && e.arrived.Load() }
func (*lateErasure) HasChain(string) bool        { return false }
func (*lateErasure) Erasing(_, _ string) bool    { return false }
func (*lateErasure) ErasingChain(string) bool    { return false }
func (*lateErasure) HasPosition(uint64) bool     { return false }

func TestErasureBetweenAdmissionAndStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		for _, id := range []string{"hers", "his"} {
			m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Data: []byte(`{}`)}
			if _, err := f.Op.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
		}
		d := sit(t, f, &agent{acts: true}, func(w *turn.Worker) {
			e := &lateErasure{Cursors: w.Cursors}
			w.Cursors, w.Erasures = e, e
		})
		f.Advance(time.Minute)
		if got := d.agent.ids(); !slices.Equal(got, []string{"his"}) {
			t.Errorf("turns began with %q, want his mail alone", got)
		}
		hers, _ := completed(t, f, "hers")
		his, _ := completed(t, f, "his")
		if hers.Outcome != events.OutcomeStopped || his.Outcome != events.OutcomeDone || his.Attempts != 1 {
			t.Errorf("hers ended with %+v, and his with %+v", hers, his)
		}
	})
}

// erasing is an erasure of the mail "hers", from when it has begun.
type erasing struct{ begun atomic.Bool }

func (e *erasing) HasMail(_, id string) bool    { return id == "hers" && e.begun.Load() }
func (e *erasing) Erasing(seat, id string) bool { return e.HasMail(seat, id) }
func (*erasing) HasChain(string) bool           { return false }
func (*erasing) ErasingChain(string) bool       { return false }
func (*erasing) HasPosition(uint64) bool        { return false }

// duringTurnOf returns an erasure that begins while the agent works on its first reply.
func duringTurnOf(a *agent) *erasing {
	e := &erasing{}
	a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
		e.begun.Store(true)
		return runner.Reply{JSON: []byte(`"done"`)}, nil
	})
	return e
}

func TestErasureDuringATurn(t *testing.T) {
	for name, c := range map[string]struct {
		agent     *agent
		mail, ran []string
		his       events.TurnOutcome
	}{
		"his mail runs again":   {&agent{}, []string{"hers", "his"}, []string{"hers", "his"}, events.OutcomeDone},
		"the agent acts":        {&agent{acts: true}, []string{"hers", "his"}, []string{"hers"}, events.OutcomeFailed},
		"it may act twice":      {&agent{acts: true, again: true}, []string{"hers", "his"}, []string{"hers", "his"}, events.OutcomeDone},
		"it acts for her alone": {&agent{acts: true}, []string{"hers"}, []string{"hers"}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := fleetOf(t)
			for _, id := range c.mail {
				sayIn(t, f, "c", id)
			}
			sit(t, f, c.agent, func(w *turn.Worker) { w.Erasures = duringTurnOf(c.agent) })
			f.Advance(time.Minute)
			hers, _ := completed(t, f, "hers")
			his, _ := completed(t, f, "his")
			if ran := c.agent.ids(); !slices.Equal(ran, c.ran) || hers.Outcome != events.OutcomeStopped || hers.Reply != nil || his.Outcome != c.his {
				t.Errorf("%s: turns began with %q; hers ended with %+v, and his with %+v", name, ran, hers, his)
			}
		})
	}
}

func TestTheErrorOfAnErasedTurnIsNotLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, e := fleetOf(t), &agent{}, &erasing{}
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			e.begun.Store(true)
			return runner.Reply{}, errors.New("her words")
		})
		send(t, f, "hers")
		d := sit(t, f, a, func(w *turn.Worker) { w.Erasures = e })
		f.Advance(time.Minute)
		if log := d.log.String(); !e.begun.Load() || strings.Contains(log, "her words") {
			t.Errorf("the log says %s", log)
		}
	})
}

func TestATurnIsNotToldTheDataOfACallThatIsBeingErased(t *testing.T) {
	e := &erasing{}
	e.begun.Store(true)
	synctest.Test(t, func(t *testing.T) {
		f, a, memory := fleetOf(t), &agent{}, &diary{}
		for _, mail := range [][]string{{"hers", "his"}, {"his"}} {
			memory.before = append(memory.before, tool.Past{Tool: "order", Outcome: events.CallMade, Args: []byte("1"), Value: []byte("2"), Why: "3", Mail: mail})
		}
		send(t, f, "his")
		sit(t, f, a, func(w *turn.Worker) { w.Erasures, w.Memory = e, memory })
		f.Advance(time.Minute)
		data := func(p tool.Past) string {
			return strings.TrimSuffix(string(p.Args)+string(p.Value)+p.Why, erasure.WhyBlanked)
		}
		if told := a.runs[0].Before; data(told[0]) != "" || data(told[1]) != "123" {
			t.Errorf("it is told %+v", told)
		}
	})
}

// herJob is due to resume with the mail "hers" until it is erased.
type herJob struct {
	oneJob
	turn.DueJob
}

func (j herJob) Receive(context.Context, uint64, events.Mail) (turn.DueJob, error) {
	if j.stored.Load() {
		return nil, nil
	}
	return j, nil
}

func (herJob) Any(string) bool               { return true }
func (herJob) ID() string                    { return "job-1" }
func (herJob) Calls() (_, _ bool)            { return false, false }
func (herJob) Claim(context.Context) error   { return nil }
func (herJob) Launch(context.Context) error  { return nil }
func (j herJob) Erase(context.Context) error { j.stored.Store(true); return nil }

func (j herJob) Resume(*turn.Turn) turn.JobAttempt { return j.oneJob }

func (herJob) Trigger() (events.Mail, bool) {
	return events.Mail{Handle: "dev", ID: "hers", Type: events.JobFinished}, true
}

func TestErasureDuringAResumeEndsTheJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, ended := fleetOf(t), &agent{}, &atomic.Bool{}
		leveltest.Raise(t, f.Conn)
		m := events.Mail{Handle: "dev", Mailbox: events.Control, ID: "due", Type: events.JobFinished, Time: time.Now(), Data: []byte(`{}`)}
		if _, err := f.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		sit(t, f, a, func(w *turn.Worker) { w.Erasures, w.Jobs = duringTurnOf(a), herJob{oneJob: oneJob{stored: ended}} })
		f.Advance(time.Minute)
		if ran := a.ids(); len(ran) != 1 || !ended.Load() {
			t.Errorf("turns began with %q; the job has ended: %t", ran, ended.Load())
		}
	})
}

// The erased mail is still counted as in flight, so the other mail must stay open with it.
func TestNothingIsCompletedIfErasedMailCannotBeFreed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, e, erased := fleetOf(t), &agent{acts: true}, &erasing{}, make(chan struct{})
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			<-erased
			return runner.Reply{JSON: []byte(`"done"`)}, nil
		})
		sayIn(t, f, "c", "hers")
		sayIn(t, f, "c", "his")
		var told tally
		d := sit(t, f, a, func(w *turn.Worker) { w.Erasures, w.Observe = e, &told })
		f.Until(func() bool { return len(a.ids()) > 0 })
		d.conn.Faults.Refuse(events.StreamCursor, f.Subjects.Cursor("dev", events.Inbox), 1, errors.New("the disk is full"))
		e.begun.Store(true)
		close(erased)
		synctest.Wait()
		if his, found := completed(t, f, "his"); found {
			t.Errorf("his mail ended with %+v", his)
		}
		if told.all["running"] != 0 {
			t.Errorf("the observer is told %v", told.all)
		}
	})
}
