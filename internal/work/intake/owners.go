package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/internal/work/mailid"
	"github.com/seat-tenure/tenure/projections"
)

// ErrIDInUse refuses mail whose id belongs to another sender or conversation.
var ErrIDInUse = errors.New("the mail is refused, because " + mailid.InUse)

// RefOf returns the Ref with which who waits for a mail that it has sent. The wait ends with ErrIDInUse if the result
// under that id is another's.
func RefOf(who identity.Principal, mail events.Mail) Ref {
	mail = Own(who, mail)
	return Ref{Handle: mail.Handle, ID: mail.ID, sent: &mailid.Owner{Sender: mail.Sender, Conversation: mail.Conversation}}
}

// refuseOthersID returns ErrIDInUse if the id of a mail, as Own returns it, is known to be another's. It first reads the
// inbox up to the position before. What cannot be read refuses nothing: the seat's holder then parks the mail. settled
// says that no mail in the inbox can have a better claim to the id.
func (in *Intake) refuseOthersID(ctx context.Context, who identity.Principal, mail events.Mail, before uint64) (settled bool, _ error) {
	if in.IDs == nil || who.Kind == identity.Visitor { // her id names her, and so does her conversation
		return true, nil
	}

	var other bool
	c, completed, _ := in.completion(ctx, mail.Handle, mail.ID)
	if completed {
		other, _ = in.completedForOther(ctx, who, mailid.Of(mail), c)
	} else {
		other, _ = in.ParkedForOther(ctx, mail)
		other = other || in.waitsForOther(ctx, mail, before)
	}
	if other {
		return completed, ErrIDInUse
	}

	return completed, nil
}

// endOfInbox makes refuseOthersID read all of an inbox.
const endOfInbox = math.MaxUint64

// waitsForOther reports whether another's mail with the same id lies before a position, and still has the id.
func (in *Intake) waitsForOther(ctx context.Context, mail events.Mail, before uint64) bool {
	seq, found := in.IDs.other(ctx, mail, before)
	if !found {
		return false
	}

	msg, err := in.IDs.next(ctx, mail.Handle, seq)
	if (err == nil && msg.Seq == seq) || in.isKept(ctx, mail.Handle, mail.ID) {
		return true
	}
	if ledger, ok := in.Mail.(Ledger); ok { // mail leaves the inbox before the view has its completion
		if c, done, _ := ledger.Completed(ctx, mail.Handle, mail.ID); done {
			return mailid.Of(mail).DiffersFrom(c)
		}
	}
	if err == nil || errors.Is(err, events.ErrNotFound) { // it was dropped or erased, or its record has expired
		in.IDs.forget(mail, seq)
	}

	return false
}

// ParkedForOther reports whether another's mail with the same id is parked, and can still be replayed.
func (in *Intake) ParkedForOther(ctx context.Context, mail events.Mail) (bool, error) {
	var parked []projections.Parked
	err := in.View(ctx, func(r projections.Reader) (err error) {
		if v, ok := r.(projections.View); ok {
			parked, err = v.ParkedUnder(mail.Handle, mail.ID, maxParkedRead)
		}
		return err
	})
	if err != nil {
		return false, err
	}

	for _, p := range parked {
		if p.Reason == mailid.InUse {
			continue
		}
		e, ok := in.parkedRecord(ctx, p)
		if !ok {
			return false, fmt.Errorf("%w: the parked mail at %d cannot be read", events.ErrUnavailable, p.Position)
		}

		first, err := events.DecodeMail(in.Subjects, events.Message{Subject: in.Subjects.Mail(e.Handle, e.Mailbox), Header: e.Header, Data: e.Data})
		if err == nil && !e.Clipped {
			return mailid.Of(first).Differs(mailid.Of(mail)), nil
		}
	}

	return false, nil
}

func (in *Intake) completion(ctx context.Context, handle, id string) (c projections.Completion, found bool, err error) {
	err = in.View(ctx, func(r projections.Reader) (err error) {
		c, found, err = r.Completion(handle, id)
		return err
	})

	return c, found, err
}

// completedForOther reports whether c is the record of another owner than o, for whom who sends.
func (in *Intake) completedForOther(ctx context.Context, who identity.Principal, o mailid.Owner, c projections.Completion) (bool, error) {
	d := cmp.Or(c.Detail, &events.TurnDetail{})
	plainlyOwn := d.Conversation == o.Conversation && strings.Join(d.From, "\n") == cmp.Or(o.Sender, who.ID)
	if c.Erased || plainlyOwn {
		return false, nil
	}

	e, ok := in.record(ctx, c) // the view does not keep the sender of each mail
	if !ok {
		return false, fmt.Errorf("%w: the record of the turn cannot be read, so it is not known whose it is", events.ErrUnavailable)
	}

	return o.DiffersFrom(e), nil
}

// mayBeOthers reports whether a turn under the id of mail that the caller has sent could be that of another's mail.
func (in *Intake) mayBeOthers(ctx context.Context, ref Ref) bool {
	if ref.sent == nil || in.IDs == nil {
		return false
	}

	return in.IDs.unsure(ref.Handle, ref.ID, *ref.sent) || in.isKept(ctx, ref.Handle, ref.ID)
}

// checked passes on what a wait has ended with, unless that is about another's mail.
func (in *Intake) checked(ctx context.Context, who identity.Principal, ref Ref, c projections.Completion, ended error) (projections.Completion, error) {
	if ref.sent == nil || (ended != nil && !errors.Is(ended, ErrPersonDecides)) {
		return c, ended
	}

	var other bool
	var err error
	first := c
	found := c.EventID == ref.ID && c.Position > 0
	if !found { // c ends the work that the mail began, or stands for parked mail
		first, found, err = in.completion(ctx, ref.Handle, ref.ID)
	}
	if found {
		other, err = in.completedForOther(ctx, who, *ref.sent, first)
	}
	if other {
		err = ErrIDInUse
	}
	if err != nil {
		return projections.Completion{}, err
	}

	return c, ended
}
