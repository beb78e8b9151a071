package seat_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// lastSwept keeps what the newest pass told.
type lastSwept struct {
	seat.Observer

	swept atomic.Pointer[seat.Swept]
}

func (l *lastSwept) Swept(s seat.Swept) { l.swept.Store(&s) }

// TestStaleNodeCountsNoSeats proves that a node whose view stays behind the log reports no numbers of seats:
// its old view has no dark seats, which would hide those that the other nodes see.
func TestStaleNodeCountsNoSeats(t *testing.T) {
	for name, watches := range map[string]bool{"it runs seats": false, "it runs none": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				f.Seats("dev")
				holds(f, []*seattest.Node{f.Start(seattest.Config{ID: "a"})}, 1)
				var behind atomic.Bool
				last := &lastSwept{Observer: &firstPass{}}
				f.Start(seattest.Config{ID: "b", Watches: watches, Behind: behind.Load, Observe: last})
				for _, is := range []bool{false, true, false} {
					behind.Store(is)
					f.Advance(ttl)
					if s := last.swept.Load(); s.Counted == is {
						t.Errorf("behind: %t, and it reports %+v", is, *s)
					}
				}
			})
		})
	}
}
