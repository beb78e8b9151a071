package intake

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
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

// endOfInbox stands for a position behind all mail.
const endOfInbox = math.MaxUint64

func (in *Intake) records() idowner.Records {
	return idowner.Records{Subjects: in.Subjects, Events: in.Events, View: in.View}
}

// An idQuestion asks whose the id of a mail is, for the caller who sends it.
type idQuestion struct {
	in         *Intake
	who        identity.Principal
	handle, id string
	owner      mailid.Owner
}

// ask needs a ref that RefOf has made.
func (in *Intake) ask(who identity.Principal, ref Ref) idQuestion {
	return idQuestion{in, who, ref.Handle, ref.ID, *ref.sent}
}

// refuseOthers returns ErrIDInUse if another is known to have the id. It first reads the inbox up to the position before.
// What cannot be read refuses nothing: the seat's holder then parks the mail. settled says that no mail in the inbox can
// have a better claim.
func (q idQuestion) refuseOthers(ctx context.Context, before uint64) (settled bool, _ error) {
	if q.in.IDs == nil || q.who.Kind == identity.Visitor { // her id names her, and so does her conversation
		return true, nil
	}

	e, err := idowner.Places{Completed: q.completed, Parked: q.parked}.Read(ctx)
	if mailid.Whose(e) == mailid.Contested {
		e.Kept, _ = q.kept(ctx)
	}

	settled = e.Completed.Claimed() || e.Parked.Claimed() || errors.Is(err, idowner.ErrOwnerUnread)
	if mailid.Whose(e).Foreign() || (!settled && q.behindOther(ctx, e, before)) {
		return settled, ErrIDInUse
	}

	return settled, nil
}

// behindOther reports whether another's mail with the id lies before a position, and still has the id. e has no claim yet.
func (q idQuestion) behindOther(ctx context.Context, e mailid.Evidence, before uint64) bool {
	mail := events.Mail{Handle: q.handle, ID: q.id, Sender: q.owner.Sender, Conversation: q.owner.Conversation}
	seq, found := q.in.IDs.other(ctx, mail, before)
	if !found {
		return false
	}

	e.Kept, _ = q.kept(ctx)
	if e.Kept.Claimed() {
		return mailid.Whose(e).Foreign()
	}

	msg, err := q.in.IDs.next(ctx, q.handle, seq)
	if err == nil && msg.Seq == seq {
		e.Waiting = mailid.Taken
	} else if q.in.Ledger != nil { // mail leaves the inbox before the view has its completion
		if c, done, _ := q.in.Ledger.Completed(ctx, q.handle, q.id); done {
			e.Completed = q.owner.AgainstRecord(c)
		}
	}

	answered := err == nil || errors.Is(err, events.ErrNotFound)
	if answered && !e.Waiting.Claimed() && !e.Completed.Claimed() { // it was dropped or erased, or its record has expired
		q.in.IDs.forget(mail, seq)
	}

	return mailid.Whose(e).Foreign()
}

func (q idQuestion) completed(ctx context.Context) (mailid.Verdict, error) {
	c, found, err := q.in.completion(ctx, q.handle, q.id)
	if err != nil || !found {
		return mailid.Free, err
	}

	return q.in.records().Against(ctx, q.owner, q.who.ID, c)
}

// kept costs too much to ask for every mail. It returns no error, so that the lower places are read all the same.
func (q idQuestion) kept(ctx context.Context) (mailid.Verdict, error) {
	if q.in.Jobs == nil {
		return mailid.Free, nil
	}

	sender, conversation, kept, err := q.in.Jobs.KeptFrom(ctx, q.handle, q.id)
	if err != nil {
		return mailid.Unknown, nil //nolint:nilerr // the verdict says so
	}

	return q.owner.Against(mailid.Owner{Sender: sender, Conversation: conversation}, kept), nil
}

func (q idQuestion) parked(ctx context.Context) (mailid.Verdict, error) {
	first, parked, err := q.in.records().ParkedOwner(ctx, q.handle, q.id, endOfInbox)
	return q.owner.Against(first, parked), err
}

// first returns Own if the index proves that no other owner's mail lay before the caller's.
func (q idQuestion) first(ctx context.Context) (mailid.Verdict, error) {
	if !q.in.IDs.isFirst(q.handle, q.id, q.owner) {
		q.in.IDs.read(ctx, q.handle, endOfInbox) // the mail may have come by another node
	}
	if !q.in.IDs.isFirst(q.handle, q.id, q.owner) {
		return mailid.Unknown, nil
	}

	return mailid.Own, nil
}

func (in *Intake) completion(ctx context.Context, handle, id string) (c projections.Completion, found bool, err error) {
	err = in.View(ctx, func(r projections.Reader) (err error) {
		c, found, err = r.Completion(handle, id)
		return err
	})

	return c, found, err
}

// mayBeOthers reports whether a turn under the id of mail that the caller has sent could be that of another's mail.
func (in *Intake) mayBeOthers(ctx context.Context, who identity.Principal, ref Ref) bool {
	if ref.sent == nil || in.IDs == nil {
		return false
	}

	q := in.ask(who, ref)
	e, _ := idowner.Places{Completed: q.completed, Kept: q.kept, Parked: q.parked, Waiting: q.first}.Read(ctx)

	return mailid.Whose(e) != mailid.Own
}

// checked passes on what a wait has ended with, unless the id is another's. Then even the state of the work is not the
// caller's to know.
func (in *Intake) checked(ctx context.Context, who identity.Principal, ref Ref, c projections.Completion, ended error) (projections.Completion, error) {
	if callerLeft := ended != nil && errors.Is(ctx.Err(), context.Canceled); ref.sent == nil || callerLeft {
		return c, ended
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout) // the wait may have run out
	defer cancel()

	other, err := in.ask(who, ref).isOthers(ctx, c)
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

// isOthers reports whether the id is another's. c is what a wait has found, or zero.
func (q idQuestion) isOthers(ctx context.Context, c projections.Completion) (bool, error) {
	places := idowner.Places{Completed: q.completed, Kept: q.kept, Parked: q.parked}
	if c.EventID == q.id && c.Position > 0 {
		places.Completed = func(ctx context.Context) (mailid.Verdict, error) {
			return q.in.records().Against(ctx, q.owner, q.who.ID, c)
		}
	}

	e, err := places.Read(ctx)
	if err != nil {
		return false, err
	}

	claimed := e.Completed.Claimed() || e.Kept.Claimed() || e.Parked.Claimed()
	if claimed || q.in.IDs == nil {
		return mailid.Whose(e).Foreign(), nil
	}

	return q.behindOther(ctx, e, endOfInbox), nil
}
