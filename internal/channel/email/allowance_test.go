package email_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

func TestASenderIsOnePartyAndHerMailWaitsForItsName(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		var hasKey atomic.Bool
		d.readers = &email.Readers{
			Access: d.mailer().Access, Company: d.current, Fleet: holder{desk: d, alive: t.Context()}, Files: d, Notices: d.router, Log: d.log.Logger(),
			Party: func(_ context.Context, kind allowance.Kind, seat, name string) (allowance.Party, error) {
				if !hasKey.Load() {
					return allowance.Party{}, events.ErrUnavailable
				}
				return allowance.Keyed(nil, kind, seat, name), nil
			},
		}
		established := make(chan struct{})
		close(established)
		held := component.Held{Established: established}
		held.Tenure.Lease = events.SeatLease("support")
		d.readers.Up(t.Context(), held)
		advance(time.Second)

		d.deliver(letter(ada, 1), letter("Ada+new@A.example", 2), letter("bob@a.example", 3))
		advance(10 * time.Minute)
		d.expect()
		hasKey.Store(true)
		advance(10 * time.Minute)
		mail := d.expect("1", "2", "3")
		party := func(i int) allowance.Party { return allowance.Parse(mail[i].Baggage.Party) }
		if party(0).Kind != allowance.Sender || party(0).Seat != "support" || party(0) != party(1) || party(0) == party(2) {
			t.Errorf("the parties are %v, %v and %v", party(0), party(1), party(2))
		}
	})
}
