package mcpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// MaxWait is below the minute after which clients give up a call.
const MaxWait = 50 * time.Second

type (
	waitArgs struct {
		Seat string `json:"seat" jsonschema:"the seat's handle"`
		Wait *int   `json:"wait_seconds,omitempty" jsonschema:"how long to wait for the reply: 1 to 50, which is the default"`
	}
	sendArgs struct {
		waitArgs
		Text         string  `json:"text" jsonschema:"the message, with all that the seat needs: it cannot see your files or your conversation"`
		Conversation *string `json:"conversation,omitempty" jsonschema:"a name of your choice; the seat recalls earlier messages that had the same"`
		ID           string  `json:"id,omitempty" jsonschema:"an id that no other message has had, such as a UUID; if the call is cut off, repeat it with that id, and the work is done only once"`
	}
	resultArgs struct {
		waitArgs
		ID string `json:"id" jsonschema:"the id that send_message returned"`
	}
)

// wait shortens a longer wait instead of refusing it: the result says how to go on.
func (a waitArgs) wait() time.Duration {
	if a.Wait == nil {
		return MaxWait
	}
	return time.Duration(min(max(*a.Wait, 1), int(MaxWait/time.Second))) * time.Second
}

// work is the result of send_message and get_result.
type work struct {
	Seat   string  `json:"seat"`
	ID     string  `json:"id"`
	Status string  `json:"status"`
	Reply  *string `json:"reply,omitempty"`
	Note   string  `json:"note,omitempty"`

	Waiting *outcome.Wait `json:"waiting,omitempty"`
}

// The statuses of work that goes on. Work that has ended has its outcome.State.
const (
	statusRunning = "running"
	statusPerson  = "waiting_for_person"
)

func (w work) failed() bool {
	return w.Status == string(outcome.Failed) || w.Status == string(outcome.Stopped)
}

func (s server) addSending() {
	add(s, "list_seats", "Lists the seats to which you can write.", reads(), s.listSeats)
	addFallible(s, "send_message", "Sends a message to a seat, and waits for its reply. If the status is running or waiting_for_person, "+
		"do not send it again: call get_result with the id.", mcp.ToolAnnotations{}, s.send, work.failed)
}

func (s server) addResults() {
	addFallible(s, "get_result", "Waits for the reply to an earlier message. Replies are kept for 7 days.", reads(), s.result, work.failed)
}

func (s server) listSeats(ctx context.Context, _ struct{}) (any, error) {
	type seat struct {
		Handle string `json:"handle"`
		Title  string `json:"title,omitempty"`
	}
	roles, err := s.node.Seats(ctx)
	seats := []seat{}
	for _, r := range roles {
		seats = append(seats, seat{r.Handle, r.Title})
	}
	return map[string]any{"seats": seats}, err
}

func (s server) send(ctx context.Context, a sendArgs) (work, error) {
	mail := events.Mail{
		Handle: a.Seat, ID: cmp.Or(a.ID, uuid.NewString()), Type: events.TaskAssigned,
		Data: adapter.JSON(map[string]string{"text": a.Text}),
	}
	if strings.TrimSpace(a.Text) == "" {
		return work{}, &intake.InvalidError{Field: "text", Problem: "it is empty"}
	}
	if err := s.address(ctx, &mail, a.Conversation); err != nil {
		return work{}, err
	}
	leave, err := s.node.Enter(ctx, a.Seat)
	if err != nil {
		return work{}, err
	}
	defer leave()
	if err := s.node.Send(ctx, &mail, nil); err != nil {
		return work{}, err
	}

	ref := intake.RefOf(s.node.Caller(ctx), mail)
	ref.Stored = true
	w, err := s.follow(ctx, a.waitArgs, ref)
	if errors.Is(err, intake.ErrIDInUse) {
		return work{}, err
	}
	if err != nil { // an error would make the caller send it again
		w.Status, w.Note = statusRunning, fmt.Sprintf("The seat has the message, but the wait has ended: %v. Call get_result with this id.", s.node.Explain(ctx, err))
	}
	return w, nil
}

// address gives a mail its sender and its conversation. If all that the caller has written of them is empty, the mail
// shares no memory.
func (s server) address(ctx context.Context, mail *events.Mail, conversation *string) (err error) {
	users, _ := ctx.Value(userKey{}).([]string)
	if conversation != nil {
		mail.Conversation = *conversation
	}

	switch user := cmp.Or(users...); {
	case user != "":
		mail.Sender, err = intake.ChatUser(headerUser, user)
	case mail.Conversation == "" && (len(users) > 0 || conversation != nil):
		mail.Baggage.Scope = events.MailScope(s.node.Caller(ctx).Qualify(mail.ID))
	}

	return err
}

func (s server) result(ctx context.Context, a resultArgs) (work, error) {
	if err := intake.Line("id", a.ID, events.MaxMailID); err != nil {
		return work{}, err
	}
	leave, err := s.node.Enter(ctx, a.Seat)
	if err != nil {
		return work{}, err
	}
	defer leave()
	w, err := s.follow(ctx, a.waitArgs, intake.Ref{Handle: a.Seat, ID: a.ID})
	if err == nil && w.Status == statusRunning && (w.Waiting == nil || w.Waiting.For == outcome.ForUnknown) {
		w.Note += " An id that the seat never got from you looks the same."
	}
	return w, err
}

func (s server) follow(ctx context.Context, a waitArgs, ref intake.Ref) (work, error) {
	id := s.node.Caller(ctx).Qualify(ref.ID)
	p, err := adapter.FollowRef(ctx, s.node, ref, a.wait(), nil)
	if err != nil {
		return work{Seat: a.Seat, ID: id}, err
	}

	w := work{Seat: a.Seat, ID: id, Status: string(p.State), Note: p.Text, Waiting: p.Wait}
	const askAgain = " Call get_result with this id for the reply."
	switch p.State {
	case outcome.Done:
		w.Reply, w.Note = &p.Text, ""
	case outcome.Working:
		w.Status, w.Note = statusRunning, p.Text+askAgain
	case outcome.Waiting:
		w.Status, w.Note = statusPerson, p.Text+askAgain
	default:
	}

	return w, nil
}
