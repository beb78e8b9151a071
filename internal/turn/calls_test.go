package turn_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// diary is a seat's memory, and its tools. It notes what happens in order.
type diary struct {
	said   []string
	before []tool.Past
	refuse error
	record func() // is called while a call is being recorded
}

func (d *diary) Open(t *turn.Turn) { t.Before = d.before }

func (d *diary) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	return nil
}

func (d *diary) Calling(_ context.Context, t *turn.Turn, c events.OutsideCall, _ bool) (events.OutsideCall, error) {
	if d.record != nil {
		d.record()
	}
	d.said = append(d.said, fmt.Sprint("record ", c.Tool, string(c.Args), " of ", c.EventIDs))
	if c.Run != t.Run || c.Number < 1 || c.Same == "" || c.Began.IsZero() {
		d.said = append(d.said, fmt.Sprintf("an incomplete record: %+v", c))
	}
	return c, d.refuse
}

func (d *diary) Called(_ context.Context, _ *turn.Turn, c events.CallReturned) {
	d.said = append(d.said, strings.TrimSpace(fmt.Sprint(c.Outcome, " ", string(c.Value), c.Why)))
}

func (d *diary) Returned(ctx context.Context, _ commands.Tenure, t *turn.Turn, c events.CallReturned) {
	d.Called(ctx, t, c)
}

func (*diary) Unreturned(context.Context, commands.Tenure, string, []string) []turn.FormerCall {
	return nil
}

func (d *diary) tools(context.Context, string) []tool.Tool {
	does := func(answer string, err error) func(context.Context, json.RawMessage) (json.RawMessage, error) {
		return func(context.Context, json.RawMessage) (json.RawMessage, error) {
			d.said = append(d.said, "call")
			return json.RawMessage(answer), err
		}
	}
	return []tool.Tool{
		tool.OfServer(tool.Tool{Name: "order", Outside: true}, does(`{"id":7}`, nil)),
		tool.OfServer(tool.Tool{Name: "stock"}, does(`12`, nil)),
		tool.OfServer(tool.Tool{Name: "fail", Outside: true}, does("", errors.New("sold out"))),
		tool.OfServer(tool.Tool{Name: "vanish", Outside: true}, does("", &tool.UnheardError{Err: errors.New("no answer")})),
		tool.OfServer(tool.Tool{Name: "refuse", Outside: true}, does("", errcode.New(errcode.BadArguments, "no such thing"))),
	}
}

// TestCallsAreRecordedFirst: a call that reaches outside is on record before it is made, and then what became of
// it. If it cannot be recorded, or the seat is lost meanwhile, it is not made.
func TestCallsAreRecordedFirst(t *testing.T) {
	const mail = " of [e1]"
	for name, c := range map[string]struct {
		tool   string // and its arguments, if they are not {}
		refuse error
		lost   bool // while the call is recorded
		want   []string
		reads  string // the agent
	}{
		"one that reaches outside":  {"order", nil, false, []string{"record order{}" + mail, "call", `made {"id":7}`}, `{"id":7}`},
		"one that reads":            {"stock", nil, false, []string{"call"}, "12"},
		"one that fails":            {"fail", nil, false, []string{"record fail{}" + mail, "call", "failed sold out"}, "sold out"},
		"one without an answer":     {"vanish", nil, false, []string{"record vanish{}" + mail, "call", "unknown no answer"}, "no answer"},
		"one that does nothing":     {"refuse", nil, false, []string{"record refuse{}" + mail, "call", "refused no such thing"}, "no such thing"},
		"one with half its words":   {`order {"what":"paper"`, nil, false, nil, "order refused: nothing was done, because the arguments are not a JSON object"},
		"one with null":             {"order null", nil, false, []string{"record order{}" + mail, "call", `made {"id":7}`}, `{"id":7}`},
		"one with a text":           {`order "paper"`, nil, false, nil, "not a JSON object"},
		"one that is not recorded":  {"order", errors.New("no room"), false, []string{"record order{}" + mail}, "no room"},
		"one that the seat outruns": {"order", nil, true, []string{"record order{}" + mail, "refused " + runner.ErrFenced.Error() + ": moved"}, "moved"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a, d := fleetOf(t), &agent{}, &diary{refuse: c.refuse}
				read := make(chan string, 9)
				a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					name, args, _ := strings.Cut(c.tool, " ")
					value, err := calls.Call(ctx, "1", name, json.RawMessage(cmp.Or(args, "{}")))
					read <- fmt.Sprint(string(value), err)
					return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
				})
				seat := sit(t, f, a, func(w *turn.Worker) { w.Memory, w.Tools = d, d.tools })
				if c.lost {
					d.record = func() { seat.trip(errors.New("moved")) }
				}
				send(t, f, "e1")
				f.Advance(time.Second)
				if got := <-read; !strings.Contains(got, c.reads) {
					t.Errorf("the agent reads %s, want %s", got, c.reads)
				}
				if got := strings.Join(d.said, "\n"); got != strings.Join(c.want, "\n") {
					t.Errorf("what happened:\n%s\nwant\n%s", got, strings.Join(c.want, "\n"))
				}
			})
		})
	}
}

// TestCallsAreBounded: a turn that calls without end cannot fill the seat's memory.
func TestCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, d := fleetOf(t), &agent{}, &diary{}
		made := make(chan int, 9)
		a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
			n := 0
			for errcode.Of(func() error { _, err := calls.Call(ctx, "1", "order", json.RawMessage(`{}`)); return err }()) == nil {
				n++
			}
			made <- n
			return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
		})
		sit(t, f, a, func(w *turn.Worker) { w.Memory, w.Tools = d, d.tools })
		send(t, f, "e1")
		f.Advance(time.Second)
		if n := <-made; n != 128 {
			t.Errorf("the turn made %d calls", n)
		}
	})
}

// TestBrokenAgain: a turn that broke after it acted runs again if its role says so, and is told what was done. A
// panic never does. A program may act without a call (B1).
func TestBrokenAgain(t *testing.T) {
	for name, c := range map[string]struct {
		breaks func() error
		again  bool // see turn.Agent
		calls  bool
		turns  int
	}{
		"an error":                     {func() error { return errors.New("broke") }, true, true, 2},
		"a panic":                      {func() error { panic("broke") }, true, true, 1},
		"an agent that acts by itself": {func() error { return errors.New("broke") }, false, false, 1},
		"one that never started":       {func() error { return &program.StartError{Program: "x", Err: errors.New("none")} }, false, false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a, d := fleetOf(t), &agent{again: c.again, acts: !c.calls}, &diary{before: []tool.Past{{Tool: "order"}}}
				told := make(chan int, 9)
				a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
					if told <- len(req.Before); req.Attempt > 1 {
						return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
					}
					var err error
					if c.calls {
						_, err = calls.Call(ctx, "1", "order", json.RawMessage(`{}`))
					}
					return runner.Reply{}, errors.Join(err, c.breaks())
				})
				sit(t, f, a, func(w *turn.Worker) { w.Memory, w.Tools = d, d.tools })
				send(t, f, "e1")
				f.Advance(time.Minute)
				if len(told) != c.turns || <-told != 1 {
					t.Errorf("%d turns ran, want %d", len(told), c.turns)
				}
			})
		})
	}
}

// TestDetachedAfterItActed: a node that has to give a seat up ends a turn that has acted. If the role says so, the
// next holder runs it again, told what was done; else it is given up.
func TestDetachedAfterItActed(t *testing.T) {
	for _, again := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			f, d := fleetOf(t), &diary{}
			acted := make(chan struct{}, 1)
			first := &agent{again: again}
			first.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
				_, _ = calls.Call(ctx, "1", "order", json.RawMessage(`{}`))
				acted <- struct{}{}
				<-ctx.Done()
				return runner.Reply{}, context.Cause(ctx)
			})
			remembers := func(w *turn.Worker) { w.Memory, w.Tools = d, d.tools }
			s := sit(t, f, first, remembers)
			send(t, f, "e1")
			<-acted
			s.detach(false)
			next := &agent{again: again}
			sit(t, f, next, remembers)
			f.Advance(time.Minute)
			if ran := len(next.ids()) == 1; ran != again {
				t.Errorf("when_broken again: %t; the next holder ran it: %t", again, ran)
			}
		})
	}
}
