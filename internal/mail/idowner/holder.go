package idowner

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/projections"
)

// Holder tells a seat's holder whose the ids of its parked mail are, even if the node's view lags or is being rebuilt.
type Holder struct {
	Records Records
	Dead    broker.Facts
	Views   interface {
		Copy(events.Stream) projections.Copy
		AwaitPosition(ctx context.Context, st events.Stream, position uint64) error
	}
	// Parks counts the mail that this node has parked.
	Parks func() uint64

	ends sync.Map // a parkedEnd for each handle
}

// parkedEnd is a position in DEAD after which a seat has no record, or 0 if it has none. Only the holder parks mail, so that
// holds until the epoch changes or this node parks more.
type parkedEnd struct{ epoch, parks, position uint64 }

// ParkedOwner is that of Records, for one who holds the seat at epoch. If the view lacks records of the seat, they are read
// from DEAD. Only mail whose id is among them waits for the view, which alone knows whether they were replayed or dropped.
func (x *Holder) ParkedOwner(ctx context.Context, handle string, epoch uint64, id string, before uint64) (mailid.Owner, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
	defer cancel()

	end, err := x.end(ctx, handle, epoch)
	if err != nil {
		return mailid.Owner{}, false, err
	}

	read := x.Views.Copy(events.StreamDead).Position // before the view is asked, so that no record falls between
	switch owner, parked, err := x.Records.ParkedOwner(ctx, handle, id, before); {
	case errors.Is(err, projections.ErrNotServed):
		read = 0
	case err != nil || parked || read >= end:
		return owner, parked, err
	}

	unread, err := x.lastWith(ctx, handle, id, before, read)
	if err != nil || unread == 0 {
		return mailid.Owner{}, false, err
	}
	if err := x.Views.AwaitPosition(ctx, events.StreamDead, unread); err != nil {
		return mailid.Owner{}, false, fmt.Errorf("this node's view does not show the parked mail with that id yet: %w", err)
	}

	return x.Records.ParkedOwner(ctx, handle, id, before)
}

// end returns a position in DEAD after which a seat has no record. Most mail costs no question to the leader
// (docs/design/turns.md).
func (x *Holder) end(ctx context.Context, handle string, epoch uint64) (uint64, error) {
	parks := x.Parks() // before the leader is asked, so that a record written meanwhile voids the answer
	stored, _ := x.ends.Load(handle)
	if end, ok := stored.(parkedEnd); ok && end.epoch == epoch && end.parks == parks {
		return end.position, nil
	}

	var dead broker.StreamInfo
	_, err := x.Dead.Last(ctx, x.Records.Subjects.Dead(handle, "*"))
	if err == nil { // a deposed leader may have named an older record
		dead, err = x.Dead.End(ctx)
	}
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return 0, fmt.Errorf("ask for the seat's parked mail: %w", err)
	}
	x.ends.Store(handle, parkedEnd{epoch, parks, dead.Last})

	return dead.Last, nil
}

// lastWith returns the position in DEAD, behind read, of the newest mail that lay before a position of MAIL and was
// parked as the owner of id. It is 0 if there is none.
func (x *Holder) lastWith(ctx context.Context, handle, id string, before, read uint64) (position uint64, _ error) {
	for r, err := range x.Dead.After(ctx, x.Records.Subjects.Dead(handle, "*"), read) {
		if err != nil {
			return 0, fmt.Errorf("read the parked mail that this node's view lacks: %w", err)
		}

		p, _ := r.Event.(events.MailParked)
		ownsID := p.EventID == id && !mailid.CameSecond(p.Reason) && !p.Clipped
		if ownsID && p.MailSeq < before {
			position = r.Seq
		}
	}

	return position, nil
}
