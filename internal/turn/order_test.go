package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

// decidedJobs takes each control mail for a job that is due for a resume.
type decidedJobs struct{ oneJob }

func (decidedJobs) Take(context.Context, uint64, events.Mail) (bool, error) { return false, nil }
func (j decidedJobs) Begin(*turn.Turn) turn.JobAttempt                      { return j }
func (decidedJobs) Suspended() string                                       { return "" }
func (decidedJobs) Commit(context.Context, turn.TurnEnd) error              { return nil }

func (j decidedJobs) Receive(_ context.Context, _ uint64, m events.Mail) (turn.DueJob, error) {
	m.Type = events.TaskAssigned
	return decidedJob{mail: m, attempt: j}, nil
}

type decidedJob struct {
	turn.DueJob
	mail    events.Mail
	attempt turn.JobAttempt
}

func (j decidedJob) Resume(*turn.Turn) turn.JobAttempt { return j.attempt }

func (j decidedJob) ID() string                   { return j.mail.ID }
func (j decidedJob) Trigger() (events.Mail, bool) { return j.mail, true }
func (decidedJob) Calls() (_, _ bool)             { return false, false }
func (decidedJob) Mail() []string                 { return nil }
func (decidedJob) Claim(context.Context) error    { return nil }

// disjoint fails the test if mail of a batch also counts as only seen on the way.
type disjoint struct {
	turn.Cursors
	t *testing.T
}

func (c disjoint) Attempt(ctx context.Context, m *commands.Mailbox, seqs []uint64, seen ...uint64) error {
	if slices.ContainsFunc(seen, func(seq uint64) bool { return slices.Contains(seqs, seq) }) {
		c.t.Errorf("the batch %v has passed %v", seqs, seen)
	}
	return c.Cursors.Attempt(ctx, m, seqs, seen...)
}

// play follows a script. A word is a time to let pass, pause, resume, mail such as a1, or a decided job such as a!.
func (w *wide) play(script string) {
	for word := range strings.FieldsSeq(script) {
		conversation, decided := strings.CutSuffix(word, "!")
		switch d, err := time.ParseDuration(word); {
		case err == nil:
			w.pass(d)
		case word == "pause":
			w.tells(events.SeatPaused{Handle: "dev"})
		case word == "resume":
			w.tells(events.SeatResumed{Handle: "dev"})
		case decided:
			m := events.Mail{Handle: "dev", Mailbox: events.Control, ID: word, Type: "decided", Conversation: conversation, Time: time.Now(), Data: json.RawMessage(`{}`)}
			if err := w.worker.Send(w.t.Context(), m); err != nil {
				w.t.Fatal(err)
			}
			w.inboxes.JobsChanged("dev")
		default:
			w.say(word)
		}
		synctest.Wait()
	}
}

// TestOrderOfMail runs the same mail without lanes, and with lanes that a limit narrows to one turn at a time. A turn
// takes a second, unless it ends with an error. The orders differ only where docs/design/turns.md says so.
func TestOrderOfMail(t *testing.T) {
	fails := func() error { return errors.New("no") }
	for name, c := range map[string]struct {
		script string
		ends   func() error // the first turn on a1 or on a!
		order  string
		lanes  string // if it is another
	}{
		"waiting mail of a conversation is one turn": {script: "pause a1 b1 a2 -1 b2 resume", order: "a1+a2 b1+b2 -1"},
		"a decided job goes before waiting mail":     {script: "b1 c1 d1 a!", order: "b1 a! c1 d1"},
		"and before that of its conversation":        {script: "pause a1 b1 a! resume", order: "a! a1 b1", lanes: "a! b1 a1"},
		"jobs go in the order of their decisions":    {script: "c1 d1 c! 1ms b!", order: "c1 c! b! d1"},
		"a job that failed goes first once it is due": {
			script: "pause b1 c1 d1 a! resume", ends: fails, order: "a! b1 a! c1 d1",
		},
		"its conversation goes on during the backoff": {
			script: "pause a2 a! resume", ends: fails, order: "a! a2 a!",
		},
		"a job goes first after the whole seat has waited": {
			script: "pause b1 c1 a! resume", order: "a! a! b1 c1",
			ends: func() error { return &runner.WaitError{Until: time.Now().Add(time.Minute)} },
		},
		"a job does not wait for mail that a provider has interrupted": {
			script: "a1 a2 1s a! 2s b1", order: "a1 a! b1 a1 a2",
			ends: func() error { return turn.WaitAlone(time.Minute) },
		},
		"interrupted mail keeps its place in its conversation": {
			script: "a1 a2 b1", order: "a1 b1 a1 a2",
			ends: func() error { return turn.WaitAlone(time.Minute) },
		},
		"mail that failed joins newer mail": {script: "a1 b1 700ms a2", ends: fails, order: "a1 b1 a1+a2"},
		"mail that was passed goes before mail that failed, and unread mail joins it": {
			script: "a1 c1 200ms d1 b1 d2 1s b2", ends: fails, order: "a1 c1 d1+d2 b1+b2 a1",
		},

		"conversations go by position, or by their wait": {script: "a1 a2 b1", order: "a1 a2 b1", lanes: "a1 b1 a2"},
		"mail that failed goes behind all newer mail, or only that of its conversation": {
			script: "a1 b1 700ms c1", ends: fails, order: "a1 b1 c1 a1", lanes: "a1 b1 a1 c1",
		},
		"a job that a provider has interrupted goes first, or by its wait": {
			script: "pause b1 c1 a! resume", order: "a! b1 a! c1", lanes: "a! b1 c1 a!",
			ends: func() error { return turn.WaitAlone(time.Second / 2) },
		},
	} {
		for _, n := range []int{1, 2} {
			want := c.order
			if n > 1 && c.lanes != "" {
				want = c.lanes
			}
			t.Run(fmt.Sprintf("%s/concurrency %d", name, n), func(t *testing.T) {
				withWide(t, n, func(w *wide) {
					ends := c.ends
					w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) (err error) {
						if id := req.Events[0].ID; ends != nil && (id == "a1" || id == "a!") {
							err, ends = ends(), nil
						}
						return err
					})
					w.play(c.script + " 2m")
					if got := strings.Join(w.began(), " "); got != want {
						w.t.Errorf("ran %s, want %s", got, want)
					}
				}, func(w *turn.Worker) {
					w.Jobs, w.Cursors = decidedJobs{}, disjoint{w.Cursors, t}
					w.Limits = []turn.Limit{{Reserve: func(_ string, running int) (func(), bool) { return nil, running == 0 }}}
				})
			})
		}
	}
}

// endingJob holds the seat until the worker examines the mail with the id last.
type endingJob struct {
	decidedJobs
	last  string
	ended atomic.Bool
}

func (j *endingJob) Holding(string) string {
	if j.ended.Load() {
		return ""
	}
	return "job"
}

func (*endingJob) Holds(string) map[string]string { return nil }

func (j *endingJob) Take(_ context.Context, _ uint64, m events.Mail) (bool, error) {
	j.ended.CompareAndSwap(false, m.ID == j.last)
	return false, nil
}

func (j *endingJob) Receive(ctx context.Context, seq uint64, m events.Mail) (turn.DueJob, error) {
	j.ended.CompareAndSwap(false, m.ID == j.last)
	return j.decidedJobs.Receive(ctx, seq, m)
}

// TestHeldMailKeepsItsPlace: the job that holds the seat ends while newer mail is being read.
func TestHeldMailKeepsItsPlace(t *testing.T) {
	for _, c := range []struct{ held, newer, want string }{
		{"a1", "a2", "a1+a2"},
		{"a!", "b!", "a! b!"},
		{"a!", "a1", "a! a1"},
	} {
		t.Run(c.want, func(t *testing.T) {
			job := &endingJob{last: c.newer}
			withWide(t, 1, func(w *wide) {
				w.play(c.held + " " + c.newer + " 1m")
				if got := strings.Join(w.began(), " "); got != c.want {
					w.t.Errorf("ran %s, want %s", got, c.want)
				}
			}, func(w *turn.Worker) { w.Jobs, w.Runs = job, job })
		})
	}
}

// After two crashes the mail of a batch runs singly. A repeat that lies within it then begins a batch of its own.
func TestARepeatTakesNoMailPastAnUnfinishedAttempt(t *testing.T) {
	for _, n := range []int{1, 2} {
		t.Run(fmt.Sprint("concurrency ", n), func(t *testing.T) {
			withWide(t, n, func(w *wide) {
				w.play("pause a1 1h a1 a2 resume")
				for range 2 {
					w.kill()
					w.sit(w.t, w.f)
					synctest.Wait()
				}

				w.play("a3 1m")
				if got := strings.Join(w.began(), " "); !strings.HasSuffix(got, "a1 a2 a3") {
					w.t.Errorf("it ran %s", got)
				}
			})
		})
	}
}

// callInA is a memory in which a former holder's call in the conversation a may be under way for ten seconds.
type callInA struct{ turn.Memory }

func (callInA) Open(*turn.Turn) {}
func (callInA) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	return nil
}
func (callInA) Returned(context.Context, commands.Tenure, *turn.Turn, events.CallReturned) {}

func (callInA) Unreturned(_ context.Context, _ commands.Tenure, thread string, _ []string) []turn.FormerCall {
	if thread != events.TurnToken("a") {
		return nil
	}
	return []turn.FormerCall{{OutsideCall: events.OutsideCall{Wait: events.MillisOf(10 * time.Second)}, Epoch: 1}}
}

// acting has agents that act without calls, and so wait for a former holder's call before they begin.
type acting struct{ turn.Agents }

func (a acting) Agent(handle string) (turn.Agent, error) {
	agent, err := a.Agents.Agent(handle)
	if err != nil {
		return agent, err
	}

	agent.Acts = true
	agent.Again = true

	return agent, nil
}

// More mail than one batch takes has waited for a call. The wait ends during another conversation's turn, and new mail arrives.
func TestNewMailOvertakesNoneThatHasWaitedForACall(t *testing.T) {
	withWide(t, 1, func(w *wide) {
		var want []string
		for i := range 40 {
			want = append(want, fmt.Sprint("a", i))
		}
		w.say(want...)
		w.play("9500ms b1 a40 2m")

		got := strings.Fields(strings.ReplaceAll(strings.Join(w.began(), " "), "+", " "))
		if !slices.Equal(got, slices.Concat([]string{"b1"}, want, []string{"a40"})) {
			w.t.Errorf("it ran %v", got)
		}
	}, func(w *turn.Worker) {
		w.Memory = callInA{}
		w.Agents = acting{w.Agents}
	})
}

// callOfA1 is callInA for a call that was made for the mail a1, which does not wait for it.
type callOfA1 struct{ callInA }

func (c callOfA1) Unreturned(ctx context.Context, t commands.Tenure, thread string, mail []string) []turn.FormerCall {
	if slices.Contains(mail, "a1") {
		return nil
	}
	return c.callInA.Unreturned(ctx, t, thread, mail)
}

func TestMailThatFailedDuringItsCallKeepsItsPlace(t *testing.T) {
	withWide(t, 1, func(w *wide) {
		var turns atomic.Int32
		w.onTurn(func(context.Context, runner.Request, runner.Calls) error {
			if turns.Add(1) <= 2 {
				return errors.New("no")
			}
			return nil
		})

		w.play("8s a1 400ms a2 pause 200ms b1 a3 b2 resume 2m")
		if got := strings.Join(w.began(), " "); got != "a1 b1+b2 a1+a2+a3 b1+b2" {
			w.t.Errorf("it ran %s", got)
		}
	}, func(w *turn.Worker) {
		w.Memory = callOfA1{}
		w.Agents = acting{w.Agents}
	})
}

// withShell has agents with tools of their own.
type withShell struct{ turn.Agents }

type shellRunner struct{ runner.Runner }

func (r shellRunner) Traits() runner.Traits {
	traits := r.Runner.Traits()
	traits.OwnTools = true

	return traits
}

func (s withShell) Agent(handle string) (turn.Agent, error) {
	agent, err := s.Agents.Agent(handle)
	if err != nil {
		return agent, err
	}
	agent.Runner = shellRunner{agent.Runner}

	return agent, nil
}

func TestAgentWithItsOwnToolsDoesNotBeginDuringACall(t *testing.T) {
	withWide(t, 1, func(w *wide) {
		w.play("a1 5s b1 2m")
		if got := strings.Join(w.began(), " "); got != "b1 a1" {
			w.t.Errorf("it ran %s", got)
		}
	}, func(w *turn.Worker) {
		w.Memory = callInA{}
		w.Agents = withShell{w.Agents}
	})
}
