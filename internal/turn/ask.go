package turn

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// asking does a turn's calls until one asks another seat, or for a job: that ends the turn.
type asking struct {
	fenced   *fencedCalls
	tools    *tool.Kit
	jobs     JobAttempt // nil: no call asks for a job
	recorder *steps.Recorder
	journal  *journal.Journal // nil for none
	flight   *flight

	over  atomic.Bool // it has asked, so no other call begins
	acted atomic.Bool // see Acted

	mu    sync.Mutex      // is held while it asks, and guards what follows
	id    string          // of the question
	next  string          // id of the mail that continues the work
	reply json.RawMessage // of the turn
}

// call makes one call. A turn asks once: the answer is for a turn of its own.
func (a *asking) call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	t, _ := a.tools.Find(name)
	ctx, suspends := a.decide(ctx, t, args)
	suspends = suspends && a.jobs != nil
	if tool.Asks(name) || suspends {
		a.mu.Lock()
		defer a.mu.Unlock()
	}
	if a.over.Load() { // id does not change afterwards
		if a.id == "" {
			return nil, tool.Refuse(name, "this turn is suspended on a job, and is over: stop now")
		}
		return nil, tool.Refuse(name, "this turn has asked another seat, and is over: stop now")
	}
	value, err := a.fenced.Call(ctx, id, name, args)
	if err == nil && tool.Asks(name) && !a.AwaitsJob() {
		value, err = a.asked(ctx, name, args, value)
	}
	if tool.Asks(name) || suspends {
		a.noteJob()
	}

	return value, err
}

// noteJob ends the turn if a call has asked for a job. The caller holds mu.
func (a *asking) noteJob() {
	if a.AwaitsJob() {
		a.next, a.reply = job.FinishedID(a.jobs.Suspended()), job.Reply(a.jobs.Suspended())
		a.over.Store(true)
	}
}

// decide is Tool.Decide, except that a call which may be a repeat asks for approval too.
func (a *asking) decide(ctx context.Context, t tool.Tool, args json.RawMessage) (_ context.Context, suspends bool) {
	ctx, suspends = t.Decide(ctx, args)
	args, _ = runner.ArgsObject(args) // others are refused
	open := a.fenced.earlier.Match(ctx, t, args).Open
	if len(open) == 0 {
		return ctx, suspends
	}
	a.noteDoubt(t, args, open)

	return t.Decide(t.Suspend(context.WithValue(ctx, doubtKey{}, Doubt{Open: open, Only: !suspends})), args)
}

// A Doubt is why a call may be a repeat.
type Doubt struct {
	Open []tool.Past // see tool.Match
	Only bool        // the call waits for no other reason
}

type doubtKey struct{}

// DoubtOf returns the Doubt about the call that ctx is for, which is zero if there is none.
func DoubtOf(ctx context.Context) Doubt {
	d, _ := ctx.Value(doubtKey{}).(Doubt)
	return d
}

// asked notes the question that ends the turn, from what the tool has returned now or in an earlier attempt. The caller holds mu.
func (a *asking) asked(ctx context.Context, name string, args, value json.RawMessage) (_ json.RawMessage, err error) {
	if tool.StartedJob(value) { // but its attempt did not get to store that job, or the mail would have no turn
		t, _ := a.tools.Find(name)
		return a.tools.Call(t.Proceed(ctx), name, args)
	}

	var question struct{ ID, To string }
	if err := json.Unmarshal(value, &question); err != nil {
		return nil, err
	}
	a.id = question.ID
	_ = json.Unmarshal(args, &question) // the record of a very long question lacks them
	a.next = events.AnswerID(question.To, a.id)
	a.over.Store(true)
	a.reply, err = json.Marshal(map[string]json.RawMessage{"asked": args})

	return value, err
}

// askedBefore ends this turn with the questions that a person has just approved, or that an earlier attempt at the same work asked
// before its node died, and reports whether there were any. A program with a journal comes to that call again by itself.
func (a *asking) askedBefore(ctx context.Context, calls []tool.Past) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fenced.turn.Resume != nil { // its approved call may have asked for a job
		a.noteJob()
	}

	for _, p := range calls {
		ends := tool.Asks(p.Tool) && p.Outcome == events.CallMade && (a.journal == nil || !tool.StartedJob(p.Value))
		if ends && !a.over.Load() {
			_, _ = a.asked(ctx, p.Tool, p.Args, p.Value) // after an error the agent runs
			a.noteJob()
		}
	}

	return a.over.Load()
}

// callsForAllMail returns the earlier calls that were made for all of the turn's mail. A conversation's return can bring
// the mail of a stopped turn together with mail that no agent has read.
func (t *Turn) callsForAllMail() []tool.Past {
	return slices.DeleteFunc(slices.Clone(t.Before), func(p tool.Past) bool {
		return len(p.Mail) > 0 && slices.ContainsFunc(t.Events, func(e runner.TriggerEvent) bool { return !slices.Contains(p.Mail, e.ID) })
	})
}

// Fence implements runner.Calls.
func (a *asking) Fence() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.over.Load() {
		return runner.ErrAsked
	}
	return a.fenced.Fence()
}

// Suspended implements runner.Calls.
func (a *asking) Suspended() bool { return a.over.Load() }

// FenceOfTenure implements runner.Calls.
func (a *asking) FenceOfTenure() error { return a.fenced.Fence() }

// AwaitsJob implements runner.Calls.
func (a *asking) AwaitsJob() bool { return a.jobs != nil && a.jobs.Suspended() != "" }

// ExpectModel implements runner.Calls.
func (a *asking) ExpectModel() { a.fenced.turn.Rewords = true }

// ListedTools implements runner.Calls.
func (a *asking) ListedTools() { a.fenced.turn.ListedTools = true }

// Acted implements runner.Calls.
func (a *asking) Acted() { a.acted.Store(true) }

// end makes the question or the job the turn's reply, and returns the id of the mail that continues the work.
func (a *asking) end(t *Turn, r *runner.Reply) (next string, suspended bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.next == "" {
		return "", false
	}
	t.Asked, r.JSON = a.id, a.reply
	if a.id != "" {
		t.Questions.Owed = nil // they went along, and are answered after this one
	}
	return a.next, a.id == ""
}

// answer sends what became of the work on questions to the seats that wait for it, before that is recorded:
// a node that dies between the two leaves the work to a successor, which answers again. If the broker does
// not answer before ctx ends, answer returns false, and the record keeps that.
func (w *Worker) answer(ctx context.Context, t commands.Tenure, q events.Questions, b events.Baggage, c events.TurnCompleted) bool {
	return Answer(t.Lease.ID, q, b, c, func(m events.Mail, owed events.OpenQuestion) error {
		return w.send(ctx, m, w.Log.With(keySeat, t.Lease.ID, keyEpoch, t.Epoch, "question", owed.ID, "asker", owed.From))
	}) == nil
}

// Answer sends the result of a seat's work to the seats that asked. If one of them was removed, those that wait for
// it hear that instead. It returns only errors after which a retry may succeed.
func Answer(seat string, q events.Questions, b events.Baggage, c events.TurnCompleted, send func(events.Mail, events.OpenQuestion) error) error {
	for _, owed := range q.Owed {
		m := owed.Answer(seat, q.Asked, c.Reply, c.Why)
		m.Time, m.Baggage = time.Now().UTC(), b.Answer(owed)
		err := send(m, owed)
		if errcode.Is(err, errcode.UnknownSeat) {
			err = Answer(owed.From, events.Questions{Asked: q.Asked, Owed: owed.Owed}, b, events.TurnCompleted{Why: events.NoAnswerFrom(owed.From)}, send)
		}
		if unanswered(err) {
			return err
		}
	}
	return nil
}

// send sends an answer. It tries again until ctx ends if the broker does not respond, and logs that once.
func (w *Worker) send(ctx context.Context, m events.Mail, log *slog.Logger) error {
	for again := false; ; again = true {
		trying, cancel := outlast(ctx)
		err := w.Send(trying, m)
		cancel()
		if err != nil && (!again || !unanswered(err)) {
			log.Warn(logUnanswered, keyErr, err)
		}
		if !unanswered(err) || !retry.Sleep(ctx, readAgain) {
			return err
		}
	}
}
