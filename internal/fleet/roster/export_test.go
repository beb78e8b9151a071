package roster

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// InShare says whether a seat is in part at of so many.
func InShare(at, of int, handle string) bool { return share{at, of}.has(handle) }

// Headway is how the others get on.
type Headway = headway

// Stuck is told how much they have left.
func (p *headway) Stuck(left int, now clock.Instant, patience time.Duration) bool {
	return p.stuck(left, now, patience)
}

var LostBy = (*Keeper).lostBy
