package graph

import (
	"bytes"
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
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/units"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// mailResponse is what both routes answer, in the form of `tenure send -o json`.
type mailResponse struct {
	ID           string           `json:"id"`
	MailSequence uint64           `json:"mailSequence,string,omitempty"`
	Completion   *plainCompletion `json:"completion"`
	Waiting      *outcome.Wait    `json:"waiting,omitempty"`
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
	Erased     bool               `json:"erased,omitempty"`
}

func plainCompletionOf(c projections.Completion) *plainCompletion {
	return &plainCompletion{
		Handle: c.Handle, WorkKey: text(c.WorkKey), EventIDs: c.EventIDs, Epoch: c.Epoch, Node: text(c.Owner.NodeID()), At: c.At,
		Outcome: outcome.Reported(c), Skipped: c.Skipped, Attempts: c.Attempts, Reply: c.Reply, ReplyBytes: c.ReplyBytes, Why: text(c.Why), Erased: c.Erased,
	}
}

// mailQuery is the query string of either route.
type mailQuery struct {
	url.Values
	wait   *time.Duration
	follow bool
	stream bool
}

// sender returns who wrote the mail, or nil. A name alone is a sender that speakFor refuses.
func (q mailQuery) sender() *model.MessageSender {
	if !q.Has("from") && !q.Has("from_name") {
		return nil
	}
	s, from := &model.MessageSender{}, q.Get("from")
	if platform, id, outside := strings.Cut(from, ":"); outside {
		s.Platform, s.ID = &platform, &id
	} else {
		s.Handle = &from
	}
	if q.Has("from_name") {
		s.Name = new(q.Get("from_name"))
	}
	return s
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
	for name, value := range map[string]*bool{"follow": &q.follow, "stream": &q.stream} {
		if *value, err = strconv.ParseBool(q.Get(name)); err != nil && q.Has(name) {
			return q, model.Badf(name, "write true or false")
		}
	}
	if q.stream && q.wait == nil {
		q.wait = new(maxWait)
	}
	return q, nil
}

// postMail is sendMessage without GraphQL.
func (a *api) postMail(w http.ResponseWriter, r *http.Request) {
	ctx, who := r.Context(), callerOf(r.Context())
	forbidden := who.maySend()
	if a.deps.ReadOnly != "" {
		forbidden = &model.Error{Code: model.Forbidden, Message: a.deps.ReadOnly}
	}
	if forbidden != nil {
		a.refuse(w, http.StatusForbidden, forbidden)
		return
	}
	form, r := takeForm(w, r)
	body := &held{Reader: http.MaxBytesReader(w, r.Body, events.MaxMailData), all: a.asked, by: who.name}
	defer body.free()
	mail, q, err := a.readMail(r, body)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		a.refuse(w, http.StatusRequestEntityTooLarge, model.Badf("data", "mail may have %d bytes at most; send it in parts, or send a link", events.MaxMailData))
		return
	}
	if err == nil && form != nil && !a.readForm(w, r, form, &mail) {
		return
	}
	out, status := mailResponse{ID: mail.ID}, http.StatusAccepted
	var waited error
	if err == nil {
		ref := intake.RefOf(principalOf(ctx), mail)
		ref.Follow = q.follow
		ref.Stored = true
		out.MailSequence, err = mutationResolver{a.resolver}.submit(ctx, mail, q.wait != nil, func(seq uint64) {
			if q.stream {
				a.streamWork(w, r, ref, *q.wait, seq)
				return
			}
			// The mail is stored, so a wait that fails is a 202: an error would make the caller send it again.
			c, found, err := a.resolver.waitFor(ctx, ref, *q.wait, nil)
			if err == nil && found {
				out.Completion, status = plainCompletionOf(c), http.StatusOK
			} else if err == nil {
				out.Waiting = a.resolver.waitOf(ctx, ref)
			}
			waited = err
		})
	}
	if errors.Is(waited, intake.ErrIDInUse) {
		err = waited
	}
	if err != nil {
		a.discardFiles(ctx, mail)
		a.fail(w, r, err)
	}
	if err != nil || q.stream {
		return
	}
	answer := encoded(out)
	a.unread.count(who.name, len(answer))
	defer a.unread.count(who.name, -len(answer))
	a.send(w, status, mediaJSON, answer)
}

func (a *api) readMail(r *http.Request, body io.Reader) (mail events.Mail, q mailQuery, err error) {
	if q, err = parseMailQuery(r, "wait", "follow", "stream", "conversation", "type", "from", "from_name", "reply_to"); err != nil {
		return mail, q, err
	}
	data, err := io.ReadAll(body)
	if err != nil {
		return mail, q, errors.Join(err, badBody("the body did not arrive whole")) // a full quota's own error comes first
	}
	mail = events.Mail{
		Handle: r.PathValue("handle"), Type: events.TaskAssigned,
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
	if err := speakFor(&mail, q.sender()); err != nil {
		return mail, q, err
	}
	if q.Has("reply_to") {
		if err := a.resolver.replyTo(r.Context(), &mail, "reply_to", q.Get("reply_to")); err != nil {
			return mail, q, err
		}
	}
	return intake.Own(principalOf(r.Context()), mail), q, judgeMail(mail, q.Has("conversation"), q.wait)
}

func (a *api) getCompletion(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	q, err := parseMailQuery(r, "wait", "follow", "stream", "conversation", "from")
	if err != nil {
		a.fail(w, r, err)
		return
	}

	mail := events.Mail{Handle: r.PathValue("handle"), ID: r.PathValue("id"), Conversation: q.Get("conversation")}
	if err = errors.Join(token("handle", mail.Handle), line("id", mail.ID, events.MaxMailID), speakFor(&mail, q.sender())); err != nil {
		a.fail(w, r, err)
		return
	}

	ref := intake.Ref{Handle: mail.Handle, ID: principalOf(ctx).Qualify(mail.ID)}
	if q.Has("conversation") || q.Has("from") {
		ref = intake.RefOf(principalOf(ctx), mail).WithContent(r.Header.Get(mailid.ContentHeader))
	}
	ref.Follow = q.follow

	c, found, leave, err := a.resolver.readOrEnter(ctx, ref, q.wait != nil)
	if leave != nil {
		defer leave()
		if q.stream {
			a.streamWork(w, r, ref, *q.wait, 0)
			return
		}
		c, found, err = a.resolver.waitFor(ctx, ref, *q.wait, nil)
	}
	answer := mailResponse{ID: ref.ID, Completion: plainCompletionOf(c)}
	switch {
	case err != nil:
		a.fail(w, r, err)
	case !found && q.wait == nil: // a poll has no place among the waiters, and must stay cheap
		a.refuse(w, http.StatusNotFound, notCompleted(nil))
	case !found:
		a.refuse(w, http.StatusNotFound, notCompleted(a.resolver.waitOf(ctx, ref)))
	case q.stream:
		a.sendLarge(w, r, http.StatusOK, mediaStream, []byte(serverEvent(eventCompletion, answer)))
	default:
		a.sendLarge(w, r, http.StatusOK, mediaJSON, encoded(answer))
	}
}
