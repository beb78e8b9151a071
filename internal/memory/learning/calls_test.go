package learning_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// TestCallsOfLostWorkGo: the record of a call stays for as long as parked mail can run again, and no longer.
func TestCallsOfLostWorkGo(t *testing.T) {
	t.Parallel()
	m := newMemory()
	call := events.OutsideCall{Run: "r", Number: 1, Tool: "shop__order", Same: "s", EventIDs: []string{"parked"}, Began: m.now}
	body := row("r")
	_, body.Key, _ = call.ID().Split()
	m.write(events.CallBegun{RowBody: body, OutsideCall: call})
	m.now = m.now.Add(89 * day)
	m.learn(t)
	if calls := m.seat.Calls("parked"); len(calls) != 1 {
		t.Fatalf("after 89 days %d calls are on record", len(calls))
	}
	m.now = m.now.Add(8 * day)
	m.learn(t)
	if calls := m.seat.Calls("parked"); len(calls) > 0 {
		t.Errorf("after 97 days %d calls are on record", len(calls))
	}
}
