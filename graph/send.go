package graph

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/99designs/gqlgen/graphql"
	"github.com/google/uuid"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/gqlerror"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/tracing"
)

// Why a message is refused, in extensions.refusal.
const (
	refusedUnknownSeat = "unknown_seat"
	refusedHumanSeat   = "human_seat"
)

// SendMessage stores the mail and, when asked to, waits for the work. Once
// the mail is stored the answer is a result, even if the wait fails: an error
// without a result would make the caller send again.
func (m mutationResolver) SendMessage(ctx context.Context, handle, mailType string, data model.JSON, id, conversation *string, sender *model.MessageSender, wait *time.Duration) (*model.SendResult, error) {
	mail := events.Mail{
		Handle: handle, Mailbox: events.Inbox, Type: mailType, Time: time.Now(),
		Source: string(m.deps.Self), Data: json.RawMessage(data),
		Baggage: events.Baggage{TraceParent: tracing.TraceParent(ctx)},
	}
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
	if err := judgeMail(mail, conversation != nil, wait); err != nil {
		return nil, err
	}
	out := &model.SendResult{ID: mail.ID}
	seq, err := m.submit(ctx, mail, wait != nil, func() { out.Completion = m.await(ctx, handle, mail.ID, *wait) })
	if err != nil {
		return nil, err
	}
	out.MailSequence = model.Position(seq)
	return out, nil
}

// submit stores valid mail. If the caller waits, it then calls wait with a place among the waiters.
func (m mutationResolver) submit(ctx context.Context, mail events.Mail, waits bool, wait func()) (uint64, error) {
	if err := m.addressed(ctx, mail.Handle); err != nil {
		return 0, err
	}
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
	seq, err := m.send(ctx, mail)
	if err == nil && waits {
		wait()
	}
	return seq, err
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
	if err := line("id", m.ID, events.MaxMailID); err != nil {
		return err
	}
	if err := line("type", m.Type, maxText); err != nil {
		return err
	}
	if conversation {
		if err := line("conversation", m.Conversation, maxText); err != nil {
			return err
		}
	}
	if len(m.Data) > events.MaxMailData {
		return model.Badf("data", "%d bytes, but mail may have %d at most; send it in parts, or send a link", len(m.Data), events.MaxMailData)
	}
	if err := events.ValidData(m.Data); err != nil {
		return model.Badf("data", "this is %v", err)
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

// line judges text that travels in a header, where brokers trim spaces and
// break lines: a changed id would be another event's.
func line(argument, s string, limit int) error {
	switch {
	case s == "" || len(s) > limit:
		return model.Badf(argument, "%d bytes are not between 1 and %d", len(s), limit)
	case !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl):
		return model.Badf(argument, "use UTF-8 without control characters")
	case strings.TrimSpace(s) != s:
		return model.Badf(argument, "remove the spaces at its ends")
	}
	return nil
}

// addressed refuses handles that are not an agent's seat. A newer revision than this node's may have
// the seat, so it refuses none before it has asked for that.
func (r *resolver) addressed(ctx context.Context, handle string) error {
	c, found := r.deps.Company.Company()
	role, known := c.Role(handle)
	if known && role.Kind == company.Agent {
		return nil
	}
	there, err := r.deps.Company.HasSeat(ctx, handle)
	switch {
	case err != nil || there:
		return err
	case !found:
		return refused(refusedUnknownSeat, "there is no company yet, so there are no seats; apply one first", nil)
	case !known:
		nearest := c.Nearest(clip(handle), nearestHandles)
		instead := "`tenure seat ls` lists its seats"
		if len(nearest) > 0 {
			instead = "did you mean " + strings.Join(nearest, ", ") + "?"
		}
		return refused(refusedUnknownSeat, fmt.Sprintf("the company has no seat %q; %s", clip(handle), instead), nearest)
	}
	return refused(refusedHumanSeat, "a human has this role, which has no mailbox and no memory; choose an agent's seat", nil)
}

// clip keeps the search for near handles short.
func clip(handle string) string { return handle[:min(len(handle), maxText)] }

func refused(why, message string, nearest []string) *model.Error {
	e := &model.Error{Code: model.Refused, Message: message, More: map[string]any{"refusal": why}}
	if len(nearest) > 0 {
		e.More["nearest"] = nearest
	}
	return e
}

func (m mutationResolver) send(ctx context.Context, mail events.Mail) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	mail.Actor = actorOf(ctx)
	seq, err := m.deps.Mail.Send(ctx, mail)
	nothingSent := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrBusy)
	if errors.Is(err, events.ErrUnknown) || err != nil && ctx.Err() != nil && !nothingSent {
		return 0, &model.Error{
			Code:    model.Unavailable,
			Message: "the mail may have been stored; send it again with the id " + mail.ID + ", and the seat works on it only once",
			More:    map[string]any{"id": mail.ID, "outcome": "unknown"},
		}
	}
	return seq, err
}

// await is nil when the wait ran out. Anything else that ends it is told beside
// the result.
func (m mutationResolver) await(ctx context.Context, handle, eventID string, wait time.Duration) *model.Completion {
	waiting, done := context.WithTimeoutCause(ctx, wait, errWaitedOut)
	defer done()
	waiting, cancel := untilStopping(waiting)
	defer cancel()
	c, err := m.deps.Completions.Await(waiting, handle, eventID)
	switch {
	case !stillAdmitted(ctx):
		err = errWithdrawn
	case err == nil:
		return completionOf(c)
	case errors.Is(err, errWaitedOut), errors.Is(context.Cause(waiting), errWaitedOut):
		return nil
	}
	shown := m.code.code(ctx, err, "await completion")
	if errors.Is(context.Cause(waiting), errStopping) {
		shown = model.Unavailablef("the mail is stored, but this node is stopping; ask another node for completion(handle, eventId)")
	}
	graphql.AddError(ctx, &gqlerror.Error{
		Err: shown, Message: shown.Message, Path: append(graphql.GetPath(ctx), ast.PathName("completion")),
	})
	return nil
}

var errWaitedOut = errors.New("the wait ran out")
