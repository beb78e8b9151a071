package bus_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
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
		runBusAt(t, over, node+":00000001", c.moments, map[string]bus.Handler{
			"echo": func(context.Context, bus.Request) (json.RawMessage, error) { ran.Add(1); return nil, nil },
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

// TestExpiryCountsAPause proves that a process which was paused after it had judged a
// command does not carry it out.
func TestExpiryCountsAPause(t *testing.T) {
	now := clock.Instant{Raw: 1}
	e := bus.ExpiresIn(10*time.Second, func() clock.Instant { return now })
	now = now.Add(9 * time.Second)
	if err := e.Check(); err != nil {
		t.Errorf("in time: %v", err)
	}
	now.Boot += 2 * time.Second // the machine was suspended
	if err := e.Check(); !errcode.Is(err, errcode.TooLate) {
		t.Errorf("too late: %v", err)
	}
}
