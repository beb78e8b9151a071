package node_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestExpiry proves that the time of a claim is not taken for that of the last renewal, which the retention
// removes from a lapsed lease.
func TestExpiry(t *testing.T) {
	const ttl = 45 * time.Second
	lease, now := events.NodeLease("node-1"), time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	claimed := events.LeaseClaimed{Lease: lease, Epoch: 2}
	for _, tt := range []struct {
		name  string
		event events.Event
		age   time.Duration
		known bool
	}{
		{"just claimed", claimed, time.Second, true},
		{"claimed long ago", claimed, 78 * time.Hour, false},
		{"reported long ago", events.NodeReported{Lease: lease, Epoch: 2}, time.Hour, false},
		{"renewed last", events.LeaseRenewed{Lease: lease, Epoch: 2}, 10 * time.Minute, true},
		{"fenced", events.LeaseFenced{Lease: lease, Epoch: 2}, time.Hour, true},
		{"released", events.LeaseReleased{Lease: lease, Epoch: 2}, time.Second, false},
		{"of a later tenure", events.LeaseRenewed{Lease: lease, Epoch: 3}, time.Second, false},
	} {
		var want time.Time
		at := now.Add(-tt.age)
		if tt.known {
			want = at.Add(ttl)
		}
		if got := node.Expiry(events.Recorded{Seq: 7, At: at, Event: tt.event}, 2, ttl, now); !got.Equal(want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, want)
		}
	}
	short := events.Recorded{Seq: 7, At: now, Event: events.LeaseRenewed{Lease: events.SeatLease("dev"), Epoch: 2, TTL: 6000}}
	if got := node.Expiry(short, 2, ttl, now); !got.Equal(now.Add(6 * time.Second)) {
		t.Errorf("a short lease that was renewed at %v expires at %v", now, got)
	}
}
