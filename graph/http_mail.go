package graph

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/units"
	"github.com/seat-tenure/tenure/projections"
)

// mailResponse is what both routes answer, in the form of `tenure send -o json`.
type mailResponse struct {
	ID           string           `json:"id"`
	MailSequence uint64           `json:"mailSequence,string,omitempty"`
	Completion   *plainCompletion `json:"completion"`
}

type plainCompletion struct {
	Handle     string             `json:"handle"`
	WorkKey    *string            `json:"workKey"`
	EventIDs   []string           `json:"eventIds"`
	Epoch      uint64             `json:"epoch,string"`
	Node       *string            `json:"node"`
	At         time.Time          `json:"at"`
	Outcome    events.TurnOutcome `json:"outcome"`
	Skipped    bool               `json:"skipped"`
	Attempts   int                `json:"attempts"`
	Reply      json.RawMessage    `json:"reply"`
	ReplyBytes int                `json:"replyBytes"`
	Why        *string            `json:"why"`
}

func plainCompletionOf(c projections.Completion) *plainCompletion {
	return &plainCompletion{
		Handle: c.Handle, WorkKey: text(c.WorkKey), EventIDs: c.EventIDs, Epoch: c.Epoch, Node: text(c.Owner.NodeID()), At: c.At,
		Outcome: c.Outcome, Skipped: c.Skipped, Attempts: c.Attempts, Reply: c.Reply, ReplyBytes: c.ReplyBytes, Why: text(c.Why),
	}
}

// mailQuery is the query string of either route.
type mailQuery struct {
	url.Values
	wait   *time.Duration
	follow bool
}

func parseMailQuery(r *http.Request, known ...string) (q mailQuery, err error) {
	if q.Values, err = url.ParseQuery(r.URL.RawQuery); err != nil {
		return q, model.Badf("query", "it is malformed; percent-encode its values")
	}
	for name, values := range q.Values {
		switch {
		case !slices.Contains(known, name):
			return q, model.Badf(clip(name), "no such parameter; there are %s", strings.Join(known, ", "))
		case len(values) > 1:
			return q, model.Badf(name, "it is given %d times; keep one", len(values))
		}
	}
	if q.Has("wait") {
		wait, err := units.Duration(q.Get("wait"))
		if err != nil {
			return q, model.Badf("wait", "%v", err)
		}
		if q.wait = &wait; wait <= 0 || wait > maxWait {
			return q, model.Badf("wait", "%s is not above zero and at most %s; leave it out not to wait", wait, maxWait)
		}
	}
	if q.Has("follow") {
		if q.follow, err = strconv.ParseBool(q.Get("follow")); err != nil {
			return q, model.Badf("follow", "write true or false")
		}
	}
	return q, nil
}

// postMail is sendMessage without GraphQL.
func (a *api) postMail(w http.ResponseWriter, r *http.Request) {
	ctx, who := r.Context(), callerOf(r.Context())
	forbidden := who.lacks("sending mail", needs["sendMessage"])
	if a.deps.ReadOnly != "" {
		forbidden = &model.Error{Code: model.Forbidden, Message: a.deps.ReadOnly}
	}
	if forbidden != nil {
		a.refuse(w, http.StatusForbidden, forbidden)
		return
	}
	body := &held{Reader: http.MaxBytesReader(w, r.Body, events.MaxMailData), all: a.asked, by: who.name}
	defer body.free()
	mail, q, err := a.readMail(r, body)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		a.refuse(w, http.StatusRequestEntityTooLarge, model.Badf("data", "mail may have %d bytes at most; send it in parts, or send a link", events.MaxMailData))
		return
	}
	out, status := mailResponse{ID: mail.ID}, http.StatusAccepted
	if err == nil {
		out.MailSequence, err = mutationResolver{a.resolver}.submit(ctx, mail, q.wait != nil, func() {
			// The mail is stored, so a wait that fails is a 202: an error would make the caller send it again.
			if c, found, _ := a.awaitCompletion(ctx, mail.Handle, mail.ID, q); found {
				out.Completion, status = plainCompletionOf(c), http.StatusOK
			}
		})
	}
	if err != nil {
		a.fail(w, r, err)
		return
	}
	answer := encoded(out)
	a.unread.count(who.name, len(answer))
	defer a.unread.count(who.name, -len(answer))
	a.send(w, status, mediaJSON, answer)
}

func (a *api) readMail(r *http.Request, body io.Reader) (mail events.Mail, q mailQuery, err error) {
	if q, err = parseMailQuery(r, "wait", "follow", "conversation", "type"); err != nil {
		return mail, q, err
	}
	data, err := io.ReadAll(body)
	if err != nil {
		return mail, q, errors.Join(err, badBody("the body did not arrive whole")) // a full quota's own error comes first
	}
	mail = events.Mail{
		Handle: r.PathValue("handle"), Mailbox: events.Inbox, Type: events.TaskAssigned, Time: time.Now(), Source: string(a.deps.Self),
		Conversation: q.Get("conversation"), Data: bytes.TrimPrefix(data, []byte("\ufeff")),
		Baggage: events.Baggage{TraceParent: r.Header.Get(events.HeaderTraceParent)},
	}
	if q.Has("type") {
		mail.Type = q.Get("type")
	}
	if keys := r.Header.Values("Idempotency-Key"); len(keys) > 0 {
		mail.ID = keys[0]
	} else {
		mail.ID = uuid.NewString()
	}
	return mail, q, judgeMail(mail, q.Has("conversation"), q.wait)
}

func (a *api) getCompletion(w http.ResponseWriter, r *http.Request) {
	switch c, found, err := a.findCompletion(r); {
	case err != nil:
		a.fail(w, r, err)
	case !found:
		a.refuse(w, http.StatusNotFound, &model.Error{Code: model.NotFound, Message: "the seat has not completed this mail in the last 7 days; ask again with ?wait=30s"})
	default:
		a.sendLarge(w, r, http.StatusOK, mediaJSON, encoded(mailResponse{ID: r.PathValue("id"), Completion: plainCompletionOf(c)}))
	}
}

func (a *api) findCompletion(r *http.Request) (c projections.Completion, found bool, _ error) {
	ctx, handle, id := r.Context(), r.PathValue("handle"), r.PathValue("id")
	q, err := parseMailQuery(r, "wait", "follow")
	if err = errors.Join(err, token("handle", handle), line("id", id, events.MaxMailID)); err != nil {
		return c, false, err
	}
	c, found, err = a.deps.readWork(ctx, a.deps.Views.View, handle, id, q.follow)
	if found { // also of a seat that has since been removed
		return c, true, nil
	}
	if err := a.resolver.addressed(ctx, handle); err != nil {
		return c, false, err
	}
	if q.wait == nil {
		return c, false, err
	}
	leave, err := a.resolver.waiters.enter(ctx)
	if err != nil {
		return c, false, err
	}
	defer leave()
	return a.awaitCompletion(ctx, handle, id, q)
}

// awaitCompletion finds nothing, without an error, when the wait runs out.
func (a *api) awaitCompletion(ctx context.Context, handle, id string, q mailQuery) (projections.Completion, bool, error) {
	ctx, done := context.WithTimeoutCause(ctx, *q.wait, errWaitedOut)
	defer done()
	ctx, cancel := untilStopping(ctx)
	defer cancel()
	c, found, err := a.deps.awaitWork(ctx, handle, id, q.follow)
	switch cause := context.Cause(ctx); {
	case !stillAdmitted(ctx):
		return projections.Completion{}, false, errWithdrawn
	case found, errors.Is(cause, errWaitedOut):
		err = nil
	case errors.Is(cause, errStopping):
		err = model.Unavailablef("this node is stopping; ask another node")
	}
	return c, found, err
}
