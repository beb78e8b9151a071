package graph

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/chatapi"
	"github.com/seat-tenure/tenure/graph/mcpapi"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// adapted is the API as the adapters of other protocols see it: it implements chatapi.Node and mcpapi.Node.
type adapted struct{ a *api }

// chatRoute serves OpenAI's chat protocol to every known caller, and tells others so in that protocol's form.
func (a *api) chatRoute() http.HandlerFunc {
	chat := chatapi.Handler{Node: adapted{a}}
	admitted := a.authenticate(chat.ServeHTTP)
	return func(w http.ResponseWriter, r *http.Request) {
		if _, known := a.identify(r); known {
			admitted(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `Bearer realm="tenure"`)
		chat.Refuse(w, r, &adapter.Problem{Status: http.StatusUnauthorized, Code: "invalid_api_key", Message: "the API key must be one of the node's tokens, without its name"})
	}
}

// mcpRoute serves MCP. Its caller authenticates.
func (a *api) mcpRoute() http.HandlerFunc {
	server := mcpapi.New(adapted{a})
	return func(w http.ResponseWriter, r *http.Request) {
		refuse := func(ctx context.Context, err error) {
			p := adapted{a}.Explain(ctx, err)
			a.answer(w, p.Status, mediaJSON, map[string]any{"jsonrpc": "2.0", "id": nil, "error": map[string]any{"code": -32000, "message": p.Message}})
		}
		body, free, err := adapted{a}.Body(w, r, mcpapi.MaxBody)
		defer free()
		if err != nil {
			refuse(r.Context(), err)
			return
		}
		release, err := a.reserveRPC(r.Context(), body)
		if err != nil {
			refuse(r.Context(), err)
			return
		}
		defer release()
		const limit = sendTimeout + mcpapi.MaxWait
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(limit + writeTimeout)) // a test's writer has none
		r = r.WithContext(ctx)
		r.Body = io.NopCloser(bytes.NewReader(body))
		server.ServeHTTP(w, r)
	}
}

// reserveRPC is reserve for a request of MCP.
func (a *api) reserveRPC(ctx context.Context, body []byte) (release func(), err error) {
	switch weight, err := bodylimit.WeighRPC(body); {
	case err != nil:
		return nil, &adapter.Problem{Status: http.StatusRequestEntityTooLarge, Code: "request_too_large", Message: err.Error()}
	case weight <= bodylimit.Light:
		return func() {}, nil
	default:
		return a.decoded.take(ctx, weight)
	}
}

// Caller implements adapter.API.
func (adapted) Caller(ctx context.Context) identity.Principal { return principalOf(ctx) }

// Seats implements adapter.API.
func (d adapted) Seats(ctx context.Context) ([]company.Role, error) {
	if _, found := d.a.deps.Company.Company(); !found {
		return nil, model.Unavailablef("this node has no company yet; apply one, or ask again")
	}
	return d.a.resolver.intake.Seats(principalOf(ctx)), nil
}

// Enter implements adapter.API.
func (d adapted) Enter(ctx context.Context, handle string) (leave func(), err error) {
	if err := token("seat", handle); err != nil {
		return nil, refused(refusedUnknownSeat, fmt.Sprintf("the company has no seat %.128q", handle), nil)
	}
	if err := d.a.resolver.addressed(ctx, handle); err != nil {
		return nil, err
	}
	if err := d.a.unread.room(actorOf(ctx), small); err != nil {
		return nil, err
	}
	return d.a.resolver.waiters.enter(ctx)
}

func (d adapted) writable() error {
	if why := d.a.deps.ReadOnly; why != "" {
		return &model.Error{Code: model.Forbidden, Message: why}
	}
	return nil
}

// Send implements adapter.API.
func (d adapted) Send(ctx context.Context, mail *events.Mail, files []adapter.Upload) (err error) {
	in, who := d.a.resolver.intake, principalOf(ctx)
	if err := d.writable(); err != nil {
		return err
	}

	*mail = intake.Own(who, *mail)
	if len(files) > 0 {
		if err := in.Check(ctx, who, *mail); err != nil {
			return err
		}
	}
	defer func() {
		if err != nil {
			d.a.discardFiles(ctx, *mail)
		}
	}()

	mail.Baggage.Party = in.Party(who, *mail)
	storing, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	for _, f := range files {
		if err := d.a.deps.Attachments.Add(storing, mail, f.Name, f.Type, bytes.NewReader(f.Data)); err != nil {
			return model.Unavailablef("the mail was not sent: %v; try again", err)
		}
		if why := attach.Refused(*mail); why != nil {
			return refused("files_refused", "the mail was not sent: "+why.Error(), nil)
		}
	}
	_, err = in.Submit(ctx, who, *mail)

	return err
}

// Wait implements adapter.API.
func (d adapted) Wait(ctx context.Context, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (projections.Completion, bool, error) {
	return d.a.resolver.waitFor(ctx, ref, wait, show)
}

// Explain implements adapter.API.
func (d adapted) Explain(ctx context.Context, err error) *adapter.Problem {
	if p, ok := errors.AsType[*adapter.Problem](err); ok {
		return p
	}
	e := d.a.code.code(ctx, err, "adapter")
	p := &adapter.Problem{Status: http.StatusBadRequest, Code: strings.ToLower(string(e.Code)), Message: e.Message}
	p.Field, _ = e.More["argument"].(string)
	if why, ok := e.More["refusal"].(string); ok {
		p.Code = why
	}
	switch {
	case p.Code == refusedUnknownSeat || p.Code == refusedHumanSeat:
		p.Status, p.Code = http.StatusNotFound, refusedUnknownSeat
	case p.Code == refusedIDInUse:
		p.Status = http.StatusConflict
	case e.Code == model.Unauthenticated:
		p.Status = http.StatusUnauthorized
	case e.Code == model.Forbidden:
		p.Status = http.StatusForbidden
	case e.Code == model.Unavailable:
		p.Status = http.StatusServiceUnavailable
	case e.Code == model.Internal:
		p.Status = http.StatusInternalServerError
	}
	return p
}

// Body implements chatapi.Node.
func (d adapted) Body(w http.ResponseWriter, r *http.Request, limit int64) (body []byte, free func(), err error) {
	counted := &held{Reader: http.MaxBytesReader(w, r.Body, limit), all: d.a.asked, by: actorOf(r.Context())}
	if r.ContentLength <= limit {
		body, err = io.ReadAll(counted)
	}
	if r.ContentLength > limit || errors.As(err, new(*http.MaxBytesError)) {
		err = &adapter.Problem{Status: http.StatusRequestEntityTooLarge, Code: "request_too_large", Message: fmt.Sprintf("a request may have %d MiB at most", limit>>20)}
	} else if err != nil {
		err = errors.Join(err, badBody("the body did not arrive whole")) // a full quota's own error comes first
	}
	return body, counted.free, err
}

// Answer implements chatapi.Node.
func (d adapted) Answer(w http.ResponseWriter, r *http.Request, status int, body []byte) {
	d.a.unread.count(actorOf(r.Context()), len(body))
	defer d.a.unread.count(actorOf(r.Context()), -len(body))
	d.a.send(w, status, mediaJSON, body)
}

// Stream implements chatapi.Node.
func (d adapted) Stream(w http.ResponseWriter, r *http.Request) (send func(string) error, end func()) {
	w.Header().Set("Content-Type", mediaStream)
	w.Header().Set("X-Accel-Buffering", "no") // a proxy is to pass on each event at once
	writing := make(chan struct{}, 1)         // a lock for which tests in virtual time can wait
	name := actorOf(r.Context())
	send = func(text string) error {
		writing <- struct{}{}
		defer func() { <-writing }()
		d.a.unread.count(name, len(text))
		defer d.a.unread.count(name, -len(text))
		return sender{patient{w, http.NewResponseController(w)}}.send(text)
	}
	return send, keepAlive(r.Context(), func() error { return send(": ping\n\n") })
}

// Tokens implements chatapi.Node.
func (d adapted) Tokens(ctx context.Context, ref intake.Ref) (events.Usage, bool) {
	return d.a.resolver.intake.Tokens(ctx, principalOf(ctx), ref)
}

// HasRecords implements mcpapi.Node.
func (d adapted) HasRecords() bool {
	c, _ := d.a.deps.Company.Company()
	return c.Estate != nil && d.a.deps.Estate != nil
}

// Records implements mcpapi.Node.
func (d adapted) Records(ctx context.Context, q records.Request, op string) (records.Result, error) {
	if err := d.writable(); err != nil && q.Method.Writes() {
		return records.Result{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	leave := d.a.running.enter(ctx)
	if leave == nil {
		return records.Result{}, model.Unavailablef("this node is busy with other requests; try again")
	}
	defer leave()
	return d.a.resolver.askEstate(ctx, q, &op)
}

// Guard implements mcpapi.Node.
func (d adapted) Guard(ctx context.Context, serve func() error) error {
	return d.a.code.guarded(ctx, serve)
}
