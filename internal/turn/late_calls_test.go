package turn_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

// stuckCall is a seat with lease_ttl whose one call hangs at a stage: "begin", "call" or "record". It is the seat's agent,
// memory and erasures.
type stuckCall struct {
	turn.Memory
	at     string
	tool   string // that it calls; "" for shop__pay
	erased atomic.Bool
	looks  func() // if not nil, it is called while the record of an earlier call is read

	resumes atomic.Bool
	calls   atomic.Pointer[runner.Calls] // of the newest run

	mu     sync.Mutex // guards what follows
	told   []string
	fenced func() error // asks the fence of the newest call
}

func (s *stuckCall) pass(ctx context.Context, stage string) error {
	if stage == s.at {
		<-ctx.Done()
		s.tell(stage + " ended")
	}
	return context.Cause(ctx)
}

func (s *stuckCall) tell(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.told = append(s.told, what)
}

func (s *stuckCall) want(t *testing.T, told ...string) {
	t.Helper()
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.told, told) {
		t.Errorf("got %q, want %q", s.told, told)
	}
}

func (s *stuckCall) Agent(string) (turn.Agent, error) {
	return turn.Agent{Runner: s, LeaseTTL: roleTTL}, nil
}

func (s *stuckCall) Traits() runner.Traits { return runner.Traits{Resumes: s.resumes.Load()} }

func (s *stuckCall) Run(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
	s.calls.Store(&calls)
	_, err := calls.Call(ctx, "1", cmp.Or(s.tool, "shop__pay"), json.RawMessage(`{}`))
	if err == nil {
		<-ctx.Done()
		err = context.Cause(ctx)
	}
	return runner.Reply{}, err
}

func (s *stuckCall) tools(context.Context, string) []tool.Tool {
	pay := tool.Tool{Name: "shop__pay", Outside: true, Hints: json.RawMessage(`{}`), Timeout: time.Second}
	return []tool.Tool{tool.OfServer(pay, func(ctx context.Context, _ json.RawMessage) (json.RawMessage, error) {
		s.mu.Lock()
		s.fenced = func() error { return tool.Fenced(ctx) }
		s.mu.Unlock()
		if err := s.pass(ctx, "call"); err != nil {
			return nil, &tool.UnheardError{Err: err}
		}
		return json.RawMessage(`1`), nil
	})}
}

func (*stuckCall) Open(*turn.Turn) {}

func (*stuckCall) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	return nil
}

func (s *stuckCall) Calling(ctx context.Context, _ *turn.Turn, c events.OutsideCall, _ bool) (events.OutsideCall, error) {
	return c, s.pass(ctx, "begin")
}

func (s *stuckCall) Returned(ctx context.Context, _ commands.Tenure, _ *turn.Turn, c events.CallReturned) {
	if s.pass(ctx, "record") == nil && c.Outcome != events.CallUnknown {
		s.tell(string(c.Outcome))
	}
}

func (s *stuckCall) Unreturned(context.Context, commands.Tenure, string, []string) []turn.FormerCall {
	if s.looks != nil {
		s.looks()
	}
	return nil
}

func (s *stuckCall) HasMail(string, string) bool { return s.erased.Load() }
func (*stuckCall) HasChain(string) bool          { return false }
func (*stuckCall) Erasing(_, _ string) bool      { return false }
func (*stuckCall) ErasingChain(string) bool      { return false }
func (*stuckCall) HasPosition(uint64) bool       { return false }

func stuckAt(t *testing.T, stage string, test func(*testing.T, *stuckCall, *desk)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f, s := fleetOf(t), &stuckCall{at: stage}
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Agents, w.Memory, w.Erasures, w.Tools, w.FleetTTL = s, s, s, s.tools, deskTTL
		})
		sayIn(t, f, "ines", "order")
		synctest.Wait()
		test(t, s, d)
	})
}

func TestErasureReachesWhatOutlivesATenure(t *testing.T) {
	for _, stage := range []string{"call", "record"} {
		stuckAt(t, stage, func(t *testing.T, s *stuckCall, d *desk) {
			d.detach(false)
			s.want(t)
			s.erased.Store(true)
			if err := d.inboxes.StopErased(t.Context()); err != nil {
				t.Error(err)
			}
			s.want(t, stage+" ended")
		})
	}
}

func TestWhatOutlivesATenureEndsWithTheWait(t *testing.T) {
	for _, stage := range []string{"call", "record"} {
		stuckAt(t, stage, func(t *testing.T, s *stuckCall, d *desk) {
			d.detach(false)
			d.f.Advance(deskTTL - 3*time.Second)
			s.want(t)
			d.f.Advance(4 * time.Second)
			s.want(t, stage+" ended")
		})
	}
}

// Its beginning may be stored although the log did not answer. Then the next holder would wait for nothing.
func TestCallThatWasNotMadeIsRecordedAsRefused(t *testing.T) {
	stuckAt(t, "begin", func(t *testing.T, s *stuckCall, d *desk) {
		d.detach(false)
		s.want(t, "begin ended", "refused")
	})
}

func TestToolCanAskTheFenceBeforeItSends(t *testing.T) {
	stuckAt(t, "call", func(t *testing.T, s *stuckCall, d *desk) {
		if err := s.fenced(); err != nil {
			t.Errorf("while the lease lasts: %v", err)
		}
		d.trip(errStale)
		if err := s.fenced(); !errors.Is(err, runner.ErrFenced) {
			t.Errorf("after the lease: %v", err)
		}
	})
}

func TestAdmissionIsAskedAfterTheLookAtAnUnfinishedTurn(t *testing.T) {
	stuckAt(t, "begin", func(t *testing.T, s *stuckCall, d *desk) {
		d.detach(false)
		first, looked := s.calls.Load(), make(chan struct{})
		s.looks = sync.OnceFunc(func() { d.admit(errStale); close(looked) })
		d.attach()
		d.admit(nil)
		<-looked
		if synctest.Wait(); s.calls.Load() != first {
			t.Error("the turn began without admission")
		}
	})
}

func TestNothingOutlivesATenureAfterItsErasure(t *testing.T) {
	stuckAt(t, "begin", func(t *testing.T, s *stuckCall, d *desk) {
		s.erased.Store(true)
		d.detach(false)
		s.want(t, "begin ended")
	})
}

func TestProgramFailsIfItLeavesACallRunning(t *testing.T) {
	stuckAt(t, "call", func(t *testing.T, _ *stuckCall, d *desk) {
		d.detach(false)
		if c, _ := completed(t, d.f, "order"); c.Outcome != events.OutcomeFailed {
			t.Errorf("the outcome is %q", c.Outcome)
		}
	})
}

func TestNoCallBeginsWhileAMoveWaitsForAnother(t *testing.T) {
	stuckAt(t, "begin", func(t *testing.T, s *stuckCall, d *desk) {
		d.detach(false)
		s.resumes.Store(true)
		d.attach()
		d.admit(nil)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 2*roleTTL)
		defer cancel()
		_ = d.inboxes.Quiesce(ctx, "dev", "move") // the first call hangs
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := (*s.calls.Load()).Call(ctx, "2", "shop__pay", json.RawMessage(`{}`)); !errors.Is(err, runner.ErrFenced) {
			t.Errorf("a second call: %v", err)
		}
	})
}

func TestPersonStillStopsACall(t *testing.T) {
	stuckAt(t, "call", func(t *testing.T, s *stuckCall, d *desk) {
		if found, err := d.inboxes.StopConversation(t.Context(), "dev", d.tenure.Epoch, "ines"); err != nil || found.State != turn.FoundStopped {
			t.Errorf("got %+v, %v", found, err)
		}
		s.want(t, "call ended")
	})
}

func TestMoveWaitsForATurnThatCannotResume(t *testing.T) {
	for _, revised := range []bool{false, true} { // to a runner that resumes, while the turn runs
		stuckAt(t, "", func(t *testing.T, s *stuckCall, d *desk) {
			s.resumes.Store(revised)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := d.inboxes.Quiesce(ctx, "dev", "move"); err == nil {
				t.Error("the turn was ended")
			}
		})
	}
}

// The question is sent, so a turn that the move ended now would lose its way to the answer.
func TestMoveLetsATurnThatHasAskedEndByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, s, sent := fleetOf(t), &stuckCall{}, make(chan struct{})
		ask := tool.OfServer(tool.Tool{Name: tool.NameAsk, Outside: true, Hints: json.RawMessage(`{}`), Timeout: time.Minute}, func(context.Context, json.RawMessage) (json.RawMessage, error) {
			<-sent
			return json.RawMessage(`{"id":"q"}`), nil
		})
		s.resumes.Store(true)
		s.tool = tool.NameAsk
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Agents, w.Memory, w.Tools = s, s, func(context.Context, string) []tool.Tool { return []tool.Tool{ask} }
		})
		sayIn(t, f, "ines", "order")
		synctest.Wait()
		time.AfterFunc(2*roleTTL, func() { close(sent) })
		ctx, cancel := context.WithTimeout(t.Context(), 3*roleTTL)
		defer cancel()
		if err := d.inboxes.Quiesce(ctx, "dev", "move"); err == nil { // this agent does not end by itself
			t.Errorf("the move ended the turn:\n%s", d.log)
		}
	})
}

// lapsing is an Admission whose fence fails once lost is set.
type lapsing struct {
	turn.Admission
	lost atomic.Bool
}

func (l *lapsing) Fence(handle string, epoch uint64) error {
	if l.lost.Load() {
		return errStale
	}
	return l.Admission.Fence(handle, epoch)
}

func TestNoAgentStartsIfTheLeaseEndsWhileItsTurnIsPrepared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		var lease lapsing
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			lease.Admission = w.Admission
			w.Admission = &lease
			w.Around = append(w.Around, func(ctx context.Context, _ *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
				lease.lost.Store(true)
				return next(ctx)
			})
		})

		sayIn(t, f, "ines", "order")
		synctest.Wait()
		if got := d.agent.ids(); len(got) > 0 || !lease.lost.Load() {
			t.Errorf("VIOLATION: the agent ran %q, and that the lease was lost is %t", got, lease.lost.Load())
		}
	})
}
