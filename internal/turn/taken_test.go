package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// takenJobs can give the conversation "c" to a person. Each control mail resumes a job there.
type takenJobs struct {
	decidedJobs
	taken, wasTaken atomic.Bool
	deferred        atomic.Int32
	open            func(ctx context.Context, call func(string, json.RawMessage) (tool.Past, error)) error // of an attempt; may be nil

	mu       sync.Mutex
	failures map[string][]error // of the next tries to keep a mail
	kept     []string
}

func (j *takenJobs) Taken(_, conversation string) bool { return conversation == "c" && j.taken.Load() }
func (j *takenJobs) WasTaken(_, _ string) bool         { return j.wasTaken.Load() }

func (j *takenJobs) UnlessTaken(_ context.Context, handle, conversation string, begin func() error) error {
	if j.Taken(handle, conversation) {
		return job.ErrTaken
	}
	return begin()
}

func (j *takenJobs) Keep(_ context.Context, a job.Arrival) (bool, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	id := a.Mail.ID
	if !a.Stopped && !j.Taken("", a.Mail.Conversation) {
		return false, nil
	}
	if next := j.failures[id]; len(next) > 0 {
		j.failures[id] = next[1:]
		return next[0] != nil, next[0] // an error says that it may not be kept
	}
	j.kept = append(j.kept, id+map[bool]string{true: " stopped"}[a.Stopped]+map[bool]string{true: " acted"}[a.Acted])
	return true, nil
}

func (j *takenJobs) Begin(*turn.Turn) turn.JobAttempt { return j }

func (j *takenJobs) Open(ctx context.Context, call func(string, json.RawMessage) (tool.Past, error)) error {
	if j.open == nil {
		return nil
	}
	return j.open(ctx, call)
}

func (j *takenJobs) Receive(_ context.Context, _ uint64, m events.Mail) (turn.DueJob, error) {
	m.Type = events.TaskAssigned
	return waitingJob{decidedJob{mail: m, attempt: j}, j}, nil
}

type waitingJob struct {
	decidedJob
	jobs *takenJobs
}

func (j waitingJob) Defer(context.Context) error { j.jobs.deferred.Add(1); return nil }

// helpDesk is a desk at which a person can take the conversation "c".
type helpDesk struct {
	*desk
	jobs   *takenJobs
	memory *recorder
}

// atHelpDesk runs a test with each of the two loops that serve a seat. The mail with these ids waits in "c" until open is called.
func atHelpDesk(t *testing.T, waiting []string, test func(t *testing.T, d helpDesk), with ...func(*turn.Worker)) {
	t.Helper()
	for _, n := range []int{1, 2} {
		t.Run(fmt.Sprint("concurrency ", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := helpDesk{jobs: &takenJobs{}, memory: &recorder{}}
				d.desk = sit(t, fleetOf(t), &agent{}, func(w *turn.Worker) {
					w.Jobs, w.Memory, w.Concurrency = d.jobs, d.memory, func(string) int { return n }
					for _, change := range with {
						change(w)
					}
				})
				d.admit(errStale)
				synctest.Wait()
				for _, id := range waiting {
					sayIn(t, d.f, "c", id)
				}
				synctest.Wait()
				test(t, d)
			})
		})
	}
}

func (d helpDesk) open() { d.admit(nil); d.pass() }

// decide has a job of "c" resume.
func (d helpDesk) decide() {
	decision := events.Mail{Handle: "dev", Mailbox: events.Control, ID: "job", Type: "decided", Conversation: "c", Time: time.Now(), Data: json.RawMessage(`{}`)}
	if _, err := d.f.Op.Send(d.t.Context(), decision); err != nil {
		d.t.Fatal(err)
	}
	d.open()
}

func (d helpDesk) pass() {
	for range 6 {
		d.f.Advance(5 * time.Second)
		d.admit(nil)
	}
	synctest.Wait()
}

// want checks which turns began, what was kept, and that no mail is open. Kept mail must have no completion.
func (d helpDesk) want(turns string, kept ...string) {
	d.t.Helper()
	var ran []string
	for _, req := range d.agent.runs {
		var ids []string
		for _, e := range req.Events {
			ids = append(ids, e.ID)
		}
		ran = append(ran, strings.Join(ids, "+"))
	}
	if open := cursor(d.t, d.f).Open; strings.Join(ran, " ") != turns || !slices.Equal(d.jobs.kept, kept) || len(open) > 0 {
		d.t.Errorf("ran %q and kept %q, want %q and %q; open: %+v", ran, d.jobs.kept, turns, kept, open)
	}
	for _, entry := range kept {
		if c, done := completed(d.t, d.f, strings.Fields(entry)[0]); done {
			d.t.Errorf("kept mail was completed: %+v", c)
		}
	}
}

func sendOn(ctx context.Context, calls runner.Calls) error {
	_, err := calls.Call(ctx, "1", tool.NameSend, json.RawMessage(`{"to":"ops","data":"x"}`))
	return err
}

func TestTakenMailRunsNoTurnAndHoldsUpNobody(t *testing.T) {
	atHelpDesk(t, []string{"first", "no-room", "nor-here", "last"}, func(t *testing.T, d helpDesk) {
		d.jobs.taken.Store(true)
		d.jobs.failures = map[string][]error{"first": {events.ErrUnavailable}, "no-room": {job.ErrFull}, "nor-here": {job.ErrFull}}
		sayIn(t, d.f, "elsewhere", "other")
		d.open()
		d.want("other", "first", "last")
		if got := parked(d.f); len(got) != 2 || got[0].EventID != "no-room" || got[0].Reason != job.ErrFull.Error() {
			t.Errorf("parked: %+v", got)
		}
	})
}

func TestATakingStopsTheTurnOfItsConversation(t *testing.T) {
	for name, c := range map[string]struct {
		acts, again, returned bool
		failures              []error
		kept                  string
	}{
		"an agent that only calls":      {kept: "m stopped"},
		"one that acts on its own":      {acts: true, kept: "m stopped acted"},
		"one that may act again":        {acts: true, again: true, kept: "m stopped"},
		"it is given back at once":      {returned: true, kept: "m stopped"},
		"the store does not answer":     {acts: true, failures: []error{events.ErrUnavailable}, kept: "m stopped acted"},
		"the store refuses it, once":    {failures: []error{errors.New("no")}, kept: "m"},
		"its taking is not found, once": {failures: []error{nil}, kept: "m"},
	} {
		t.Run(name, func(t *testing.T) {
			atHelpDesk(t, []string{"m"}, func(t *testing.T, d helpDesk) {
				d.agent.acts, d.agent.again = c.acts, c.again
				d.jobs.failures = map[string][]error{"m": c.failures}
				d.agent.set(func(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
					<-ctx.Done()
					return runner.Reply{}, context.Cause(ctx)
				})
				d.open()
				if mail, runs := d.inboxes.StopTaken(t.Context(), "dev", "elsewhere"); len(mail) > 0 || runs {
					t.Errorf("a taking elsewhere has stopped %q", mail)
				}
				d.jobs.taken.Store(!c.returned)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if mail, runs := d.inboxes.StopTaken(ctx, "dev", "c"); !slices.Equal(mail, []string{"m"}) || runs {
					t.Errorf("it has stopped %q, which still runs: %t", mail, runs)
				}
				synctest.Wait()
				d.jobs.mu.Lock()
				if c.kept == "m" && len(d.jobs.kept) > 0 {
					t.Error("its mail was read again without a backoff")
				}
				d.jobs.mu.Unlock()
				d.pass()
				d.want("m", c.kept)
			})
		})
	}
}

func TestATurnThatIsNotStoppedYetBeginsNoCallAndHasNoResult(t *testing.T) {
	atHelpDesk(t, []string{"m"}, func(t *testing.T, d helpDesk) {
		d.agent.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
			d.jobs.taken.Store(true)
			if err := sendOn(ctx, calls); !errors.Is(err, runner.ErrFenced) {
				t.Errorf("its call gives %v", err)
			}
			return runner.Reply{JSON: json.RawMessage(`"done"`)}, nil
		})
		d.open()
		d.want("m", "m stopped")
		if len(d.memory.calls) > 0 {
			t.Errorf("it began %+v", d.memory.calls)
		}
	})
}

func TestAResumeMakesItsApprovedCallAndThenWaits(t *testing.T) {
	atHelpDesk(t, nil, func(t *testing.T, d helpDesk) {
		d.jobs.taken.Store(true)
		d.jobs.open = func(ctx context.Context, call func(string, json.RawMessage) (tool.Past, error)) error {
			brief, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, runs := d.inboxes.StopTaken(brief, "dev", "c"); !runs || ctx.Err() != nil {
				t.Errorf("the call is under way: %t; its context: %v", runs, ctx.Err())
			}
			_, err := call(tool.NameSend, json.RawMessage(`{"to":"ops","data":"x"}`))
			return err
		}
		d.decide()
		d.want("")
		if calls, n := d.memory.calls, d.jobs.deferred.Load(); len(calls) != 1 || calls[0].Outcome != events.CallMade || n != 1 {
			t.Errorf("it made %+v, and was deferred %d times", calls, n)
		}
	})
}

// The second "a" may be the copy that a return has sent, and then "b" must not run before it.
func TestARepeatEndsTheBatchAfterATaking(t *testing.T) {
	for wasTaken, turns := range map[bool]string{false: "a+b", true: "a b"} {
		atHelpDesk(t, []string{"a", "a", "b"}, func(_ *testing.T, d helpDesk) {
			d.jobs.wasTaken.Store(wasTaken)
			d.open()
			d.want(turns)
		})
	}
}

func TestARepeatEndsNoBatchWhereNobodyCanTakeAConversation(t *testing.T) {
	atHelpDesk(t, []string{"a", "a", "b"}, func(_ *testing.T, d helpDesk) {
		d.open()
		d.want("a+b")
	}, func(w *turn.Worker) { w.Jobs = nil })
}

func TestAStoppedTurnsQuestionDoesNotStandForNewerMail(t *testing.T) {
	for _, c := range []struct {
		turns             string
		waiting, askedFor []string
	}{
		{"", []string{"a"}, []string{"a"}},
		{"a+b", []string{"a", "b"}, []string{"a"}},
		{"", []string{"a", "b"}, nil}, // a memory need not say for which mail
	} {
		turns := c.turns
		atHelpDesk(t, c.waiting, func(t *testing.T, d helpDesk) {
			d.memory.calls = []tool.Past{
				{Tool: tool.NameAsk, Outcome: events.CallMade, Args: json.RawMessage(`{"to":"ops"}`), Value: json.RawMessage(`{"id":"q"}`), Mail: c.askedFor},
			}
			d.open()
			d.want(turns)
			if c, done := completed(t, d.f, "a"); !done || (c.Next == "") != (turns != "") {
				t.Errorf("it ended with %+v", c)
			}
		})
	}
}

func TestAnAgentThatHasNotStartedHasNotActed(t *testing.T) {
	atHelpDesk(t, []string{"m"}, func(_ *testing.T, d helpDesk) {
		d.agent.acts = true
		d.jobs.open = func(context.Context, func(string, json.RawMessage) (tool.Past, error)) error {
			d.jobs.taken.Store(true)
			return nil
		}
		d.open()
		d.want("", "m stopped")
	})
}

func TestStoppingATurnOfASeatThatIsNotHere(t *testing.T) {
	atHelpDesk(t, nil, func(t *testing.T, d helpDesk) {
		if mail, runs := d.inboxes.StopTaken(t.Context(), "ops", "c"); len(mail) > 0 || runs {
			t.Errorf("got %q, %t", mail, runs)
		}
	})
}

func TestAResumeThatCannotRunAgainIsNotDeferred(t *testing.T) {
	for name, opened := range map[string]error{"its job has ended": turn.ErrJobEnded, "its agent may have acted": nil} {
		t.Run(name, func(t *testing.T) {
			atHelpDesk(t, nil, func(t *testing.T, d helpDesk) {
				d.agent.acts = true
				d.agent.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
					d.jobs.taken.Store(true)
					return runner.Reply{JSON: json.RawMessage(`"done"`)}, nil
				})
				d.jobs.open = func(context.Context, func(string, json.RawMessage) (tool.Past, error)) error {
					d.jobs.taken.Store(opened != nil)
					return opened
				}
				d.decide()
				if n := d.jobs.deferred.Load(); n > 0 || !d.jobs.taken.Load() {
					t.Errorf("it was deferred %d times; taken: %t", n, d.jobs.taken.Load())
				}
			})
		})
	}
}

// A model would otherwise go on from its recorded steps, without what the person has written since.
func TestTheRecordOfATakenTurnIsFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, jobs := fleetOf(t), &takenJobs{}
		leveltest.Raise(t, f.Conn)
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Jobs = jobs
			w.Records = &turn.Records{PersonExchange: model.PersonExchange, Writer: steps.NewWriter(f.Op, w.Log), Revision: func() (uint64, bool) { return 1, true }}
			go w.Records.Writer.Run(t.Context())
		})
		d.agent.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			jobs.taken.Store(true)
			return runner.Reply{}, nil
		})
		sayIn(t, f, "c", "m")
		f.Advance(10 * time.Second)
		var last events.TurnStep
		for _, r := range f.History(events.StreamTurns) {
			if e, ok := r.Event.(events.TurnRecorded); ok {
				last = e.Steps[len(e.Steps)-1]
			}
		}
		if last.Outcome != string(turn.EndMadeWay) || !last.Final {
			t.Errorf("it ends with %+v", last)
		}
	})
}

// noSettlements is a cursor that refuses them.
type noSettlements struct{ turn.Cursors }

func (noSettlements) Settle(context.Context, *commands.Mailbox, commands.Settlement) error {
	return errors.New("no")
}

func TestNothingIsParkedBehindKeptMailThatCannotBeSettled(t *testing.T) {
	atHelpDesk(t, []string{"kept", "no-room"}, func(t *testing.T, d helpDesk) {
		d.jobs.taken.Store(true)
		d.jobs.failures = map[string][]error{"no-room": {job.ErrFull}}
		d.open()
		d.jobs.mu.Lock()
		defer d.jobs.mu.Unlock()
		if len(d.jobs.kept) == 0 {
			t.Error("no mail was read")
		}
		if got := parked(d.f); len(got) > 0 {
			t.Errorf("parked: %+v", got)
		}
	}, func(w *turn.Worker) { w.Cursors = noSettlements{w.Cursors} })
}

// stumbling is a ledger whose first write fails.
type stumbling struct {
	turn.Ledger
	failed atomic.Bool
}

func (l *stumbling) Park(ctx context.Context, t commands.Tenure, p events.MailParked) error {
	if !l.failed.Swap(true) {
		return events.ErrUnavailable
	}
	return l.Ledger.Park(ctx, t, p)
}

func (l *stumbling) Complete(ctx context.Context, t commands.Tenure, c events.TurnCompleted) error {
	if !l.failed.Swap(true) {
		return events.ErrUnavailable
	}
	return l.Ledger.Complete(ctx, t, c)
}

// Parked mail with a reply address stays open until its apology is posted.
func TestMailThatFindsNoRoomIsParkedInOrder(t *testing.T) {
	posted := func(context.Context, turn.Delivery) (time.Time, error) { return time.Time{}, nil }
	atHelpDesk(t, nil, func(t *testing.T, d helpDesk) {
		for _, id := range []string{"a", "b"} {
			m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: "c", Time: time.Now(), Data: []byte(`{}`)}
			m.Baggage.ReplyTo = "chat:kim"
			if _, err := d.f.Op.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		d.jobs.taken.Store(true)
		d.jobs.failures = map[string][]error{"a": {job.ErrFull, job.ErrFull}, "b": {job.ErrFull, job.ErrFull}}
		d.open()
		d.want("")
		if got := parked(d.f); len(got) != 2 || got[0].EventID != "a" {
			t.Errorf("parked: %+v", got)
		}
	}, func(w *turn.Worker) { w.Deliver, w.Ledger = posted, &stumbling{Ledger: w.Ledger} })
}
