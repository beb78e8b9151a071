package roster

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// registrar registers the mailboxes of the company's seats (U1). Every node has one, whatever
// seats it runs.
type registrar struct {
	*Keeper
	waits  map[string]retiring // seats that are back while their mailbox is deleted
	boxes  registry
	others headway
}

// retiring is a retirement whose end this node waits for (R8).
type retiring struct {
	last  uint64        // the retirement's newest event
	since time.Duration // when that was first seen here, as the log clock watches
}

// Pauses after a walk that left mailboxes unregistered: some of this node's share, or
// only of the others'.
const (
	registerAgain  = time.Second
	registerOthers = 2 * time.Second
)

// run walks the company at the start and at each revision, until ctx ends. Only
// seats that the view does not show as registered cost the broker anything.
func (r *registrar) run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-r.Views.Ready():
	}
	var again <-chan time.Time
	var w walkOf
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.want:
			w = r.begin()
		case <-again:
		}
		again = nil
		if pause := r.walk(ctx, &w); pause > 0 {
			again = time.After(pause)
			continue
		}
		if r.seen(ctx, w) {
			r.Complete(ctx, w.revision) // the apply is complete (P5)
		}
	}
}

// walkOf is the state of the walks over one revision.
type walkOf struct {
	seats    []events.RosterSeat
	open     []events.RosterSeat // those that the last walk found without a mailbox
	revision uint64
	position uint64 // of FLEET, in the view, when the last walk began
}

func (r *registrar) begin() walkOf {
	c, revision := r.InForce()
	seats := c.Roster()
	return walkOf{seats: seats, open: seats, revision: revision}
}

// outdated says whether the view has a newer revision than the walk. Then the walk must leave
// registered mailboxes as they are: a renamed company has other agents (G1), and a node that
// cannot read the newest revision must not undo it (R5).
func (r *registrar) outdated(w walkOf) bool {
	seen, err := r.revisionSeen()
	return err == nil && seen > w.revision
}

// walk registers this node's share of what is missing. It returns the pause before the
// next walk, 0 when no node has anything left to register.
func (r *registrar) walk(ctx context.Context, w *walkOf) (pause time.Duration) {
	missing, waits, known := r.missing(ctx, w)
	if !known {
		return registerAgain
	}
	mine := missing
	var own share
	if len(missing) > shareFrom {
		var err error
		if own, err = r.shareOf(); err != nil {
			return registerAgain
		}
		mine = slices.DeleteFunc(slices.Clone(missing), func(m commands.Registration) bool { return !own.has(m.Handle) })
	}
	others := len(missing) - len(mine)
	if r.others.stuck(others, r.Now(), own.patience(r.Store.LeaseTTL())) {
		mine, others = missing, 0
	}
	again := !r.register(ctx, mine, own) || waits
	switch {
	case again:
		return registerAgain
	case others > 0:
		return registerOthers
	}
	return 0
}

// missing lists the seats that the view shows without a mailbox. waits says that one
// waits for the end of its retirement; known is false when the view is not level with
// the log, or serves nothing now.
func (r *registrar) missing(ctx context.Context, w *walkOf) (missing []commands.Registration, waits, known bool) {
	fleet := r.Copy(events.StreamFleet)
	if fleet.State != projections.CopyCurrent {
		return nil, false, false // others may have registered them long ago
	}
	w.position = fleet.Position
	if err := r.Views.View(r.boxes.update); err != nil {
		return nil, false, false
	}
	outdated, open := r.outdated(*w), []events.RosterSeat(nil)
	for _, s := range w.open {
		m := r.boxes.all[s.Handle]
		if m.Usable() && (m.AgentID == s.AgentID || outdated) {
			delete(r.waits, s.Handle)
			continue
		}
		open = append(open, s)
		if m.Retiring {
			r.waitFor(ctx, s, m)
			waits = true // the view shows the end of it with a later event
		} else {
			missing = append(missing, commands.Registration{Handle: s.Handle, AgentID: s.AgentID, Known: recordOf(m)})
		}
	}
	w.open = open
	return missing, waits, true
}

// recordOf is the mailbox's record as the view has it.
func recordOf(m projections.Mailbox) aggregates.Mailbox {
	switch {
	case m.Position == 0:
		return aggregates.Mailbox{}
	case m.Retired:
		return aggregates.Mailbox{Last: m.Position, State: aggregates.MailboxRetired, AgentID: m.AgentID}
	default:
		return aggregates.Mailbox{Last: m.Position, State: aggregates.MailboxRegistered, AgentID: m.AgentID}
	}
}

// waitFor waits for the mark of a seat that is back, and takes the retirement
// over when it has not moved for twice its budget (R8).
func (r *registrar) waitFor(ctx context.Context, s events.RosterSeat, m projections.Mailbox) {
	if m.Retirement == nil {
		return // the batch's other half is in the view with the next event
	}
	now, w := r.Watched(), r.waits[s.Handle]
	if w.last != m.Retirement.Last {
		w = retiring{last: m.Retirement.Last, since: now}
		r.waits[s.Handle] = w
	}
	unseen, patient := now-w.since, r.Patience
	if unseen < patient {
		return
	}
	saga, err := r.Cursors.TakeOverRetirement(ctx, r.Mail, s.Handle, s.AgentID, unseen, patient)
	switch {
	case errcode.Is(err, errcode.Retiring, errcode.NotRetiring): // it goes on, or has ended: the next walk looks again
	case err != nil && ctx.Err() == nil:
		r.Log.Warn("seat_mailbox_unregistered", "seat", s.Handle, "err", err)
	case err == nil:
		r.Log.Warn("seat_mailbox_retirement_taken_over", "seat", s.Handle, "saga", saga.ID(), "owner", saga.Owner)
	}
}

// seen waits until the view shows every registration, so that the pass it wakes
// finds them. It reports false when another walk is due first, or ctx ended.
func (r *registrar) seen(ctx context.Context, w walkOf) bool {
	for _, s := range w.seats {
		if m := r.boxes.all[s.Handle]; m.Usable() && m.AgentID == s.AgentID {
			continue // as the walk saw it
		}
		for {
			changed := r.Views.Changed()
			m, known := r.mailbox(s.Handle)
			usable := known && m.Usable()
			if usable && (m.AgentID == s.AgentID || r.outdated(w)) {
				break
			}
			// A retirement has begun, and the walk must wait for it. Or a node with an older
			// revision was quicker, and the walk must register the mailbox over that.
			if known && m.Retiring || usable && m.Position > w.position {
				r.look()
				return false
			}
			select {
			case <-ctx.Done():
				return false
			case <-r.want: // another revision: what is waited for here may never be
				r.look()
				return false
			case <-changed:
			}
		}
	}
	return true
}

// mailbox reads the view; known is false when it serves nothing now.
func (r *registrar) mailbox(handle string) (m projections.Mailbox, known bool) {
	err := r.Views.View(func(v projections.View) (err error) {
		m, _, err = v.Mailbox(handle)
		return err
	})
	return m, err == nil
}
