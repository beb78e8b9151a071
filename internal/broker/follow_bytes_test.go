package broker_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// TestFollowLargeMessages proves that a reader of large messages is handed them a few at
// a time, all of them, and keeps its connection: the broker cuts one for which it has to
// hold more than 64 MB.
func TestFollowLargeMessages(t *testing.T) {
	t.Parallel()
	const n, size = 100, 900 << 10
	b := natstest.R1(t)
	s := b.Store(0).Stream(events.StreamFleet)
	data := strings.Repeat("x", size)
	for range n {
		mustAppend(t, s, write(grammar.Host("ada"), data, nil))
	}
	got := 0
	err := s.Follow(t.Context(), 1, nil, func(batch []events.Message, level bool) error {
		if got += len(batch); len(batch) > 8 {
			t.Errorf("%d messages of %d bytes at once", len(batch), size)
		}
		if level {
			return errEnough
		}
		return nil
	})
	wantErr(t, "Follow", err, errEnough)
	if got != n {
		t.Errorf("%d messages, want %d", got, n)
	}
}

// A reader that was busy gets what has arrived meanwhile in few batches, although each message was the
// stream's last when the broker sent it.
func TestFollowCoalesces(t *testing.T) {
	t.Parallel()
	const n = 100
	s := natstest.R1(t).Store(0).Stream(events.StreamFleet)
	add := func() { mustAppend(t, s, write(grammar.Host("ada"), "x", nil)) }
	got, batches := 0, 0
	err := s.Follow(t.Context(), 1, nil, func(batch []events.Message, level bool) error {
		got += len(batch)
		switch batches++; {
		case batches == 1:
			add()
		case batches == 2: // a pull is open now
			for range n - 1 {
				add()
			}
		case got == n && level:
			return errEnough
		}
		return nil
	})
	wantErr(t, "Follow", err, errEnough)
	if batches > n/4 {
		t.Errorf("%d messages came in %d batches", n, batches)
	}
}
