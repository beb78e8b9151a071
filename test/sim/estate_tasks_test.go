package sim_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
)

func (o *office) changeTask(t *records.Task, q records.Request) {
	o.t.Helper()
	q.Method, q.Kind, q.ID = cmp.Or(q.Method, records.Update), events.EstateTask, t.ID
	o.do("a", q)
}

func received(ch chan string) (all []string) {
	for len(ch) > 0 {
		all = append(all, <-ch)
	}
	return all
}

func TestRerunDoesNotGetATaskThatWasTakenAway(t *testing.T) {
	for name, c := range map[string]struct {
		args   string
		change records.Request
		want   string
	}{
		"named, handed over":     {`{"id":"ID"}`, records.Request{Owner: new("s1")}, "TASK_TAKEN"},
		"any, handed over":       {`{}`, records.Request{Owner: new("s1")}, "second"},
		"any, reopened":          {`{}`, records.Request{State: records.Open}, "second"},
		"the only one, reopened": {`{"label":"rare"}`, records.Request{State: records.Open}, "no task: <nil>"},
		"any, dropped":           {`{}`, records.Request{State: records.Dropped}, "second"},
	} {
		t.Run(name, func(t *testing.T) {
			inOffice(t, 2, func(t *testing.T, o *office) {
				got := make(chan string, 8)
				o.start("a")
				first := o.do("a", addTask("first", "")).Task
				o.changeTask(first, records.Request{Labels: []string{"rare"}})
				o.do("a", addTask("second", ""))
				o.agent = func(turn officeTurn) error {
					if turn.Seat != "s0" {
						return nil
					}
					switch task, err := turn.task("claim_task", strings.Replace(c.args, "ID", first.ID, 1)); {
					case errcode.Of(err) != nil:
						got <- string(errcode.Of(err).Code)
					case task == nil:
						got <- fmt.Sprint("no task: ", err)
					default:
						got <- task.Title
					}
					if turn.Attempt < 3 {
						return errors.Join(turn.wait(5*time.Second), errors.New("broke"))
					}
					return nil
				}
				o.send("s0", "m")
				o.await("the first attempt has claimed", func() bool { return len(got) > 0 })
				o.changeTask(first, c.change)
				o.await("the mail is done", func() bool { return o.attempts("s0", "m") > 0 })
				if got, want := received(got), []string{"first", c.want, c.want}; !slices.Equal(got, want) {
					t.Errorf("the attempts got %q, want %q", got, want)
				}
			})
		})
	}
}

func TestOutdatedWakeUpGetsNoTurn(t *testing.T) {
	inOffice(t, 2, func(t *testing.T, o *office) {
		woken := make(chan string, 16)
		o.agent = func(turn officeTurn) error {
			_, title, _ := strings.Cut(string(turn.Events[0].Data), `"title":`)
			if woken <- turn.Seat + title; turn.Events[0].ID == "busy" {
				return turn.wait(10 * time.Second)
			}
			return nil
		}
		o.start("a")
		o.send("s0", "busy")
		o.await("s0 is busy", func() bool { return len(received(woken)) > 0 })
		for title, q := range map[string]records.Request{
			"dropped": {State: records.Dropped}, "reopened": {State: records.Open}, "deleted": {Method: records.Delete},
			"handed over": {Owner: new("s1")}, "to be renamed": {Title: new("renamed")},
		} {
			task := o.do("a", addTask(title, "s0")).Task
			o.Advance(time.Second)
			o.changeTask(task, q)
		}
		o.Advance(30 * time.Second)
		if got, want := received(woken), []string{`s1"handed over"}`, `s0"renamed"}`}; !slices.Equal(got, want) {
			t.Errorf("woken with %q, want %q", got, want)
		}
		if n := o.logged("turn_trigger_skipped", "why=outdated"); n != 4 {
			t.Errorf("%d wake-ups were skipped, want 4", n)
		}
	})
}

// The turn may have closed the task itself, and have more to do.
func TestWakeUpThatWasBegunRunsAgain(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		woken := make(chan string, 8)
		o.agent = func(turn officeTurn) error {
			if woken <- string(turn.Events[0].Data); turn.Attempt > 1 {
				return nil
			}
			id, _, _ := strings.Cut(turn.Events[0].ID, ".")
			_, err := turn.task("update_task", `{"id":"`+id+`","state":"done"}`)
			return errors.Join(err, errors.New("broke"))
		}
		o.start("a")
		o.do("a", addTask("report", "s0"))
		o.Advance(30 * time.Second)
		if got := received(woken); len(got) != 2 || !strings.Contains(got[1], `"state":"done"`) {
			t.Errorf("woken with %q, want a second turn that is told of the state", got)
		}
	})
}

// The seat is back before a tick of maintenance has seen it retired.
func TestTasksOfARetiredSeatAreReopened(t *testing.T) {
	for name, estateFails := range map[string]bool{"by the retirement": false, "by the next tick": true} {
		t.Run(name, func(t *testing.T) {
			inOffice(t, 2, func(t *testing.T, o *office) {
				o.change = func(g *node.Given) { g.Config.Mailbox.Tick, g.Config.Mailbox.Grace = 4*time.Minute, time.Hour }
				o.start("a")
				a := o.nodes["a"]
				o.await("the seats run", func() bool { return len(a.Held()) == 2 })
				o.check(o.operate(a, operation.PauseSeat{Handle: "s1"}))
				o.do("a", addTask("before", "s1"))
				o.Advance(time.Second)
				o.revise("s1", "s2")
				o.await("s1 is released", func() bool { return !slices.Contains(a.Held(), "s1") })
				if o.Advance(time.Second); estateFails {
					a.Conn.Faults.Refuse(events.StreamEstate, "*.estate.task.*", 1, errcode.New(errcode.EstateFull, "test"))
				}
				o.check(o.operate(a, operation.RetireMailbox{Handle: "s1", Now: true}))
				o.revise("s2", "s1")
				o.await("s1 is back", func() bool { return slices.Contains(a.Held(), "s1") })
				if owned := o.tasks("a")[0].Owner != nil; owned != estateFails || (o.logged("tasks_not_reopened") > 0) != estateFails {
					t.Fatalf("after the retirement the task is owned: %t", owned)
				}
				o.do("a", addTask("after", "s1"))
				o.Advance(5 * time.Minute)
				if tasks := o.tasks("a"); tasks[0].Owner != nil || !tasks[0].Ready || tasks[1].Owner == nil {
					t.Errorf("got %+v and %+v, want only the first reopened", tasks[0], tasks[1])
				}
			})
		})
	}
}
