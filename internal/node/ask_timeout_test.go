package node_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
)

const askTimeout, askTick = time.Minute, 5 * time.Second

// askFleet has the seat sales and the duties on node a. The workshop runs on node b, if that is started.
type askFleet struct {
	*seattest.Fleet
	shop
	t         *testing.T
	a         *hosted
	sandboxes sandboxtest.Fake
}

func withAskFleet(t *testing.T, workshopKeys string, test func(*testing.T, *askFleet)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := &askFleet{Fleet: seattest.New(t, 15*time.Second), t: t}
		f.a = f.start("a", []byte(`company: {name: Acme}
roles:
  - {handle: sales, runner: {echo: {}}, placement: {node: a}}
  - {handle: workshop, runner: {exec: [agent]}, placement: {node: b}`+workshopKeys+"}\n"))
		test(t, f)
	})
}

func (f *askFleet) start(id string, doc []byte) *hosted {
	h := boot(f.t, f.Fleet, id, doc, func(g *node.Given) {
		g.Config.Mailbox.AskTimeout, g.Config.Mailbox.Tick = askTimeout, askTick
		g.Runner = func(company.Role) runner.Runner { return f }
		g.Sandboxes = &f.sandboxes
	})
	f.Until(func() bool { return h.held() == 1 })
	return h
}

func (*askFleet) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (f *askFleet) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	switch req.Events[0].ID {
	case "job":
		return launcher{}.Run(ctx, req, calls)
	case "usage limit":
		return runner.Reply{}, &runner.WaitError{Until: time.Now().Add(time.Hour), Why: "a usage limit"}
	}
	return f.shop.Run(ctx, req, calls)
}

func (f *askFleet) wantFailures(after time.Duration, want int) {
	f.t.Helper()
	f.Advance(after)
	got := f.of("sales", events.A2AMessage)
	if len(got) != want {
		f.t.Fatalf("sales got %d answers, want %d", len(got), want)
	}
	for _, r := range got {
		if data := string(r.Events[0].Data); !strings.Contains(data, `"failed":"ask_timeout: workshop`) {
			f.t.Errorf("sales got %s", data)
		}
	}
}

func TestAskTimesOutAtAPausedSeat(t *testing.T) {
	withAskFleet(t, "", func(t *testing.T, f *askFleet) {
		f.start("b", nil)
		f.Op.Pause(t.Context(), "workshop", false, "a break", "ops")
		f.Advance(2 * askTimeout)
		mailTo(t, f.Fleet, "sales", "order")
		f.wantFailures(askTimeout-time.Second, 0)
		f.wantFailures(2*askTick, 1)
		if n := len(f.Tenures("workshop")); n != 1 {
			t.Errorf("the workshop had %d tenures, want 1", n)
		}
	})
}

func TestAskTimesOutAtASeatWithoutANode(t *testing.T) {
	withAskFleet(t, "", func(t *testing.T, f *askFleet) {
		mailTo(t, f.Fleet, "workshop", "earlier")
		mailTo(t, f.Fleet, "sales", "order")
		f.wantFailures(askTimeout*2/3, 0)
		f.a.stop()
		f.a = f.start("a", nil) // which must not reset the timeout
		f.wantFailures(askTimeout/3+2*askTick, 1)

		f.start("b", nil)
		f.wantFailures(askTick, 1)
		if asked, other := len(f.of("workshop", events.A2ARequest)), len(f.of("workshop", events.TaskAssigned)); asked != 0 || other != 1 {
			t.Errorf("the workshop ran %d questions and %d other mails, want 0 and 1", asked, other)
		}
		if _, err := f.a.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "back"}, operation.ReplayParked{Handle: "workshop"}); err != nil {
			t.Fatal(err)
		}
		f.Until(func() bool { return len(f.of("workshop", events.A2ARequest)) > 0 })
	})
}

func TestAskTimeoutSurvivesFailedWrites(t *testing.T) {
	for stream, subjects := range map[events.Stream]string{
		events.StreamDead: ".dead.>", events.StreamMail: ".agent.sales.>", events.StreamCursor: ".cursor.workshop.>",
	} {
		t.Run(string(stream), func(t *testing.T) {
			withAskFleet(t, "", func(t *testing.T, f *askFleet) {
				mailTo(t, f.Fleet, "sales", "order")
				f.a.twin.Conn.Faults.DropWrite(stream, f.Subjects.Prefix()+subjects, 100_000)
				f.wantFailures(askTimeout+3*askTick, 0)
				f.a.twin.Kill()
				f.a = f.start("a", nil)
				f.wantFailures(2*askTimeout, 1)
			})
		})
	}
}

func TestAskWaitsForABlockedSeat(t *testing.T) {
	for mail, keys := range map[string]string{
		"job": ", sandbox: {command: [b], provider: [c]}", "cap": ", budget: {turns: {day: 1}}", "usage limit": "",
	} {
		t.Run(mail, func(t *testing.T) {
			withAskFleet(t, keys, func(t *testing.T, f *askFleet) {
				b := f.start("b", nil)
				mailTo(t, f.Fleet, "workshop", mail)
				mailTo(t, f.Fleet, "sales", "order")
				f.wantFailures(2*askTimeout, 0)
				b.stop() // only from now on does the time count
				f.wantFailures(askTimeout-time.Second, 0)
				f.wantFailures(3*askTick, 1)
			})
		})
	}
}

func TestAskInTheLedgerKeepsItsAnswer(t *testing.T) {
	withAskFleet(t, "", func(t *testing.T, f *askFleet) {
		f.Op.Send(t.Context(), events.Mail{Handle: "workshop", Mailbox: events.Inbox, ID: "q", Type: events.A2ARequest, Source: "sales", Data: []byte(`{}`)})
		// A node that completed the turn, and died before it could answer.
		tenure, err := f.Op.Claim(t.Context(), events.SeatLease("workshop"), commands.Claim{TTL: 15 * time.Second, Protocol: 4}, func(uint64) (time.Duration, bool) { return 0, false })
		if err == nil {
			err = f.Op.Complete(t.Context(), tenure, events.TurnCompleted{
				Handle: "workshop", EventIDs: []string{"q"}, WorkKey: "k", Epoch: tenure.Epoch, Owner: tenure.Owner, Attempts: 1,
				Outcome: events.OutcomeDone, Reply: []byte(`"2 boats"`), Unanswered: true,
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		f.Advance(2 * askTimeout)
		if got := f.of("sales", events.A2AMessage); len(got) != 1 || string(got[0].Events[0].Data) != `{"reply":"2 boats"}` || f.a.logs.Count("ask_timed_out") > 0 {
			t.Errorf("sales got %+v, want the real answer", got)
		}
	})
}
