package graph

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/99designs/gqlgen/graphql"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/gqlerror"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// The media type of answers to callers who know it, and of all others.
const (
	mediaGraphQL = "application/graphql-response+json"
	mediaJSON    = "application/json"
)

// graphql serves one operation. A request that could not be run is a 400, an
// operation that ran a 200, even if its answer has errors.
func (a *api) graphql(w http.ResponseWriter, r *http.Request) {
	came := time.Now()
	patience, err := patienceOf(r)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	body := &held{Reader: http.MaxBytesReader(w, r.Body, maxBody), all: a.asked, by: callerOf(r.Context()).name}
	defer body.free()
	text, ok := a.readBody(w, r, body)
	if !ok {
		return
	}
	release, err := a.reserve(r.Context(), text)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	defer release()
	params, err := decodeParams(text)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	media := mediaFor(r)
	ctx := graphql.StartOperationTrace(r.Context())
	queued, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	op, errs, err := a.judge(queued, params)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	if len(errs) > 0 {
		ctx = graphql.WithOperationContext(ctx, op)
		a.requestError(w, r, media, a.exec.DispatchError(ctx, errs))
		return
	}
	switch op.Operation.Operation {
	case ast.Subscription:
		if body.size > small { // it is kept until the subscription ends
			a.refuse(w, http.StatusBadRequest, badBody("a subscription has at most %d KiB", small>>10))
			return
		}
		if !accepts(r, mediaStream) {
			a.refuse(w, http.StatusBadRequest, badBody("send subscriptions with Accept: %s, or over a WebSocket with the protocol %s, at the same path", mediaStream, protocolSocket))
			return
		}
		a.stream(w, r, op)
		return
	case ast.Mutation:
		if a.deps.ReadOnly != "" {
			a.refuse(w, http.StatusForbidden, &model.Error{Code: model.Forbidden, Message: a.deps.ReadOnly})
			return
		}
		if refusal := callerOf(r.Context()).beyond(op); refusal != nil {
			a.refuse(w, http.StatusForbidden, refusal)
			return
		}
		a.mutate(w, r, media, op, came.Add(patience))
		return
	case ast.Query:
	}
	answer, err := a.query(queued, op)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	a.sendLarge(w, r, http.StatusOK, media, framed(media, answer))
}

// mediaFor chooses the media type of a single result.
func mediaFor(r *http.Request) string {
	switch {
	case accepts(r, mediaGraphQL):
		return mediaGraphQL
	case accepts(r, mediaStream) && !accepts(r, mediaJSON) && !accepts(r, "/*"):
		return mediaStream
	}
	return mediaJSON
}

// requestError answers an operation that could not be run. Existing clients
// rely on a 400 with "data":null, so the form that GraphQL over HTTP recommends
// has to be asked for.
func (a *api) requestError(w http.ResponseWriter, r *http.Request, media string, response *graphql.Response) {
	status, body := http.StatusBadRequest, any(response)
	if strict, _ := strconv.ParseBool(r.URL.Query().Get("strict")); strict || media == mediaStream {
		body = map[string]any{"errors": response.Errors}
		if media != mediaGraphQL {
			status = http.StatusOK
		}
	}
	a.sendLarge(w, r, status, media, framed(media, encoded(body)))
}

// judge parses an operation, and measures it.
func (a *api) judge(ctx context.Context, params *graphql.RawParams) (op *graphql.OperationContext, errs gqlerror.List, err error) {
	leave := a.running.enter(ctx)
	if leave == nil {
		return nil, nil, errRunning
	}
	defer leave() // also after a panic
	op, errs = a.exec.CreateOperationContext(ctx, params)
	return op, errs, nil
}

var errRunning = model.Unavailablef("too many operations run already; ask again later")

// query computes an answer. When it returns it has given up its snapshot and its place among
// the running operations: the caller may take long to read the answer.
func (a *api) query(ctx context.Context, op *graphql.OperationContext) ([]byte, error) {
	room := a.running
	if costOf(op) >= costly {
		room = a.costly
	}
	leave := room.enter(ctx)
	if leave == nil {
		return nil, errRunning
	}
	defer leave()
	var response *graphql.Response
	err := a.deps.withReading(ctx, func(ctx context.Context, _ *reading) { response = a.run(ctx, op) })
	switch {
	case response != nil:
		return encoded(response), nil
	case err != nil:
		return nil, err
	}
	return nil, context.Cause(ctx)
}

// headerTimeLeft is how long the caller waits for the answer, such as 4.5s.
const headerTimeLeft = "Tenure-Timeout"

// patienceOf is how long the caller waits at most.
func patienceOf(r *http.Request) (time.Duration, error) {
	const most = maxWait + sendTimeout
	said := r.Header.Get(headerTimeLeft)
	if said == "" {
		return most, nil
	}
	patience, err := units.Duration(said)
	if err != nil || patience <= 0 {
		return 0, model.Badf(headerTimeLeft, "%q is not a duration; write for example 30s", said)
	}
	return min(patience, most), nil
}

// mutate takes no place among the running operations: a mutation may wait for minutes, and
// has gates of its own. Once the caller has stopped waiting, it does nothing more.
func (a *api) mutate(w http.ResponseWriter, r *http.Request, media string, op *graphql.OperationContext, until time.Time) {
	ctx, cancel := context.WithDeadline(graphql.StartOperationTrace(r.Context()), until)
	defer cancel()
	if response := a.run(ctx, op); response != nil {
		answer, name := encoded(response), callerOf(ctx).name
		a.unread.count(name, len(answer)) // never refused: the caller would take the work for not done, and repeat it
		defer a.unread.count(name, -len(answer))
		a.send(w, http.StatusOK, media, framed(media, answer))
		return
	}
	a.fail(w, r, context.Cause(ctx))
}

// run is nil when the context ended before anything was done.
func (a *api) run(ctx context.Context, op *graphql.OperationContext) *graphql.Response {
	next, ctx := a.exec.DispatchOperation(ctx, op)
	return next(ctx)
}

// readBody reads the request, or refuses it.
func (a *api) readBody(w http.ResponseWriter, r *http.Request, in io.Reader) (body []byte, ok bool) {
	// Browsers ask before they send this type to another origin, and get no
	// permission here.
	if media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || media != mediaJSON {
		a.refuse(w, http.StatusUnsupportedMediaType, &model.Error{
			Code: model.BadRequest, Message: "send Content-Type: application/json",
		})
		return nil, false
	}
	body, err := io.ReadAll(in)
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		a.refuse(w, http.StatusRequestEntityTooLarge, badBody("the body is over %d bytes", large.Limit))
		return nil, false
	case errors.As(err, new(*model.Error)): // from held
		a.fail(w, r, err)
		return nil, false
	case err != nil:
		a.refuse(w, http.StatusBadRequest, badBody("the body could not be read"))
		return nil, false
	}
	if !utf8.Valid(body) { // the decoder would replace what it cannot read, and mail would say something else
		a.refuse(w, http.StatusBadRequest, badBody("the body is not UTF-8; send it in that encoding"))
		return nil, false
	}
	return body, true
}

// decodeParams decodes a request whose weight has been checked.
func decodeParams(body []byte) (*graphql.RawParams, error) {
	var params graphql.RawParams
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber() // 64 bits do not fit into a float
	if err := dec.Decode(&params); err != nil {
		return nil, badBody("the body is not {\"query\": ..., \"variables\": {...}}: %v", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, badBody("the body holds more than one JSON object")
	}
	params.Extensions = nil // none is supported, and a subscription would keep them
	return &params, nil
}

func badBody(format string, args ...any) *model.Error {
	return &model.Error{Code: model.BadRequest, Message: fmt.Sprintf(format, args...)}
}
