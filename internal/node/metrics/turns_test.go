package metrics_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// agent runs every turn: it does what the event's type of trouble says.
type agent struct {
	mu   sync.Mutex
	runs map[string]int // attempts by event; guarded by mu
}

func (*agent) Traits() runner.Traits { return runner.Traits{} }

func (a *agent) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	id := req.Events[0].ID
	a.mu.Lock()
	a.runs[id]++
	run := a.runs[id]
	a.mu.Unlock()
	<-time.After(2 * time.Second)
	switch {
	case id == "panics":
		panic("of the test")
	case id == "always-fails", id == "fails-twice" && run <= 2:
		return runner.Reply{}, errors.New("no answer from the provider")
	case id == "breaks":
		if _, err := calls.Call(ctx, "1", tool.NameSend, json.RawMessage(`{"to":"ops","type":"task_assigned","data":{}}`)); err != nil {
			return runner.Reply{}, err
		}
		return runner.Reply{}, errors.New("after it had acted")
	}

	return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
}

// send stores mail for dev whose event happened that long ago.
func send(t *testing.T, f *seattest.Fleet, id string, ago time.Duration) {
	t.Helper()
	_, err := f.Op.Send(t.Context(), events.Mail{
		Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now().Add(-ago), Data: json.RawMessage(`{}`),
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestServersAreBounded: a company with many servers makes no more series than there may be, and no call is
// lost.
func TestServersAreBounded(t *testing.T) {
	m := metrics.New("test")
	for i := range 100 {
		m.Turns().Called(fmt.Sprintf("s%d", i), events.CallFailed, time.Second)
	}
	sum, all := 0.0, scrape(t, m).families["tenure_tool_calls_total"].GetMetric()
	for _, series := range all {
		sum += series.GetCounter().GetValue()
	}
	if len(all) != 4*51 || sum != 100 {
		t.Errorf("%d series with %v calls, want 204 with 100", len(all), sum)
	}
}

// TestNewlyFailingSeatIsSeen: a seat that begins to fail has a series, however often others failed before.
func TestNewlyFailingSeatIsSeen(t *testing.T) {
	m := metrics.New("test")
	fail := func(seat string) {
		m.Turns().Started(seat, 1, 0)
		m.Turns().Ended(seat, turn.EndFailed, 1, time.Second)
	}
	for i := range 60 * 30 {
		fail(fmt.Sprint("s", i%60))
	}
	fail("new")
	if p := scrape(t, m); p.value("tenure_seat_turns_failed_total", "seat=new") != 1 {
		t.Error("the seat that fails now has no series")
	}
}

// TestSeatsAreBounded: of many seats those have series that failed last, then those that work longest.
func TestSeatsAreBounded(t *testing.T) {
	m := metrics.New("test")
	for i := range 1000 {
		seat, how := fmt.Sprintf("s%d", i), turn.EndCompleted
		if i == 7 {
			how = turn.EndBroke
		}
		m.Turns().Started(seat, 1, time.Minute)
		m.Turns().Ended(seat, how, 1, time.Duration(i)*time.Second)
	}
	p := scrape(t, m)
	if shown := len(p.families["tenure_seat_turn_seconds"].GetMetric()); shown != 50 {
		t.Errorf("%d seats have series, want 50", shown)
	}
	p.want(map[string]float64{
		"tenure_seat_turns_failed_total seat=s7": 1, "tenure_seat_turns_failed_total seat=s999": 0,
		"tenure_seat_turn_seconds seat=s999": 999, "tenure_seat_mailbox_wait_seconds seat=s999": 60,
		"tenure_seat_turn_seconds seat=s950": -1,
	})
}

// TestTurns proves that attempts are counted when they begin and when they end,
// by how; that the attempts of a completed turn and the wait of its mail are
// measured once; that skipped triggers and parked mail are counted; and that
// nothing is left running.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		if err := nodetest.Apply(t.Context(), f, events.RosterSeat{Handle: "dev"}, events.RosterSeat{Handle: "ops"}); err != nil {
			t.Fatal(err)
		}
		m, a := metrics.New("test"), &agent{runs: map[string]int{}}
		n := nodetest.Start(t.Context(), f, "a", func(_ *nodetest.Node, g *node.Given) {
			g.Metrics = m
			g.Runner = func(company.Role) runner.Runner { return a }
		})
		defer func() { _ = n.Stop() }()
		f.Until(func() bool { return len(n.Held()) == 2 })
		send(t, f, "plain", 5*time.Second)
		f.Advance(time.Second)
		scrape(t, m).want(map[string]float64{"tenure_turns_started_total": 1, "tenure_turns_running": 1})
		f.Advance(2 * time.Second)
		p := scrape(t, m)
		p.want(map[string]float64{
			"tenure_turns_running": 0, "tenure_turns_ended_total outcome=completed": 1,
			"tenure_mailbox_wait_seconds": 1, "tenure_turn_attempts": 1,
		})
		if wait := p.sum("tenure_mailbox_wait_seconds"); wait < 5 || wait > 5.1 {
			t.Errorf("it waited %v s, want 5", wait)
		}
		if took := p.sum("tenure_turn_seconds", "outcome=completed"); took < 2 || took > 2.1 {
			t.Errorf("it took %v s, want 2", took)
		}
		for _, id := range []string{"panics", "fails-twice", "breaks"} {
			send(t, f, id, 0)
		}
		f.Advance(time.Minute)
		send(t, f, "plain", 0) // once more: done already
		f.Advance(time.Minute)
		p = scrape(t, m)
		p.want(map[string]float64{ // with the turn of ops on what "breaks" has sent
			"tenure_turns_started_total": 7, "tenure_turns_running": 0,
			"tenure_turns_ended_total outcome=completed": 3, "tenure_turns_ended_total outcome=failed": 2,
			"tenure_turns_ended_total outcome=panicked": 1, "tenure_turns_ended_total outcome=broke": 1,
			"tenure_triggers_skipped_total reason=panicked": 1, "tenure_triggers_skipped_total reason=broke_after_acting": 1,
			"tenure_triggers_skipped_total reason=already_completed": 1,
			"tenure_tool_calls_total outcome=made,server=(own)":      1, "tenure_tool_call_seconds server=(own)": 1,
			"tenure_seat_turns_failed_total seat=dev": 4, "tenure_seat_turns_failed_total seat=ops": 0,
			"tenure_mailbox_wait_seconds": 5, "tenure_turn_attempts": 3, "tenure_mail_parked_total": 0,
		})
		if sum := p.sum("tenure_turn_attempts"); sum != 1+1+3 {
			t.Errorf("the completed turns took %v attempts, want 1, 1 and 3", sum)
		}
		send(t, f, "always-fails", 0)
		f.Advance(8 * time.Hour)
		scrape(t, m).want(map[string]float64{
			"tenure_mail_parked_total": 1, "tenure_triggers_skipped_total reason=parked": 1,
			"tenure_turns_ended_total outcome=failed": 2 + runner.MaxAttempts, "tenure_turns_ended_total outcome=completed": 3,
		})
	})
}
