// Package sleep finds the claimed seats that have no work, and so need not be taken over yet (docs/design/leases.md).
// Package seat lets them sleep and wakes them.
//
// Whatever cannot be found out counts as work, because a seat that is awake loses nothing.
package sleep

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/projections"
)

const (
	// checkTimeout bounds how long the search for idle seats holds up the others of their batch.
	checkTimeout = 3 * time.Second
	// maxSubscribing is how many subscriptions wait for the broker's answer at once.
	maxSubscribing = 32
)

// A Watch finds idle seats, and listens for their mail.
type Watch struct {
	Store   broker.Store
	Shell   *commands.Shell
	Cursors *commands.Cursors
	Mail    *broker.Mailboxes
	// View calls fn with the node's view of FLEET, once that has reached position.
	View func(ctx context.Context, position uint64, fn func(projections.Reader) error) error
	// Busy reports whether a seat has work that the event log does not show.
	Busy func(ctx context.Context, handle string) bool
}

// Established records that a seat is established asleep.
func (w *Watch) Established(ctx context.Context, t commands.Tenure) error {
	return w.Shell.EstablishedAsleep(ctx, t)
}

// Idle returns the seats of these tenures that may sleep. It calls rouse when the inbox of one gets mail, until that seat's
// function is called. Mail in other mailboxes, and mail whose wake-up was lost, is left to the search at each heartbeat.
func (w *Watch) Idle(ctx context.Context, ts []commands.Tenure, rouse func(handle string)) (unwatch map[string]func()) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	ts = slices.DeleteFunc(slices.Clone(ts), func(t commands.Tenure) bool { return w.Busy(ctx, t.Lease.ID) })
	stops := w.subscribe(ctx, ts, rouse) // before MAIL is listed, so that no mail comes unnoticed between the two

	subjects := w.Store.Subjects()
	idle := w.without(ctx, ts, events.StreamMail, subjects.Mail("*", "*"))
	idle = w.without(ctx, idle, events.StreamMemories, subjects.Job("*", "*"))
	idle = w.inheritedCleanly(ctx, w.settled(ctx, idle))

	unwatch = make(map[string]func(), len(idle))
	for _, t := range idle {
		if stop, ok := stops[t.Lease.ID]; ok {
			unwatch[t.Lease.ID] = stop
			delete(stops, t.Lease.ID)
		}
	}
	for _, stop := range stops {
		stop()
	}

	return unwatch
}

// subscribe listens for the wake-ups of the seats' inboxes. It leaves out the seats for which that fails.
func (w *Watch) subscribe(ctx context.Context, ts []commands.Tenure, rouse func(handle string)) map[string]func() {
	var (
		all   errgroup.Group
		mu    sync.Mutex
		stops = map[string]func(){}
	)
	all.SetLimit(maxSubscribing)
	for _, t := range ts {
		handle := t.Lease.ID
		all.Go(func() error {
			stop, err := w.Mail.Subscribe(ctx, handle, events.Inbox, func(wake events.Wake) {
				if wake.Seq > 0 || wake.Odd { // otherwise it only says that the connection is back
					rouse(handle)
				}
			})
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				stops[handle] = stop
			}

			return nil
		})
	}
	_ = all.Wait() // none of them fails

	return stops
}

// without keeps the tenures whose seat has no message under a filter. The filter's first wildcard stands for the handle.
func (w *Watch) without(ctx context.Context, ts []commands.Tenure, stream events.Stream, filter string) []commands.Tenure {
	if len(ts) == 0 {
		return nil
	}

	found, err := w.Store.Stream(stream).Subjects(ctx, filter)
	if err != nil {
		return nil
	}

	prefix, _, _ := strings.Cut(filter, "*")
	has := map[string]bool{}
	for subject := range found {
		handle, _, _ := strings.Cut(strings.TrimPrefix(subject, prefix), ".")
		has[handle] = true
	}

	return slices.DeleteFunc(ts, func(t commands.Tenure) bool { return has[t.Lease.ID] })
}

// settled keeps the tenures whose cursors are in order. An empty mailbox is not enough: its cursor may know of mail that a
// damaged server has lost, and only a seat that is awake raises that alarm.
func (w *Watch) settled(ctx context.Context, ts []commands.Tenure) (kept []commands.Tenure) {
	for i, is := range w.Cursors.Settled(ctx, ts) {
		if is {
			kept = append(kept, ts[i])
		}
	}

	return kept
}

// inheritedCleanly keeps the tenures that have no former holder to fence, and no failure to show again.
func (w *Watch) inheritedCleanly(ctx context.Context, ts []commands.Tenure) (kept []commands.Tenure) {
	var position uint64
	for _, t := range ts {
		position = max(position, t.Claimed)
	}

	_ = w.View(ctx, position, func(r projections.Reader) error { // after an error, the rest are not kept
		for _, t := range ts {
			s, _, err := r.Seat(t.Lease.ID)
			if err != nil {
				return err
			}
			if s.Epoch == t.Epoch && !s.MustWake {
				kept = append(kept, t)
			}
		}

		return nil
	})

	return kept
}
