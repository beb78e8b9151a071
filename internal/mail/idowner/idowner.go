// Package idowner reads the evidence from which [mailid.Whose] decides whose a mail's id is. The API and a seat's holder
// both read it here. They differ in the places that they can afford to read, and in what they do while it is unknown: the
// API accepts the mail but shows no result or preview, and the holder does not run it.
package idowner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// maxParked bounds the parked mails with one id that are looked at.
const maxParked = 256

// ErrOwnerUnread means that an id has a completion, but its owner could not be read.
var ErrOwnerUnread = fmt.Errorf("%w: the record of the turn cannot be read, so it is not known whose it is", events.ErrUnavailable)

// WhyErased is all that a completion says if an erasure has ended the mail before its turn did. No mask need cover it.
const WhyErased = "its customer was erased"

// Erased reports whether c is of an erased customer's mail.
func Erased(c projections.Completion) bool { return c.Erased || c.Why == WhyErased }

// A Place looks for mail with one id, on behalf of one owner.
type Place func(context.Context) (mailid.Verdict, error)

// Places are where a caller looks. One that is nil stays unknown.
type Places struct{ Completed, Kept, Parked, Waiting Place }

// Read looks in the order of rank. It stops at the first claim, which no lower place can overrule, and at the first error.
// A place that has failed stays unknown, whatever it has returned.
func (p Places) Read(ctx context.Context) (e mailid.Evidence, _ error) {
	found := [...]*mailid.Verdict{&e.Completed, &e.Kept, &e.Parked, &e.Waiting}
	for i, look := range [...]Place{p.Completed, p.Kept, p.Parked, p.Waiting} {
		if look == nil {
			continue
		}

		v, err := look(ctx)
		if err != nil {
			return e, err
		}
		*found[i] = v
		if v.Claimed() {
			break
		}
	}

	return e, nil
}

// Records reads completed and parked mail from a node's view, and from the event log what the view does not keep.
type Records struct {
	Subjects events.Subjects
	Events   interface {
		GetEach(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error)
	}
	View func(ctx context.Context, fn func(projections.Reader) error) error
	Digests
}

// Against returns what a completion of the view says to the owner o, for whom actor sends.
func (r Records) Against(ctx context.Context, o mailid.Owner, actor string, c projections.Completion) (mailid.Verdict, error) {
	d := cmp.Or(c.Detail, &events.TurnDetail{})
	plainlyOwn := !Erased(c) && d.Conversation == o.Conversation && strings.Join(d.From, "\n") == cmp.Or(o.Sender, actor)
	if plainlyOwn && (!o.Exact || r.sameData(ctx, o, c)) {
		return mailid.Own, nil
	}

	e, err := r.Completed(ctx, c) // the view does not keep the sender of each mail
	switch {
	case errors.Is(err, events.ErrNotFound) && plainlyOwn && c.DataDigest == "":
		return mailid.Unproven, nil
	case err != nil:
		return mailid.Unknown, ErrOwnerUnread
	case c.Erased:
		e = erasure.Bare(e)
	}

	return r.AgainstRecord(ctx, o, e)
}

// sameData reports whether the view proves that c is of mail with the data of o.
func (r Records) sameData(ctx context.Context, o mailid.Owner, c projections.Completion) bool {
	if c.DataDigest == "" {
		return false
	}
	key, err := r.key(ctx)

	return err == nil && key.Digests(c.Handle, c.EventID, o).Data == c.DataDigest
}

// ParkedOwner returns the owner of the parked mail with that id, if that lay before a position and can still be replayed.
func (r Records) ParkedOwner(ctx context.Context, handle, id string, before uint64) (_ mailid.Owner, parked bool, _ error) {
	var all []projections.Parked
	err := r.View(ctx, func(view projections.Reader) (err error) {
		all, err = view.ParkedUnder(handle, id, maxParked)
		return err
	})
	if err != nil {
		return mailid.Owner{}, false, err
	}

	for _, p := range all {
		if mailid.CameSecond(p.Reason) || p.MailSeq >= before {
			continue
		}
		e, ok := r.Parked(ctx, p)
		if !ok {
			return mailid.Owner{}, false, fmt.Errorf("%w: the parked mail at %d cannot be read", events.ErrUnavailable, p.Position)
		}

		first, err := events.DecodeMail(r.Subjects, events.Message{Subject: r.Subjects.Mail(e.Handle, e.Mailbox), Header: e.Header, Data: e.Data})
		if err == nil && !e.Clipped {
			return mailid.Of(first), true, nil
		}
	}

	return mailid.Owner{}, false, nil
}

// Completed reads c from WORK. It fails with events.ErrNotFound if the record is gone.
func (r Records) Completed(ctx context.Context, c projections.Completion) (events.TurnCompleted, error) {
	event, err := r.at(ctx, events.StreamWork, c.Position)
	if err != nil {
		return events.TurnCompleted{}, err
	}

	e, _ := event.(events.TurnCompleted)
	if e.Handle != c.Handle || e.EventID != c.EventID {
		return events.TurnCompleted{}, events.ErrNotFound
	}

	return e, nil
}

// Parked reads p from DEAD.
func (r Records) Parked(ctx context.Context, p projections.Parked) (events.MailParked, bool) {
	event, _ := r.at(ctx, events.StreamDead, p.Position)
	e, ok := event.(events.MailParked)

	return e, ok
}

// at returns the event at a position, or nil if there is none.
func (r Records) at(ctx context.Context, st events.Stream, position uint64) (events.Event, error) {
	msgs, err := r.Events.GetEach(ctx, st, []uint64{position})
	if err != nil || len(msgs) != 1 {
		return nil, err
	}
	record, _ := events.Decode(r.Subjects, msgs[0]) // the view has decoded it before

	return record.Event, nil
}
