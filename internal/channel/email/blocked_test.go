package email_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/part"
)

// Her messages get no notice, and leave her the one reply of the day. No message is read while the blocks are unknown.
func TestABlockedSenderIsNeitherCountedNorAnswered(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		var known, unblocked atomic.Bool
		d.readers = &email.Readers{
			Access: d.mailer().Access, Company: d.current, Fleet: holder{desk: d, alive: t.Context()}, Files: d, Notices: d.router, Log: d.log.Logger(),
			Blocked: func(_ context.Context, sender string) (bool, error) {
				if !known.Load() {
					return false, events.ErrUnavailable
				}
				return sender == "email:"+ada && !unblocked.Load(), nil
			},
		}
		established := make(chan struct{})
		close(established)
		held := part.Held{Established: established}
		held.Tenure.Lease = events.SeatLease("support")
		d.readers.Up(t.Context(), held)
		advance(time.Second)

		d.deliver(letter(ada, 1), letter(ada, 2), letter("bob@a.example", 3))
		advance(10 * time.Minute)
		d.expect()
		known.Store(true)
		advance(10 * time.Minute)
		d.expect("3")
		unblocked.Store(true)
		d.deliver(letter(ada, 4))
		d.expect("4")
		d.expectNotices(channel.KindTooMany, 0)
	}, "password:", "max_replies: 1, password:")
}
