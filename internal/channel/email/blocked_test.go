package email_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// readWith starts readers that have only their hooks set.
func (d *desk) readWith(r *email.Readers) {
	r.Access, r.Company, r.Files, r.Notices, r.Log = d.mailer().Access, d.current, d, d.router, d.log.Logger()
	r.Fleet, d.readers = holder{desk: d, alive: d.t.Context()}, r
	established := make(chan struct{})
	close(established)
	held := component.Held{Established: established}
	held.Tenure.Lease = events.SeatLease("support")
	r.Up(d.t.Context(), held)
	advance(time.Second)
}

func TestMailForAPersonPassesMaxReplies(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		var taken atomic.Bool
		d.readWith(&email.Readers{Taken: func(string, string) bool { return taken.Load() }})
		d.deliver(letter(ada, 1), letter(ada, 2))
		d.expect("1")

		taken.Store(true)
		var kept []string
		for n := 3; len(kept) < job.MaxKept; n++ {
			d.deliver(letter(ada, n))
			kept = append(kept, fmt.Sprint(n))
		}
		d.deliver(letter(ada, 999))
		advance(10 * time.Minute)
		d.expect(kept...)
		d.expectNotices(channel.KindTooMany, 1)
	}, "password:", "max_replies: 1, password:")
}

// Her messages get no notice, and leave her the one reply of the day. No message is read while the blocks are unknown.
func TestABlockedSenderIsNeitherCountedNorAnswered(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		var known, unblocked atomic.Bool
		d.readWith(&email.Readers{
			Blocked: func(_ context.Context, sender string) (bool, error) {
				if !known.Load() {
					return false, events.ErrUnavailable
				}
				return sender == "email:"+ada && !unblocked.Load(), nil
			},
		})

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
