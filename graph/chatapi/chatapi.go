// Package chatapi lets clients of OpenAI's chat protocol talk to seats, which they take for models. It keeps no state.
package chatapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const (
	// maxBody has room for the largest file in base64.
	maxBody = 30 << 20
	// maxWait is below the 10 minutes after which the makers' SDKs give up, so that they are told why.
	maxWait = 9*time.Minute + 30*time.Second
	// attemptSpan is how long one attempt of such an SDK takes at most, with the pause after it.
	attemptSpan = 11 * time.Minute
	// maxAttempts bounds how far back a retry looks, in attempts.
	maxAttempts = 6

	keyHeader = "Idempotency-Key"
)

// Node is what this protocol needs of a node's API.
type Node interface {
	adapter.API
	// Body reads the body of a request. Its memory counts against the caller until free is called.
	Body(w http.ResponseWriter, r *http.Request, limit int64) (body []byte, free func(), err error)
	// Answer sends JSON.
	Answer(w http.ResponseWriter, r *http.Request, status int, body []byte)
	// Stream begins an answer of server-sent events, which it keeps alive until end is called.
	Stream(w http.ResponseWriter, r *http.Request) (send func(string) error, end func())
	// Find returns the id of the seat's newest mail whose id has the prefix, if that is still to be worked on or was
	// completed within the span. "" means that there is none.
	Find(ctx context.Context, handle, prefix string, span time.Duration) (string, error)
	// Tokens returns the tokens that some work has used so far.
	Tokens(ctx context.Context, ref intake.Ref) (_ events.Usage, known bool)
}

// Handler serves the paths under /v1/ to callers whom the node has authenticated.
type Handler struct{ Node Node }

// ServeHTTP implements http.Handler.
func (h Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	method, serve := http.MethodGet, h.models
	switch path := r.URL.Path; {
	case path == "/v1/chat/completions":
		method, serve = http.MethodPost, h.complete
	case path != "/v1/models" && !strings.HasPrefix(path, "/v1/models/"):
		h.Refuse(w, r, &adapter.Problem{Status: http.StatusNotFound, Code: "unknown_url", Message: "of OpenAI's API, a node has only /v1/models and /v1/chat/completions"})
		return
	}
	if r.Method != method {
		w.Header().Set("Allow", method)
		h.Refuse(w, r, &adapter.Problem{Status: http.StatusMethodNotAllowed, Code: "method_not_allowed", Message: "this path takes " + method + " only"})
	} else if err := serve(w, r); err != nil {
		h.Refuse(w, r, h.Node.Explain(r.Context(), err))
	}
}

// Refuse answers with an error. SDKs repeat each request that ends in 5xx unless they are told not to.
func (h Handler) Refuse(w http.ResponseWriter, r *http.Request, p *adapter.Problem) {
	w.Header().Set("X-Should-Retry", strconv.FormatBool(p.Status == http.StatusServiceUnavailable || p.Status == http.StatusGatewayTimeout))
	h.Node.Answer(w, r, p.Status, adapter.JSON(errorOf(p)))
}

type object = map[string]any

func errorOf(p *adapter.Problem) object {
	e := object{"message": p.Message, "type": "invalid_request_error", "param": nil, "code": p.Code}
	if p.Status >= http.StatusInternalServerError {
		e["type"] = "server_error"
	}
	if p.Field != "" {
		e["param"] = p.Field
	}
	if p.Status == http.StatusNotFound && p.Code == "unknown_seat" {
		e["param"], e["code"] = "model", "model_not_found"
	}
	if p.Wait != nil {
		e["waiting"] = p.Wait
	}

	return object{"error": e}
}

func (h Handler) models(w http.ResponseWriter, r *http.Request) error {
	seats, err := h.Node.Seats(r.Context())
	if err != nil {
		return err
	}
	handle, one := strings.CutPrefix(r.URL.Path, "/v1/models/")
	list := []object{}
	for _, s := range seats {
		model := object{"id": s.Handle, "object": "model", "created": 0, "owned_by": "tenure"}
		if list = append(list, model); one && s.Handle == handle {
			h.Node.Answer(w, r, http.StatusOK, adapter.JSON(model))
			return nil
		}
	}
	if one {
		return &adapter.Problem{Status: http.StatusNotFound, Code: "unknown_seat", Message: fmt.Sprintf("you can write to no seat %.128q; GET /v1/models lists yours", handle)}
	}
	h.Node.Answer(w, r, http.StatusOK, adapter.JSON(object{"object": "list", "data": list}))
	return nil
}

func (h Handler) complete(w http.ResponseWriter, r *http.Request) error {
	c, leave, err := h.send(w, r)
	if leave != nil {
		defer leave()
	}
	if err != nil {
		return err
	}

	c.ref.Stored = true
	w.Header().Set("Tenure-Mail-Id", c.ref.ID)
	if c.stream {
		h.stream(w, r, c)
		return nil
	}

	progress, err := h.await(r.Context(), c.ref)
	if err != nil {
		return h.interrupted(r.Context(), c, err)
	}
	text, problem := c.reply(progress)
	if problem != nil {
		return problem
	}
	body := c.frame("chat.completion", object{"message": object{"role": "assistant", "content": text, "refusal": nil}, "finish_reason": "stop"})
	body["usage"] = h.usage(r.Context(), c)
	if progress.Wait != nil {
		body["waiting"] = progress.Wait
	}
	h.Node.Answer(w, r, http.StatusOK, adapter.JSON(body))
	return nil
}

// send stores the mail of a request, unless an earlier attempt has. The request's memory is free when it returns. leave
// is to be called unless it is nil, also after an error.
func (h Handler) send(w http.ResponseWriter, r *http.Request) (c completion, leave func(), err error) {
	ctx, who := r.Context(), h.Node.Caller(r.Context())
	if !who.Has(identity.Send) {
		return c, nil, &adapter.Problem{Status: http.StatusForbidden, Code: "forbidden", Message: "writing to a seat needs the role send or operate; the role of " + who.ID + " is " + who.Role.String()}
	}
	body, free, err := h.Node.Body(w, r, maxBody)
	defer free()
	if err != nil {
		return c, nil, err
	}
	q, err := Parse(r.Header, body)
	if err != nil {
		return c, nil, err
	}
	if leave, err = h.Node.Enter(ctx, q.Mail.Handle); err != nil {
		return c, nil, err
	}
	id, sent, err := h.mailID(r, who, q.Mail, body)
	if q.Mail.ID = id; err == nil && !sent {
		q.Mail.Baggage.TraceParent = r.Header.Get(events.HeaderTraceParent)
		if q.Unnamed {
			q.Mail.Baggage.Scope = events.MailScope(who.Qualify(id))
		}
		err = h.Node.Send(ctx, &q.Mail, q.Files)
	}

	ref := intake.Ref{Handle: q.Mail.Handle, ID: id} // without a key, the id is that of this caller's request
	if r.Header.Get(keyHeader) != "" {
		ref = intake.RefOf(who, q.Mail)
	}

	return completion{ref, time.Now().Unix(), q.Stream, q.StreamUsage}, leave, err
}

// mailID returns the id of a request's mail, and whether an earlier attempt has sent that. Without a key, an id is a
// digest of the request and a random part: equal requests are different mail, and a retry can still find its own.
func (h Handler) mailID(r *http.Request, who identity.Principal, mail events.Mail, body []byte) (id string, sent bool, err error) {
	if key := r.Header.Get(keyHeader); key != "" {
		return who.Qualify(key), false, intake.Line(keyHeader, key, intake.MaxText)
	}
	digest := sha256.New()
	digest.Write(adapter.JSON([]string{string(who.Kind), who.ID, mail.Conversation, mail.Sender}))
	digest.Write(body)
	prefix := who.Qualify("chat-" + hex.EncodeToString(digest.Sum(nil)[:12]) + "-")
	if retries, _ := strconv.Atoi(r.Header.Get("X-Stainless-Retry-Count")); retries > 0 {
		if id, err = h.Node.Find(r.Context(), mail.Handle, prefix, time.Duration(min(retries, maxAttempts))*attemptSpan); id != "" || err != nil {
			return id, true, err
		}
	}
	return prefix + strings.ReplaceAll(uuid.NewString(), "-", "")[:20], false, nil
}

// interrupted explains an error that has ended the wait, but not the work.
func (h Handler) interrupted(ctx context.Context, c completion, err error) *adapter.Problem {
	p := *h.Node.Explain(ctx, err)
	if !errors.Is(err, intake.ErrIDInUse) {
		p.Message += ". The seat has the message. " + c.where()
	}
	return &p
}

// usage returns nil if the figures are not known.
func (h Handler) usage(ctx context.Context, c completion) object {
	u, known := h.Node.Tokens(ctx, c.ref)
	if !known {
		return nil
	}
	return object{
		"prompt_tokens": u.Input, "completion_tokens": u.Output, "total_tokens": u.Input + u.Output,
		"prompt_tokens_details": object{"cached_tokens": u.Cached},
	}
}

// completion is the answer to one request.
type completion struct {
	ref                 intake.Ref
	created             int64
	stream, streamUsage bool
}

// frame returns a completion, or a chunk of one, with that choice.
func (c completion) frame(kind string, choice object) object {
	choice["index"], choice["logprobs"] = 0, nil
	return object{"id": "chatcmpl-" + c.ref.ID, "object": kind, "created": c.created, "model": c.ref.Handle, "choices": []object{choice}}
}

func (c completion) where() string {
	return "Its reply will be at `GET /seats/" + c.ref.Handle + "/completions/" + url.PathEscape(c.ref.ID) + "?follow=true`."
}

// reply returns the assistant's words, or the error that stands in their place.
func (c completion) reply(p adapter.Progress) (string, *adapter.Problem) {
	switch p.State {
	case outcome.Done:
		return p.Text, nil
	case outcome.Waiting:
		return p.Text + " " + c.where(), nil
	case outcome.Working:
		return "", &adapter.Problem{Status: http.StatusGatewayTimeout, Code: "still_running", Message: p.Text + " " + c.where(), Wait: p.Wait}
	default:
		return "", &adapter.Problem{Status: http.StatusBadGateway, Code: string(p.State), Message: p.Text}
	}
}
