package sim_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestSeedsClaimEachTaskOnce: each mail claims two tasks while answers get lost, writes land late, copies go out of
// service, seats move and nodes crash. Every call gets one task, the same in every attempt.
func TestSeedsClaimEachTaskOnce(t *testing.T) {
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) { claimUnderFaults(t, n, 8, 40) })
	}
}

func TestEstateThousandClaims(t *testing.T) {
	if os.Getenv("TENURE_CASES") != "full" {
		t.Skip("make ci-full ONLY=cases runs it")
	}
	claimUnderFaults(t, *seed, 64, 500)
}

func claimUnderFaults(t *testing.T, n uint64, seats, mails int) {
	inOffice(t, seats, func(t *testing.T, o *office) {
		var taskOf, callOf sync.Map
		o.agent = func(turn officeTurn) error {
			for i := range 2 {
				task, err := turn.task("claim_task", `{}`)
				if err != nil {
					return err
				}
				call := fmt.Sprint(turn.Events[0].ID, "/", i)
				first, _ := taskOf.LoadOrStore(call, task.ID)
				if other, _ := callOf.LoadOrStore(task.ID, call); first != task.ID || other != call || *task.Owner != turn.Seat {
					t.Errorf("call %s got %s of %s; it had got %s, and call %s has this one", call, task.ID, *task.Owner, first, other)
				}
			}
			return turn.wait(time.Second)
		}
		o.change = func(g *node.Given) { g.Config.Estate.RemindAfter = time.Hour }
		o.start("abx")
		for i := range 3 * mails {
			o.do("a", addTask(fmt.Sprint(i), ""))
		}
		o.Advance(2 * o.TTL)
		draw := drawFor(n, "estate")
		for i := range mails {
			seat, id := fmt.Sprint("s", i%seats), string("abx"[draw.IntN(3)])
			switch at, fault := o.nodes[id], draw.IntN(9); {
			case i == mails/2:
				o.crash(id)
				o.start(id)
			case fault == 0:
				at.Conn.Faults.DropAnswer(events.StreamEstate, "*.estate.task.*", 1+draw.IntN(12))
			case fault == 1:
				at.Conn.Faults.DropWrite(events.StreamEstate, "*.estate.task.*", 1+draw.IntN(12))
			case fault < 4:
				at.Conn.Faults.LandLate(events.StreamEstate, "*.estate.task.*", 12, time.Duration(draw.IntN(5000))*time.Millisecond)
			case fault == 4:
				_, _ = o.at("x").SetEvicted(t.Context(), byAnn, "b", draw.IntN(2) == 0)
			case fault == 5:
				o.disks["b"].fail([]error{nil, badgerstore.ErrFull}[draw.IntN(2)])
			case fault == 6:
				_ = o.operate(at, operation.ReleaseSeat{Handle: seat}) // refused while it has no holder
			}
			o.send(seat, fmt.Sprint(i))
			o.Advance(time.Duration(draw.IntN(2)*draw.IntN(1500)) * time.Millisecond)
		}
		o.disks["b"].fail(nil)
		_, err := o.at("x").SetEvicted(t.Context(), byAnn, "b", false)
		o.check(err)
		for i := range mails {
			o.await(fmt.Sprint("mail ", i, " is done"), func() bool { return o.attempts(fmt.Sprint("s", i%seats), fmt.Sprint(i)) > 0 })
		}
		o.Advance(6 * time.Second)
		o.awaitEqualCopies("ab")
		for _, task := range o.tasks("x") {
			if _, told := callOf.Load(task.ID); told != (task.State == records.Doing) || task.Version > 2 {
				t.Errorf("task %s is %s at version %d; a call got it: %t", task.ID, task.State, task.Version, told)
			}
		}
	})
}

// A claim is still on its way when it is repeated, and another task has become the first choice.
func TestEstateUnsettledClaimKeepsItsTask(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.start("a")
		first := o.do("a", addTask("first", "")).Task
		claim := records.Request{Method: records.Claim, Kind: events.EstateTask, Owner: new("s0"), Op: records.OpID("claim")}
		o.nodes["a"].Conn.Faults.LandLate(events.StreamEstate, "*.estate.task."+first.ID, 1000, 15*time.Second)
		if _, err := o.at("a").Do(t.Context(), claim); !errors.Is(err, events.ErrUnknown) || !strings.Contains(err.Error(), "task "+first.ID+" may have been claimed") {
			t.Fatalf("got %v, want an unknown outcome that names the task", err)
		}
		urgent := addTask("urgent", "")
		urgent.Priority = new(0)
		o.do("a", urgent)
		res, err := o.at("a").Do(t.Context(), claim)
		o.check(err)
		if o.Advance(20 * time.Second); res.Task.ID != first.ID || !o.tasks("a")[1].Ready {
			t.Errorf("the repeat got %q, and the other task is %s", res.Task.Title, o.tasks("a")[1].State)
		}
	})
}

func TestEstateLoopLimitStopsAssignments(t *testing.T) {
	for name, calls := range map[string][][2]string{
		"new tasks": {{"add_task", `{"title":"Yours","owner":"OTHER"}`}},
		"one task":  {{"update_task", `{"id":"TASK","owner":"OTHER"}`}},
		"needs":     {{"add_task", `{"title":"Next","owner":"OTHER","needs":["TASK"]}`}, {"update_task", `{"id":"TASK","state":"done"}`}},
	} {
		t.Run(name, func(t *testing.T) {
			inOffice(t, 2, func(t *testing.T, o *office) {
				const limit = 3
				var turns, refused atomic.Int64
				o.document = strings.Replace(o.document, "Acme", fmt.Sprint("Acme, loop_limit: ", limit), 1)
				o.agent = func(turn officeTurn) error {
					turns.Add(1)
					var woken struct{ Task string }
					_ = json.Unmarshal(turn.Events[0].Data, &woken)
					fill := strings.NewReplacer("TASK", woken.Task, "OTHER", map[string]string{"s0": "s1", "s1": "s0"}[turn.Seat])
					for _, c := range calls {
						if _, err := turn.call(c[0], fill.Replace(c[1])); errcode.Is(err, errcode.MailLoop) {
							refused.Add(1)
						}
					}
					return turn.wait(time.Second)
				}
				o.start("ax")
				o.do("a", addTask("Start", "s0"))
				if o.Advance(30 * time.Second); turns.Load() != 1+budget.FreeHops+limit || refused.Load() != 1 || o.logged("mail_loop", "seats=s0, s1") != 1 {
					t.Errorf("%d turns, %d refusals, %d alarms", turns.Load(), refused.Load(), o.logged("mail_loop"))
				}
			})
		})
	}
}

// A turn that breaks after its writes runs again (B2), and finds the same task and the same claim.
func TestEstateWritesSurviveTheirTurn(t *testing.T) {
	for _, how := range []string{"fails", "crashes", "is fenced"} {
		t.Run(how, func(t *testing.T) {
			inOffice(t, 1, func(t *testing.T, o *office) {
				got := make(chan string, 8)
				o.agent = func(turn officeTurn) error {
					added, err := turn.task("add_task", `{"title":"new"}`)
					claimed, err2 := turn.task("claim_task", `{}`)
					if err := errors.Join(err, err2); err != nil {
						return err
					}
					if got <- added.ID + claimed.ID; len(turn.Before) == 2 {
						return nil
					}
					if how != "fails" {
						_ = turn.wait(time.Minute)
					}
					return errors.New("broke")
				}
				o.start("a")
				o.do("a", addTask("old", ""))
				o.send("s0", "m")
				o.await("the first attempt has written", func() bool { return len(got) > 0 })
				switch o.start("b"); how {
				case "crashes":
					o.crash("a")
				case "is fenced":
					o.check(o.operate(o.nodes["a"], operation.FenceSeat{Handle: "s0"}))
				}
				o.await("the mail is done", func() bool { return o.attempts("s0", "m") > 0 })
				if tasks, first := o.tasks("b"), <-got; len(got) != 1 || <-got != first || len(tasks) != 2 || tasks[0].Version != 2 || !tasks[1].Ready {
					t.Errorf("two attempts did not get the same task and claim: %d more attempts, %+v, %+v", len(got), tasks[0], tasks[1])
				}
			})
		})
	}
}

func TestEstateWakesOwnersOnce(t *testing.T) {
	inOffice(t, 2, func(t *testing.T, o *office) {
		woken := make(chan string, 16)
		o.agent = func(turn officeTurn) error { woken <- turn.Seat + string(turn.Events[0].Data); return nil }
		o.change = func(g *node.Given) { g.Config.Estate.RemindAfter = 20 * time.Second }
		expect := func(within time.Duration, task *records.Task) {
			t.Helper()
			o.Advance(within)
			if want := fmt.Sprintf(`s1{"task":%q,"title":%q}`, task.ID, task.Title); len(woken) != 1 || <-woken != want {
				t.Fatalf("want exactly one turn with %s; %d are left", want, len(woken))
			}
		}
		o.start("a")
		need := o.do("a", addTask("need", "")).Task
		blocked := o.do("a", addTask("blocked", "s1", need.ID)).Task
		if o.Advance(15 * time.Second); len(woken) > 0 {
			t.Fatal("an unowned or blocked task woke ", <-woken)
		}
		o.do("a", records.Request{Method: records.Update, Kind: events.EstateTask, ID: need.ID, State: records.Done})
		expect(time.Second, blocked)

		for _, when := range []string{"before the mail", "before the mark"} {
			if faults := o.nodes["a"].Conn.Faults; when == "before the mail" {
				faults.DropWrite(events.StreamMail, ">", 1000)
			} else {
				faults.DropAnswer(events.StreamMail, ">", 1000)
			}
			task := o.do("a", addTask("crash "+when, "s1")).Task
			o.Advance(time.Second)
			o.crash("a")
			o.start("a")
			expect(40*time.Second, task)
		}

		o.do("a", records.Request{Method: records.Claim, Kind: events.EstateTask, ID: blocked.ID, Owner: new("s1")})
		expect(time.Minute, blocked) // the reminder

		o.revise("s1", "s2")
		if o.Advance(15 * time.Second); o.tasks("a")[1].Version != 2 {
			t.Fatal("mail, or a seat that may still return, changed the task")
		}
		o.await("the retired seat's task is reopened", func() bool { task := o.tasks("a")[1]; return task.Ready && task.Owner == nil })
	})
}

// The agent's node keeps no copy, so that every call crosses the bus.
func TestEstateTools(t *testing.T) {
	escapes := strings.Repeat(`\u0001`, records.MaxText)
	calls := [][3]string{
		{"claim_task", `{}`, `{"task":null}`},
		{"list_tasks", `{}`, `{"lag":0,"next":null,"tasks":[]}`},
		{"search", `{"query":"boat"}`, `{"hits":[],"lag":0,"semantic":false}`},
		{"add_task", `{"title":"Paint the boat","labels":["x"],"priority":0}`, `"owner":null,"priority":0,"labels":["x"],"needs":[],"ready":true,"notes":[],"version":1,"by":"seat:s0"`},
		{"update_task", `{"id":"TASK","labels":[],"note":"Blue."}`, `"labels":[]`},
		{"get_task", `{"id":"TASK"}`, `"text":"Blue."`},
		{"read_page", `{"path":["p"]}`, " path: this is a list; write a string"},
		{"list_tasks", `{"ready":"yes"}`, " ready: this is a string; write true or false"},
		{"add_task", `{"titel":"x"}`, "^BAD_ARGUMENTS"},
		{"add_task", `{"title":"x","owner":"nobody"}`, "^UNKNOWN_SEAT"},
		{"write_page", `{"path":"p"}`, "^BAD_ARGUMENTS: text"},
		{"write_page", `{"path":"p","text":"` + escapes + `"}`, `"version":1`},
		{"write_page", `{"path":"p","text":"","version":1}`, `"text":"","version":2`},
		{"read_page", `{"path":"p","version":1}`, escapes},
		{"read_page", `{"path":"p","version":3}`, "^UNKNOWN_RECORD"},
		{"put_file", `{"path":"boats/hull.png","base64":"/wA="}`, `"size":2`},
		{"get_file", `{"path":"boats/hull.png"}`, `"base64":"/wA="`},
		{"get_file", `{"path":"boats/hull.png","offset":3}`, "^BAD_ARGUMENTS: offset"},
		{"get_file", `{"path":"euros"}`, `"next":262143,"text":"€`},
		{"get_file", `{"path":"euros","offset":262143}`, `"next":null,"text":"€`},
		{"list_paths", `{"prefix":"b"}`, `"paths":[{"kind":"file","path":"boats/hull.png","version":1}]`},
		{"search", `{"query":"boat","kind":"file"}`, `[{"kind":"file","id":"boats/hull.png","excerpt":"","by":"seat:s0"}]`},
		{"search", `{"query":"blue"}`, `"excerpt":"Paint the boat Blue."`},
	}
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.agent = func(turn officeTurn) error {
			var last struct{ Task struct{ ID string } }
			for _, c := range calls {
				got, err := turn.call(c[0], strings.ReplaceAll(c[1], "TASK", last.Task.ID))
				if _ = json.Unmarshal(got, &last); !strings.Contains(fmt.Sprintf("%s^%v", got, err), c[2]) {
					t.Errorf("%s %.80s: got %.300s, %v; want %.200s", c[0], c[1], got, err, c[2])
				}
			}
			return nil
		}
		o.document = strings.Replace(o.document, "s0,", "s0, placement: {node: x},", 1)
		o.start("ax")
		_, err := o.at("a").PutFile(t.Context(), records.Request{ID: "euros", Op: records.OpID()}, []byte(strings.Repeat("€", 100_000)))
		o.check(err)
		o.send("s0", "m")
		o.await("the turn is done", func() bool { return o.attempts("s0", "m") == 1 })
	})
}

func TestEstateFullOrOffStopsNoMail(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.document = strings.Replace(o.document, "estate: {}", "# none", 1)
		o.start("a")
		if o.Advance(o.TTL); len(o.at("a").Tools())+len(o.disks["a"].reopened().rows) > 0 {
			t.Error("a company without an estate has tools or a copy")
		}
		o.revise("# none", "estate: {max_size: 1MiB}")
		task := o.do("a", addTask("t", "")).Task
		for i := range 16 {
			page := onPage(records.Put, "p", i)
			*page.Text = records.LongText(strings.Repeat(" ", records.MaxText))
			o.do("a", page)
		}
		o.refused("a", addTask("more", ""), errcode.EstateFull, "max_size")
		o.do("a", records.Request{Method: records.Update, Kind: events.EstateTask, ID: task.ID, State: records.Done})
		o.send("s0", "m")
		o.await("mail is done", func() bool { return o.attempts("s0", "m") == 1 })
		o.do("a", onPage(records.Delete, "p", 0))
		o.await("there is room", func() bool { _, err := o.try("a", addTask("more", "")); return err == nil })
		o.revise("estate:", "# estate:")
		o.Advance(time.Second)
		o.refused("a", addTask("off", ""), errcode.EstateOff, "estate: {}")
		if o.revise("# estate:", "estate:"); len(o.tasks("a")) != 2 {
			t.Error("switching the estate off lost tasks")
		}
	})
}
