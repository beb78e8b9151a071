package seat

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// roster is what passes need of each seat's rows. It reads those again that changed
// since the last time: the rows of a large company are most of what a pass costs,
// and few of them change between two passes. Its zero value has read none.
type roster struct {
	mark     uint64         // of the view that it was last brought up to
	seats    []seen         // by handle, ascending
	index    map[string]int // of each handle in seats
	owners   map[string]Owner
	unsorted bool // a seat was added since the last sort

	runnable []placement.Seat // what tell last made of seats, which sights share; nil after a change
}

// seen is one seat as the view had it.
type seen struct {
	seat     placement.Seat
	listed   bool
	usable   bool // it may run on its mailbox
	holder   *projections.Holder
	protocol int // the holder's, where a pass need not follow a pointer for it
}

// at returns the entry of a seat, which is valid until the next call. No seat's row is ever deleted.
func (o *roster) at(handle string) *seen {
	i, known := o.index[handle]
	if !known {
		i = len(o.seats)
		o.index[handle] = i
		o.seats = append(o.seats, seen{seat: placement.Seat{Handle: handle}})
		o.unsorted = true
	}
	return &o.seats[i]
}

func (o *roster) seeMailbox(m projections.Mailbox) {
	o.at(m.Handle).usable = m.Usable()
	o.runnable = nil
}

func (o *roster) seeSeat(s projections.Seat) {
	entry := o.at(s.Handle)
	if seat := s.Placement(); entry.listed != s.Listed() || !samePlacement(entry.seat, seat) {
		entry.seat = seat
		entry.listed = s.Listed()
		o.runnable = nil
	}

	entry.holder = s.Holder
	owner := Owner{Preferred: s.Preferred, Never: s.Epoch == 0}
	if s.Holder != nil {
		owner.Incarnation, owner.Held = s.Holder.Owner, true
		owner.Pulse = s.Holder.Pulse
		entry.protocol = s.Holder.Protocol
	}
	o.owners[entry.seat.Handle] = owner
}

func samePlacement(a, b placement.Seat) bool {
	return a.Node == b.Node && maps.Equal(a.Labels, b.Labels)
}

// update brings the roster up to what r has. After an error the mark is as it was, so
// that the next call reads at least the same again.
func (o *roster) update(r projections.Reader) error {
	changed, now, known := r.ChangedSeats(o.mark)
	var err error
	if known {
		err = errors.Join(readEach(changed.Mailboxes, r.Mailbox, o.seeMailbox), readEach(changed.Seats, r.Seat, o.seeSeat))
	} else {
		*o = roster{index: map[string]int{}, owners: map[string]Owner{}}
		err = errors.Join(eachSeat(r, o.seeSeat), projections.EachMailbox(r, o.seeMailbox))
	}
	if err != nil {
		return err
	}

	if o.unsorted {
		slices.SortFunc(o.seats, func(a, b seen) int { return strings.Compare(a.seat.Handle, b.seat.Handle) })
		for i, s := range o.seats {
			o.index[s.seat.Handle] = i
		}
		o.unsorted = false
	}
	o.mark = now

	return nil
}

// readEach passes the rows of these seats to see.
func readEach[T any](handles []string, read func(string) (T, bool, error), see func(T)) error {
	rows := make(map[string]T, len(handles))
	err := projections.Reread(rows, handles, read)
	for _, row := range rows {
		see(row)
	}
	return err
}

// tell adds what the seats are to a sight, in maps and lists that no update changes.
func (o *roster) tell(sight *Sight, protocol int) {
	if o.runnable == nil {
		o.runnable = make([]placement.Seat, 0, len(o.seats))
		for _, s := range o.seats {
			if s.listed && s.usable { // no mailbox, no seat to run yet (R2); one that is being deleted is waited for (R8)
				o.runnable = append(o.runnable, s.seat)
			}
		}
	}
	sight.Seats = slices.Clip(o.runnable)
	sight.Owners = maps.Clone(o.owners)

	for i := range o.seats {
		if s := &o.seats[i]; s.protocol < protocol {
			sight.Older = appendOlder(sight.Older, protocol, events.SeatLease(s.seat.Handle), s.holder)
		}
	}
}
