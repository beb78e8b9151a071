package seat_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestLongFailureOfATeardownIsCutBetweenCharacters(t *testing.T) {
	for shift := range 2 { // with one of the two, the limit lies inside a character
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, ttl)
			hook := &hooks{}
			hook.on("down tools", func(context.Context, string) error {
				return errors.New(strings.Repeat("x", shift) + strings.Repeat("é", 1000))
			})
			f.Seats("dev")
			a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools")})
			holds(f, []*seattest.Node{a}, 1)
			f.Seats()
			var why string
			f.Until(func() bool {
				for _, r := range f.History(events.StreamFleet) {
					if e, is := r.Event.(events.SeatUnproven); is {
						why = e.Why
					}
				}
				return why != ""
			})
			if len(why) > 1024 || !strings.HasSuffix(why, "é") {
				t.Errorf("recorded %d bytes: %q", len(why), why)
			}
		})
	}
}
