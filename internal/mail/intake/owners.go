package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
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

	other, settled, _ := in.settledForOther(ctx, who, RefOf(who, mail))
	if other || (!settled && in.waitsForOther(ctx, mail, before)) {
		return settled, ErrIDInUse
	}

	return settled, nil
}

// endOfInbox stands for a position behind all mail.
const endOfInbox = math.MaxUint64

// settledForOther reports whether mail with the id of ref is completed or parked, and whether that is another's.
func (in *Intake) settledForOther(ctx context.Context, who identity.Principal, ref Ref) (other, settled bool, _ error) {
	c, completed, err := in.completion(ctx, ref.Handle, ref.ID)
	if err != nil {
		return false, false, err
	}
	if completed {
		other, err = in.recordedForOther(ctx, who, *ref.sent, c)
		return other, true, err
	}

	first, parked, err := in.ParkedOwner(ctx, ref.Handle, ref.ID, endOfInbox)
	if err != nil || !parked {
		return false, false, err
	}

	return first.Differs(*ref.sent), true, nil
}

// waitsForOther reports whether another's mail with the same id lies before a position, and still has the id.
func (in *Intake) waitsForOther(ctx context.Context, mail events.Mail, before uint64) bool {
	seq, found := in.IDs.other(ctx, mail, before)
	if !found {
		return false
	}
	if first, kept := in.keptOwner(ctx, mail.Handle, mail.ID); kept {
		return first.Differs(mailid.Of(mail))
	}

	msg, err := in.IDs.next(ctx, mail.Handle, seq)
	if err == nil && msg.Seq == seq {
		return true
	}
	if in.Ledger != nil { // mail leaves the inbox before the view has its completion
		if c, done, _ := in.Ledger.Completed(ctx, mail.Handle, mail.ID); done {
			return mailid.Of(mail).DiffersFrom(c)
		}
	}
	if err == nil || errors.Is(err, events.ErrNotFound) { // it was dropped or erased, or its record has expired
		in.IDs.forget(mail, seq)
	}

	return false
}

// keptOwner returns the owner of the mail with that id, if it is known to wait for a person. It costs too much to ask
// for every mail.
func (in *Intake) keptOwner(ctx context.Context, handle, id string) (o mailid.Owner, kept bool) {
	if in.Jobs != nil {
		o.Sender, o.Conversation, kept, _ = in.Jobs.KeptFrom(ctx, handle, id)
	}

	return o, kept
}

// ParkedOwner returns the owner of the parked mail with that id, if that lay before a position and can still be replayed.
func (in *Intake) ParkedOwner(ctx context.Context, handle, id string, before uint64) (_ mailid.Owner, parked bool, _ error) {
	var all []projections.Parked
	err := in.View(ctx, func(r projections.Reader) (err error) {
		all, err = r.ParkedUnder(handle, id, maxParkedRead)
		return err
	})
	if err != nil {
		return mailid.Owner{}, false, err
	}

	for _, p := range all {
		if p.Reason == mailid.InUse || p.MailSeq >= before {
			continue
		}
		e, ok := in.parkedRecord(ctx, p)
		if !ok {
			return mailid.Owner{}, false, fmt.Errorf("%w: the parked mail at %d cannot be read", events.ErrUnavailable, p.Position)
		}

		first, err := events.DecodeMail(in.Subjects, events.Message{Subject: in.Subjects.Mail(e.Handle, e.Mailbox), Header: e.Header, Data: e.Data})
		if err == nil && !e.Clipped {
			return mailid.Of(first), true, nil
		}
	}

	return mailid.Owner{}, false, nil
}

func (in *Intake) completion(ctx context.Context, handle, id string) (c projections.Completion, found bool, err error) {
	err = in.View(ctx, func(r projections.Reader) (err error) {
		c, found, err = r.Completion(handle, id)
		return err
	})

	return c, found, err
}

// recordedForOther reports whether c is the record of another owner than o, for whom who sends.
func (in *Intake) recordedForOther(ctx context.Context, who identity.Principal, o mailid.Owner, c projections.Completion) (bool, error) {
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
func (in *Intake) mayBeOthers(ctx context.Context, who identity.Principal, ref Ref) bool {
	if ref.sent == nil || in.IDs == nil {
		return false
	}
	if other, settled, err := in.settledForOther(ctx, who, ref); err != nil || settled {
		return err != nil || other
	}
	if first, kept := in.keptOwner(ctx, ref.Handle, ref.ID); kept {
		return first.Differs(*ref.sent)
	}
	if in.IDs.isFirst(ref.Handle, ref.ID, *ref.sent) {
		return false
	}
	in.IDs.read(ctx, ref.Handle, endOfInbox) // the mail may have come by another node

	return !in.IDs.isFirst(ref.Handle, ref.ID, *ref.sent)
}

// checked passes on what a wait has ended with, unless the id is another's. Then even the state of the work is not the
// caller's to know.
func (in *Intake) checked(ctx context.Context, who identity.Principal, ref Ref, c projections.Completion, ended error) (projections.Completion, error) {
	if callerLeft := ended != nil && errors.Is(ctx.Err(), context.Canceled); ref.sent == nil || callerLeft {
		return c, ended
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout) // the wait may have run out
	defer cancel()

	other, err := in.isOthers(ctx, who, ref, c)
	switch {
	case err == nil && other:
		return projections.Completion{}, ErrIDInUse
	case err != nil && ended == nil:
		return projections.Completion{}, err
	}

	return c, ended
}

// checkTimeout bounds the reads of checked.
const checkTimeout = 2 * time.Second

// isOthers reports whether the id of ref is another's. c is what a wait has found, or zero.
func (in *Intake) isOthers(ctx context.Context, who identity.Principal, ref Ref, c projections.Completion) (bool, error) {
	if c.EventID == ref.ID && c.Position > 0 {
		return in.recordedForOther(ctx, who, *ref.sent, c)
	}
	if other, settled, err := in.settledForOther(ctx, who, ref); err != nil || settled {
		return other, err
	}
	if first, kept := in.keptOwner(ctx, ref.Handle, ref.ID); kept {
		return first.Differs(*ref.sent), nil
	}
	mail := events.Mail{Handle: ref.Handle, ID: ref.ID, Sender: ref.sent.Sender, Conversation: ref.sent.Conversation}

	return in.IDs != nil && in.waitsForOther(ctx, mail, endOfInbox), nil
}
