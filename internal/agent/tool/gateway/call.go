package gateway

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

// Why a call ended before it was answered.
var (
	errOver     = errors.New("the turn is over: stop")
	errGivenUp  = errors.New("the agent stopped waiting for this call, which may have been done: look, and call again if it was not")
	errNotMade  = errors.New("the call was given up before it began, and nothing was done")
	errRepeated = errors.New("a call with this id came before and is not made again; its answer is no longer kept")
)

var errTooHeavy = errors.New("this request has too many values, with those under way: send fewer, or wait until some are answered")

// request is a call of a tool. It decodes no lists or maps, since it is read before the body is weighed.
type request struct {
	ID     json.RawMessage `json:"id"`
	Method string          `json:"method"`
	Params struct {
		Name      string          `json:"name"`
		Arguments json.RawMessage `json:"arguments"`
		Meta      struct {
			ToolUseID json.RawMessage `json:"claudecode/toolUseId"`
			CallID    json.RawMessage `json:"callId"`
		} `json:"_meta"`
		RequestID json.RawMessage `json:"requestId"` // of a cancellation
	} `json:"params"`
}

// name is the agent's own name for the call, "" if it gives none.
func (r request) name() string {
	for _, id := range []json.RawMessage{r.Params.Meta.ToolUseID, r.Params.Meta.CallID} {
		var name *string
		if json.Unmarshal(id, &name) == nil && name != nil {
			return *name
		}
	}
	return ""
}

// answerable says whether the agent can tell the answer from others: the protocol's ids are texts and numbers.
func (r request) answerable() bool {
	return len(r.ID) > 0 && strings.ContainsRune(`"-0123456789`, rune(r.ID[0]))
}

// typed is the first version of the protocol whose results say that they are complete.
const typed = "2026-07-28"

// calling does the calls of tools, and leaves all other requests to next. The SDK would make a session for each call,
// which takes longer than many a call, and would go on with a call whose agent has closed the request.
func (g *Gateway) calling(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t := r.Context().Value(inTurn{}).(*Session)
		select {
		case t.asked <- struct{}{}:
			defer func() { <-t.asked }()
		default:
			http.Error(w, "too many calls at once: wait until some are answered", http.StatusServiceUnavailable)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mcp.DefaultMaxRequestBodyBytes))
		if err != nil {
			http.Error(w, "the request could not be read: "+err.Error(), http.StatusBadRequest)
			return
		}
		var asked request
		of, found := tool.Tool{}, false
		if json.Unmarshal(body, &asked) == nil && asked.Method == "tools/call" && asked.answerable() {
			of, found = t.tool(asked.Params.Name)
		}
		if asked.Method == methodCancelled {
			t.calls.cancel(asked.Params.RequestID)
			w.WriteHeader(http.StatusAccepted)
			return
		}
		weight := bodylimit.Weight(asked.Params.Arguments)
		if !found {
			weight, err = bodylimit.WeighRPC(body)
		}
		if err == nil && weight > bodylimit.Light {
			defer t.weight.Add(-int64(weight))
			if t.weight.Add(int64(weight)) > bodylimit.MaxWeight {
				err = errTooHeavy
			}
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
			return
		}
		if !found {
			r.Body = io.NopCloser(bytes.NewReader(body))
			next.ServeHTTP(w, r)
			return
		}
		if len(asked.Params.Arguments) == 0 { // tools read an object
			asked.Params.Arguments = json.RawMessage(`{}`)
		}
		answer := answerLate(w, g.early)
		ctx, done := t.calls.add(r.Context(), &asked)
		defer done()
		result := t.once(ctx, of, asked)
		t.noteLinks(of, result)
		if r.Header.Get("Mcp-Protocol-Version") >= typed {
			result = append([]byte(`{"resultType":"complete",`), result[1:]...)
		}
		answer.end(slices.Concat([]byte(`{"jsonrpc":"2.0","id":`), asked.ID, []byte(`,"result":`), result, []byte(`}`)))
	})
}

func (t *Session) tool(name string) (of tool.Tool, found bool) {
	i := slices.IndexFunc(t.tools, func(of tool.Tool) bool { return of.Name == name })
	if i < 0 {
		return of, false
	}
	return t.tools[i], true
}

// What is kept for calls that come again.
const (
	maxAnswers = 16
	maxMade    = 4096 // names of outside calls; a turn may make far fewer
)

// answer is that of one call.
type answer struct {
	name   string        // the agent's own, and what it calls: some count their calls anew in each round
	given  chan struct{} // closed once result is set
	result []byte        // nil: the call did nothing, or only read, so it is done again if it is repeated
}

// once does a call. If it comes again under the same name, because its agent did not hear the answer, it is not done
// again and gets the same answer.
func (t *Session) once(ctx context.Context, of tool.Tool, asked request) []byte {
	name := asked.name()
	if name == "" {
		result, _ := t.call(ctx, of, asked)
		return result
	}
	name += " " + tool.SameCall(of.Name, asked.Params.Arguments)
	for {
		t.mu.Lock()
		i := slices.IndexFunc(t.answers, func(a *answer) bool { return a.name == name })
		if i < 0 {
			hash := sha256.Sum256([]byte(name))
			if t.made[hash] {
				t.mu.Unlock()
				return shown(of, nil, errRepeated)
			}
			if of.Recorded() && len(t.made) < maxMade {
				t.made[hash] = true
			}
			a := &answer{name: name, given: make(chan struct{})}
			t.answers = append(t.answers[max(0, len(t.answers)+1-maxAnswers):], a)
			t.mu.Unlock()
			return t.first(ctx, a, of, asked)
		}
		a := t.answers[i]
		t.mu.Unlock()
		select {
		case <-a.given:
			if a.result != nil {
				return a.result
			}
		case <-ctx.Done():
			return shown(of, nil, errGivenUp) // it is not heard
		}
	}
}

// first does a call and keeps the answer for when it comes again.
func (t *Session) first(ctx context.Context, a *answer, of tool.Tool, asked request) []byte {
	defer close(a.given)
	result, err := t.call(ctx, of, asked)
	if errors.Is(err, errNotMade) || ctx.Err() != nil && !of.Recorded() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.answers = slices.DeleteFunc(t.answers, func(o *answer) bool { return o == a })
		delete(t.made, sha256.Sum256([]byte(a.name)))
		return result
	}
	a.result = result
	return result
}

// call does a call once there is room, and returns what the agent reads of it. It ends with the turn, and when the
// agent closes the request.
func (t *Session) call(ctx context.Context, of tool.Tool, asked request) (result []byte, err error) {
	if !t.enter() {
		return shown(of, nil, errOver), errOver
	}
	defer t.running.Done()
	until, end := context.WithCancelCause(context.WithoutCancel(t.ctx)) // with the turn's values, such as its span
	defer end(nil)
	defer context.AfterFunc(ctx, func() { end(errGivenUp) })()
	defer context.AfterFunc(t.ctx, func() { end(errOver) })() //nolint:contextcheck // the turn ends its calls
	var value json.RawMessage
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-until.Done():
	}
	err = context.Cause(until) //nolint:contextcheck // until ends with ctx
	if t.ctx.Err() != nil {    // until hears of that a little later
		err = errOver
	}
	switch {
	case errors.Is(err, errGivenUp):
		err = errNotMade
	case err == nil:
		value, err = t.do(until, asked.name(), of.Name, asked.Params.Arguments) //nolint:contextcheck // until ends with ctx
	}
	return shown(of, value, err), err
}

// shown is the result that the agent reads.
func shown(of tool.Tool, value json.RawMessage, err error) []byte {
	if err == nil && of.Hints != nil && strings.HasPrefix(string(value), "{") {
		return value // as the server wrote it
	}
	if failed, ok := errors.AsType[*tool.ResultError](err); ok {
		return failed.Result
	}
	said := string(value)
	if err != nil {
		said = err.Error()
	}
	result, _ := json.Marshal(&mcp.CallToolResult{IsError: err != nil, Content: []mcp.Content{&mcp.TextContent{Text: said}}}) // texts always encode
	return result
}
