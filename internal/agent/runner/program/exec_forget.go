package program

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/events"
)

// Forget ends the kept programs of some seats, which may have an erased customer's words in their memory and folders. It waits
// for those that are idle. The others are at work for somebody else, and end with the turns that they have.
func (ps *Programs) Forget(ctx context.Context, seats func(handle string) bool) error {
	retired := map[string]bool{}
	for _, p := range ps.all() {
		if seats(p.seat.handle) {
			p.retire()
			retired[p.seat.handle] = true
		}
	}

	for seat := range retired {
		if !ps.Settle(ctx, seat) {
			return fmt.Errorf("%w: a program of %s has not ended yet", events.ErrBusy, seat)
		}
	}

	return nil
}
