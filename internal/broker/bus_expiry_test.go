package broker_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// moments is a log's clock that says the same of every moment.
type moments struct {
	age   time.Duration
	known bool
}

func (m moments) Now() (broker.Moment, bool)                { return broker.Moment{Position: 7}, true }
func (m moments) Since(broker.Moment) (time.Duration, bool) { return m.age, m.known }

// TestBusRefusesLateCommands proves that a node carries out a command only while the caller
// certainly waits. Otherwise it refuses the command, and tells the caller if there is one.
func TestBusRefusesLateCommands(t *testing.T) { overEach(t, busRefusesLateCommands) }

func busRefusesLateCommands(t *testing.T, over carriers) {
	asker := runBus(t, over, "n0:00000001", nil)
	for node, c := range map[string]struct {
		moments
		carriedOut bool
		says       string
	}{
		"n1": {moments{time.Second, true}, true, ""},
		"n2": {moments{time.Minute, true}, false, "may be 1m0s old"},
		"n3": {moments{0, false}, false, "cannot tell yet"},
	} {
		var ran atomic.Int64
		runBusAt(t, over, node+":00000001", c.moments, map[string]broker.CommandHandler{
			"echo": func(context.Context, broker.Request) (json.RawMessage, error) { ran.Add(1); return nil, nil },
		})
		_, err := asker.Ask(t.Context(), node, "echo", request(""))
		if c.carriedOut != (err == nil) || c.carriedOut != (ran.Load() == 1) {
			t.Errorf("%s: carried out %d times, %v", node, ran.Load(), err)
		}
		if !c.carriedOut {
			wantCode(t, node, err, errcode.TooLate)
			if !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "not carried out") {
				t.Errorf("%s says %q", node, err)
			}
		}
	}
}

// TestBusUndatedCommand proves that a node refuses a command of an older build, which does
// not say when it was given.
func TestBusUndatedCommand(t *testing.T) {
	b := natstest.R1(t)
	runBus(t, serverOf(b, 0), "n1:00000001", echo)
	nc := dial(t, b.Server(0).NodeURL())
	answer, err := nc.Request(natstest.Prefix+".ops.n1", []byte(`{"name":"echo","id":"old","from":"n9:00000001","budget_ms":30000}`), enough)
	if err != nil || !strings.Contains(string(answer.Data), string(errcode.Undated)) {
		t.Errorf("without a time: %s, %v", answer.Data, err)
	}
}

// TestExpiryCountsAPause proves that a process which was paused after it had judged a
// command does not carry it out.
func TestExpiryCountsAPause(t *testing.T) {
	now := clock.Instant{Raw: 1}
	e := broker.ExpiresIn(10*time.Second, func() clock.Instant { return now })
	now = now.Add(9 * time.Second)
	if err := e.Check(); err != nil {
		t.Errorf("in time: %v", err)
	}
	now.Boot += 2 * time.Second // the machine was suspended
	if err := e.Check(); !errcode.Is(err, errcode.TooLate) {
		t.Errorf("too late: %v", err)
	}
}

// TestLogClockSince proves that the log's clock calls no moment younger than it is, also
// where the log is idle, and that one which hears nothing of the log calls none young.
func TestLogClockSince(t *testing.T) {
	bubble(t, func(t *testing.T, asker, judge node) {
		ctx, cancel := context.WithCancelCause(t.Context())
		asks, judges := broker.NewLogClock(asker.fleet(), clock.FromTime, ttl), broker.NewLogClock(judge.fleet(), clock.FromTime, ttl)
		if _, known := asks.Now(); known {
			t.Error("a clock that has heard nothing knows a moment")
		}
		event := func() {
			if _, err := asker.log.Append(t.Context(), events.StreamFleet, write("crewlet.fleet.host.ada", "", nil)); err != nil {
				t.Fatal(err)
			}
		}
		event()
		done := make(chan error, 2)
		for _, c := range []*broker.LogClock{asks, judges} {
			go func() { done <- c.Run(ctx) }()
		}
		pass(2 * time.Second)
		first, _ := asks.Now()
		if _, known := judges.Since(first); known || first.Position != 1 {
			t.Errorf("%+v, from before the judge first asked, has an age", first)
		}
		event()
		pass(20 * time.Second) // nothing is written meanwhile
		given, at := now(asks), time.Now()
		for _, wait := range []time.Duration{0, 5 * time.Second, 20 * time.Second} {
			pass(wait)
			event()
			pass(2 * time.Second)
			age, known := judges.Since(given)
			if least := time.Since(at); !known || age < least || age > least+3*time.Second {
				t.Errorf("after %v it is called %v old, %v", least, age, known)
			}
		}
		judge.Faults.CutOff(true)
		pass(40 * time.Second)
		event()
		pass(2 * time.Second)
		if age, known := judges.Since(now(asks)); known && age < broker.MaxAsk {
			t.Errorf("cut off for 42 s, it calls a command %v old", age)
		}
		cancel(errEnough)
		for range cap(done) {
			wantErr(t, "Run", <-done, errEnough)
		}
	})
}

func now(c *broker.LogClock) broker.Moment {
	m, _ := c.Now()
	return m
}
