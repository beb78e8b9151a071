package graph

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/99designs/gqlgen/graphql"
	"github.com/google/uuid"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/gqlerror"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// Why a message is refused, in extensions.refusal.
const (
	refusedUnknownSeat = "unknown_seat"
	refusedHumanSeat   = "human_seat"
	refusedBlocked     = "sender_blocked"
	refusedIDInUse     = "id_in_use"
)

// SendMessage stores the mail and, when asked to, waits for the work. Once
// the mail is stored the answer is a result, even if the wait fails: an error
// without a result would make the caller send again.
func (m mutationResolver) SendMessage(ctx context.Context, handle, mailType string, data model.JSON, id, conversation *string, sender *model.MessageSender, wait *time.Duration, replyTo *string) (*model.SendResult, error) {
	mail := events.Mail{Handle: handle, Type: mailType, Data: json.RawMessage(data), Baggage: events.Baggage{TraceParent: tracing.TraceParent(ctx)}}
	if conversation != nil {
		mail.Conversation = *conversation
	}
	if id != nil {
		mail.ID = *id
	} else {
		mail.ID = uuid.NewString()
	}
	if err := speakFor(&mail, sender); err != nil {
		return nil, err
	}
	if replyTo != nil {
		if err := m.replyTo(ctx, &mail, "replyTo", *replyTo); err != nil {
			return nil, err
		}
	}
	if err := judgeMail(mail, conversation != nil, wait); err != nil {
		return nil, err
	}
	mail = intake.Own(principalOf(ctx), mail)
	out := &model.SendResult{ID: mail.ID}

	ref := intake.RefOf(principalOf(ctx), mail)
	ref.Stored = true
	seq, err := m.submit(ctx, mail, wait != nil, func(uint64) { out.Completion, out.Waiting = m.await(ctx, ref, *wait) })
	if err != nil {
		return nil, err
	}
	out.MailSequence = model.Position(seq)
	return out, nil
}

// submit stores valid mail. If the caller waits, it then calls wait with a place among the waiters.
func (m mutationResolver) submit(ctx context.Context, mail events.Mail, waits bool, wait func(seq uint64)) (uint64, error) {
	if waits {
		// Before the mail goes out, so that no caller is told "no room" for mail
		// that was sent. The agent's reply may be large.
		if err := m.unread.room(callerOf(ctx).name, small); err != nil {
			return 0, err
		}
		leave, err := m.waiters.enter(ctx)
		if err != nil {
			return 0, err
		}
		defer leave()
	}
	seq, err := m.intake.Submit(ctx, principalOf(ctx), mail)
	if err == nil && waits {
		wait(seq)
	}
	return seq, err
}

// replyTo gives the mail a reply address, if the caller may choose that one.
func (r *resolver) replyTo(ctx context.Context, m *events.Mail, argument, address string) error {
	if err := r.intake.CheckReplyTo(principalOf(ctx), argument, address); err != nil {
		return intakeError(err)
	}
	m.Baggage.ReplyTo = address
	return nil
}

// speakFor puts into the mail whose words it has.
func speakFor(m *events.Mail, s *model.MessageSender) error {
	switch {
	case s == nil:
		return nil
	case s.Handle != nil && s.Platform == nil && s.ID == nil:
		m.Sender = *s.Handle
		if err := token("sender.handle", m.Sender); err != nil {
			return err
		}
	case s.Handle == nil && s.Platform != nil && s.ID != nil && !strings.Contains(*s.Platform, ":"):
		m.Sender = *s.Platform + ":" + *s.ID
		if !events.DistinctSender(m.Sender) {
			return model.Badf("sender", "write both platform and id, in UTF-8 without U+FFFD; otherwise several customers would share one memory")
		}
	default:
		return model.Badf("sender", "write either handle, or platform and id; a platform has no colon")
	}
	if s.Name != nil {
		m.SenderName = *s.Name
		if err := line("sender.name", m.SenderName, maxText); err != nil {
			return err
		}
	}
	return line("sender", m.Sender, maxText)
}

// judgeMail judges the arguments by themselves.
func judgeMail(m events.Mail, conversation bool, wait *time.Duration) error {
	if conversation {
		if err := line("conversation", m.Conversation, maxText); err != nil {
			return err
		}
	}
	if err := intake.Validate(m); err != nil {
		return intakeError(err)
	}
	switch {
	case wait == nil:
	case *wait <= 0 || *wait > maxWait:
		return model.Badf("wait", "%s is not above zero and at most %s; to send without waiting leave it out", *wait, maxWait)
	case !events.Ledgered(m.Type):
		return model.Badf("wait", "mail of type %q runs no turn, so there is no completion to wait for (K4); leave it out", m.Type)
	}
	return nil
}

// line judges text that travels in a header.
func line(argument, s string, limit int) error { return intakeError(intake.Line(argument, s, limit)) }

// addressed refuses handles that are not an agent's seat.
func (r *resolver) addressed(ctx context.Context, handle string) error {
	return intakeError(r.intake.Addressed(ctx, principalOf(ctx), handle))
}

// clip shortens a name that an error quotes.
func clip(handle string) string { return shorten.Bytes(handle, maxText, "") }

func refused(why, message string, nearest []string) *model.Error {
	e := &model.Error{Code: model.Refused, Message: message, More: map[string]any{"refusal": why}}
	if len(nearest) > 0 {
		e.More["nearest"] = nearest
	}
	return e
}

// await returns the completion, or what the mail waits for when the wait ran out. Anything else that ends it is told
// beside the result.
func (m mutationResolver) await(ctx context.Context, ref intake.Ref, wait time.Duration) (*model.Completion, *outcome.Wait) {
	waiting, done := context.WithTimeoutCause(ctx, wait, errWaitedOut)
	defer done()
	waiting, cancel := untilStopping(waiting)
	defer cancel()
	c, err := m.intake.Await(waiting, principalOf(ctx), ref)
	switch {
	case !stillAdmitted(ctx):
		err = errWithdrawn
	case err == nil:
		return completionOf(c), nil
	case errors.Is(err, intake.ErrIDInUse):
	case errors.Is(err, errWaitedOut), errors.Is(context.Cause(waiting), errWaitedOut):
		return nil, m.waitOf(ctx, ref)
	}
	shown := m.code.code(ctx, err, "await completion")
	if errors.Is(context.Cause(waiting), errStopping) {
		shown = model.Unavailablef("the mail is stored, but this node is stopping; ask another node for completion(handle, eventId)")
	}
	graphql.AddError(ctx, &gqlerror.Error{
		Err: shown, Message: shown.Message, Path: append(graphql.GetPath(ctx), ast.PathName("completion")),
	})

	return nil, nil
}

var errWaitedOut = errors.New("the wait ran out")
