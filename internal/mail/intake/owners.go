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
	"github.com/seat-tenure/tenure/internal/mail/links"
	"github.com/seat-tenure/tenure/projections"
)

// ErrIDInUse refuses mail whose id belongs to other mail. Errors that match it say in what way.
var ErrIDInUse error = idError(mailid.InUse)

// idError is ErrIDInUse with a reason.
type idError string

func (e idError) Error() string { return "the mail is refused, because " + string(e) }

func (idError) Is(target error) bool { return target == ErrIDInUse }

// refusal returns the error for evidence that rules a mail out, or nil.
func refusal(e mailid.Evidence) error {
	if why := e.Refusal(); why != "" {
		return idError(why)
	}

	return nil
}

// RefOf returns the Ref with which who waits for a mail that it has sent. The wait ends with ErrIDInUse if the result
// under that id is of other mail. If mail has no data, only its sender and conversation count.
func RefOf(who identity.Principal, mail events.Mail) Ref {
	mail = Own(who, mail)
	sent := ownerOf(mail)
	if mail.Data != nil {
		stored, _ := links.Strip(mail.Data)
		sent.Content = mailid.ContentOf(stored, mail.Attachments)
		sent.Exact = true
	}

	return Ref{Handle: mail.Handle, ID: mail.ID, sent: &sent, later: mail.Data == nil}
}

// WithContent returns a Ref of RefOf for a caller who has sent the mail in an earlier request, and still knows its
// mailid.ContentOf. "" changes nothing.
func (r Ref) WithContent(content string) Ref {
	sent := *r.sent
	sent.Content, sent.Exact = content, content != ""
	r.sent = &sent

	return r
}

// ownerOf returns the sender and the conversation of a mail as they are stored, which is without links.
func ownerOf(mail events.Mail) mailid.Owner {
	return mailid.Owner{Sender: mail.Sender, Conversation: links.Without(mail.Conversation)}
}

// endOfInbox stands for a position behind all mail.
const endOfInbox = math.MaxUint64

func (in *Intake) records() idowner.Records {
	return idowner.Records{Subjects: in.Subjects, Events: in.Events, View: in.View, Digests: in.Digests}
}

// An idQuestion asks whose the id of a mail is, for the caller who sends it.
type idQuestion struct {
	in         *Intake
	who        identity.Principal
	handle, id string
	owner      mailid.Owner
	later      bool // see Ref
	sending    bool // the mail is yet to be stored, so no completion is its own
}

// ask needs a ref that RefOf has made.
func (in *Intake) ask(who identity.Principal, ref Ref) idQuestion {
	return idQuestion{in: in, who: who, handle: ref.Handle, id: ref.ID, owner: *ref.sent, later: ref.later}
}

// refuseOthers returns ErrIDInUse if other mail is known to have the id, or if a completion has it and cannot show that
// the mail is a repeat. It first reads the inbox up to the position before. What cannot be read refuses nothing: the seat's
// holder then parks the mail. settled says that no mail in the inbox can have a better claim.
func (q idQuestion) refuseOthers(ctx context.Context, before uint64) (settled bool, _ error) {
	if q.in.IDs == nil && q.who.Kind != identity.Visitor { // her id names her, so only her own mail can have it
		return true, nil
	}

	q.sending = true
	e, err := idowner.Places{Completed: q.completed, Parked: q.parked}.Read(ctx)
	if mailid.Whose(e) == mailid.Contested {
		e.Kept, _ = q.kept(ctx)
	}

	switch {
	case e.Completed == mailid.Unproven:
		return true, idError(mailid.NoProof)
	case e.Completed.Claimed() || e.Parked.Claimed() || errors.Is(err, idowner.ErrOwnerUnread):
		return true, refusal(e)
	}

	return false, q.behindOther(ctx, e, before)
}

// behindOther returns ErrIDInUse if other mail with the id lies before a position, and still has the id. e has no claim yet.
func (q idQuestion) behindOther(ctx context.Context, e mailid.Evidence, before uint64) error {
	if q.in.IDs == nil {
		return nil
	}
	seq, first := q.in.IDs.other(ctx, q.handle, q.id, q.owner, before)
	if !first.Foreign() {
		return nil
	}

	e.Kept, _ = q.kept(ctx)
	if e.Kept.Claimed() {
		return refusal(e)
	}

	msg, err := q.in.IDs.next(ctx, q.handle, seq)
	if err == nil && msg.Seq == seq {
		e.Waiting = first
	} else if q.in.Ledger != nil { // mail leaves the inbox before the view has its completion
		if c, done, _ := q.in.Ledger.Completed(ctx, q.handle, q.id); done {
			e.Completed, _ = q.in.Digests.AgainstRecord(ctx, q.owner, c) // after an error it is Unknown
		}
	}

	answered := err == nil || errors.Is(err, events.ErrNotFound)
	if answered && !e.Waiting.Claimed() && !e.Completed.Claimed() { // it was dropped or erased, or its record has expired
		q.in.IDs.forget(q.handle, q.id, seq)
	}

	return refusal(e)
}

func (q idQuestion) completed(ctx context.Context) (mailid.Verdict, error) {
	c, found, err := q.in.completion(ctx, q.handle, q.id)
	if err != nil || !found {
		return mailid.Free, err
	}

	return q.against(ctx, c)
}

// against returns the verdict of a completion. Whose an erased one is counts only for a caller who waits for mail that it
// has just sent, or anybody could find out who was erased.
func (q idQuestion) against(ctx context.Context, c projections.Completion) (mailid.Verdict, error) {
	switch erased := idowner.Erased(c); {
	case erased && q.sending:
		return mailid.Unproven, nil
	case erased && q.later:
		return mailid.Own, nil
	}

	return q.in.records().Against(ctx, q.owner, q.who.ID, c)
}

// kept costs too much to ask for every mail. It returns no error, so that the lower places are read all the same.
func (q idQuestion) kept(ctx context.Context) (mailid.Verdict, error) {
	if q.in.Jobs == nil {
		return mailid.Free, nil
	}

	first, kept, err := q.in.Jobs.KeptFrom(ctx, q.handle, q.id)
	if err != nil {
		return mailid.Unknown, nil //nolint:nilerr // the verdict says so
	}

	return q.owner.Against(first, kept), nil
}

func (q idQuestion) parked(ctx context.Context) (mailid.Verdict, error) {
	first, parked, err := q.in.records().ParkedOwner(ctx, q.handle, q.id, endOfInbox)
	return q.owner.Against(first, parked), err
}

// first returns Own if the index proves that no other mail with the id lay before the caller's.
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
	v := mailid.Whose(e)

	return v != mailid.Own && v != mailid.Unproven
}

// checked passes on what a wait has ended with, unless the id is another's. Then even the state of the work is not the
// caller's to know.
func (in *Intake) checked(ctx context.Context, who identity.Principal, ref Ref, c projections.Completion, ended error) (projections.Completion, error) {
	if callerLeft := ended != nil && errors.Is(ctx.Err(), context.Canceled); ref.sent == nil || callerLeft {
		return c, ended
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout) // the wait may have run out
	defer cancel()

	err := in.ask(who, ref).refuseResult(ctx, c)
	if errors.Is(err, ErrIDInUse) || (err != nil && ended == nil) {
		return projections.Completion{}, err
	}

	return c, ended
}

// checkTimeout bounds the reads of checked.
const checkTimeout = 2 * time.Second

// refuseResult returns ErrIDInUse if the id is that of other mail. c is what a wait has found, or zero.
func (q idQuestion) refuseResult(ctx context.Context, c projections.Completion) error {
	places := idowner.Places{Completed: q.completed, Kept: q.kept, Parked: q.parked}
	if c.EventID == q.id && c.Position > 0 {
		places.Completed = func(ctx context.Context) (mailid.Verdict, error) { return q.against(ctx, c) }
	}

	e, err := places.Read(ctx)
	if err != nil {
		return err
	}
	if e.Completed.Claimed() || e.Kept.Claimed() || e.Parked.Claimed() {
		return refusal(e)
	}

	return q.behindOther(ctx, e, endOfInbox)
}
