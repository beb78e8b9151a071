// Package modeltest has a scripted model provider for tests. It speaks each protocol of package llm, and refuses the
// requests that the makers' services are documented or reported to refuse.
package modeltest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// Request is a request that the Server has accepted, in the same form for all protocols.
type Request struct {
	Model    string
	System   string
	Messages []llm.ChatMessage // without the system's; a tool's has the images of its result
	Thinking []string          // the model's earlier reasoning that has come back
	Tools    []string
	Body     map[string]any
	Header   http.Header
}

// Last returns the last message.
func (r Request) Last() llm.ChatMessage { return r.Messages[len(r.Messages)-1] }

// Answer is what the model says. Its usage is always Usage.
type Answer struct {
	Text     string
	Thinking string
	Calls    []Call
	Fault    Fault
}

// Call is a call of a tool.
type Call struct {
	Name string
	Args string // JSON; "" is {}
	ID   string // "": the Server makes one up
}

// Usage is what each answer reports, in its protocol's terms.
var Usage = llm.TokenUsage{Reported: true, Input: 1000, Cached: 600, Written: 100, Output: 50}

// Fault is a way in which a request fails.
type Fault string

// Faults before the answer.
const (
	Overflow  Fault = "overflow"
	RateLimit Fault = "rate limit" // with Retry-After: 20
	NoCredit  Fault = "no credit"
	Down      Fault = "down"
)

// Faults within the answer.
const (
	Declined Fault = "declined"  // the model refuses
	TooLong  Fault = "too long"  // it reaches its limit of tokens
	Broken   Fault = "broken"    // the connection is lost halfway
	Ended    Fault = "ended"     // the response ends halfway, in good order
	Stalled  Fault = "stalled"   // nothing comes after the first half
	Failed   Fault = "breakdown" // an error follows the first half
)

// Server is a provider. It is an http.Handler, and an http.RoundTripper that needs no network. Set its fields before its
// first request.
type Server struct {
	Key       string // that requests must have; "" for any
	NoImages  bool   // its model refuses images
	NoStreams bool   // it answers with plain JSON whatever it is asked

	api     llm.API
	dialect dialect
	script  func(Request) Answer
	name    string

	mu       sync.Mutex
	ids      int
	thoughts map[string]string // all reasoning that it has sent, by signature
	behind   map[string]string // the signature of the reasoning behind each call, by model and id
	requests []Request
	refusals []string
}

// A dialect is one protocol's side of a Server.
type dialect interface {
	path() string
	authorized(h http.Header, key string) bool
	read(s *Server, r *Request) error
	failure(status int, code, message string) object
	fault(Fault) (status int, body object)
	whole(turn) object
	events(turn) []object
	breakdown() object
}

type object = map[string]any

// A turn is an Answer with what the Server adds to it.
type turn struct {
	Answer
	id, model, signature string
	body                 object // of the request
}

var servers atomic.Int64

// New returns a Server whose model does what script says. Requests call script concurrently.
func New(api llm.API, script func(Request) Answer) *Server {
	dialects := map[llm.API]dialect{"": completions{}, llm.ChatCompletions: completions{}, llm.Responses: responses{}, llm.Anthropic: anthropic{}}
	return &Server{
		api: api, dialect: dialects[api], script: script, name: fmt.Sprint("s", servers.Add(1)),
		thoughts: map[string]string{}, behind: map[string]string{},
	}
}

// Chat returns a client of s that needs no network.
func (s *Server) Chat(model string) *llm.Chat {
	return &llm.Chat{API: s.api, Endpoint: llm.Endpoint{
		URL: "http://" + s.name + ".example" + s.dialect.path(), Model: model, Key: func() string { return s.Key }, Client: http.Client{Transport: s},
	}}
}

// Requests returns those that reached the script.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Refusals returns why each of the other requests was refused.
func (s *Server) Refusals() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.refusals)
}

// A response is written piece by piece, and then ends as fault says.
type response struct {
	status int
	header http.Header
	pieces []string
	fault  Fault
}

func plainResponse(status int, body object) response {
	return response{status: status, header: http.Header{"Content-Type": {"application/json"}}, pieces: []string{encode(body)}}
}

func (s *Server) respond(from *http.Request) response {
	r := Request{Header: from.Header.Clone()}
	if status, err := s.accept(from, &r); err != nil {
		return plainResponse(status, s.dialect.failure(status, "", err.Error()))
	}
	answer := s.script(r)
	if status, body := s.dialect.fault(answer.Fault); status != 0 {
		failed := plainResponse(status, body)
		if answer.Fault == RateLimit {
			failed.header.Set("Retry-After", "20")
		}
		return failed
	}
	t := s.sign(r, answer)
	out := plainResponse(http.StatusOK, s.dialect.whole(t))
	halfway := slices.Contains([]Fault{Broken, Ended, Stalled, Failed}, t.Fault)
	if out.fault = t.Fault; r.Body["stream"] != true || s.NoStreams {
		if halfway {
			out.pieces[0] = out.pieces[0][:len(out.pieces[0])/2]
		}
		return out
	}
	events := s.dialect.events(t)
	if halfway {
		events = events[:len(events)/2]
	}
	if t.Fault == Failed {
		events = append(events, s.dialect.breakdown())
	}
	out.header.Set("Content-Type", "text/event-stream")
	out.pieces = nil
	for _, event := range events {
		out.pieces = append(out.pieces, frame(event))
	}
	return out
}

// frame writes a server-sent event. nil is the end of a chat completion.
func frame(event object) string {
	switch {
	case event == nil:
		return "data: [DONE]\n\n"
	case event["type"] == nil:
		return "data: " + encode(event) + "\n\n"
	}
	return fmt.Sprintf("event: %s\ndata: %s\n\n", event["type"], encode(event))
}

// accept fills r in, or refuses the request.
func (s *Server) accept(from *http.Request, r *Request) (status int, err error) {
	malformed := json.NewDecoder(from.Body).Decode(&r.Body)
	_, _ = io.Copy(io.Discard, from.Body) // only then does a server notice that the client has gone
	r.Model = text(r.Body["model"])
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case from.Method != http.MethodPost || !strings.HasSuffix(from.URL.Path, s.dialect.path()):
		status, err = http.StatusNotFound, fmt.Errorf("no route %s %s", from.Method, from.URL.Path)
	case s.Key != "" && !s.dialect.authorized(from.Header, s.Key):
		status, err = http.StatusUnauthorized, refuse("the API key is not valid")
	case malformed != nil || r.Model == "":
		status, err = http.StatusBadRequest, refuse("the body must be JSON with a model")
	default:
		if status, err = http.StatusBadRequest, s.dialect.read(s, r); err == nil {
			err = s.checkConversation(*r)
		}
	}
	if err != nil {
		s.refusals = append(s.refusals, err.Error())
		return status, err
	}
	s.requests = append(s.requests, *r)
	return http.StatusOK, nil
}

// sign gives an answer its ids, and remembers its reasoning.
func (s *Server) sign(r Request, a Answer) turn {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ids++
	t := turn{Answer: a, id: fmt.Sprint(s.name, "n", s.ids), model: r.Model, body: r.Body}
	if a.Thinking != "" {
		t.signature = r.Model + "/" + t.id
		s.thoughts[t.signature] = a.Thinking
	}
	t.Calls = slices.Clone(a.Calls)
	for i := range t.Calls {
		call := &t.Calls[i]
		if call.ID == "" {
			call.ID = fmt.Sprint("call_", t.id, "_", i)
		}
		if call.Args == "" {
			call.Args = "{}"
		}
		s.behind[r.Model+"/"+call.ID] = t.signature
	}
	return t
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out := s.respond(r)
	for name, values := range out.header {
		w.Header()[name] = values
	}
	w.WriteHeader(out.status)
	for _, piece := range out.pieces {
		fmt.Fprint(w, piece)
		_ = http.NewResponseController(w).Flush() // the client may have gone
	}
	if out.fault == Broken {
		panic(http.ErrAbortHandler)
	}
	if out.fault == Stalled {
		<-r.Context().Done()
	}
}

// RoundTrip implements http.RoundTripper.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	defer r.Body.Close()
	out := s.respond(r)
	body := io.MultiReader(strings.NewReader(strings.Join(out.pieces, "")), ending{r.Context(), out.fault})
	return &http.Response{StatusCode: out.status, Header: out.header, Body: io.NopCloser(body), Request: r}, nil
}

// ending is what follows the last piece of a response.
type ending struct {
	ctx   context.Context
	fault Fault
}

func (e ending) Read([]byte) (int, error) {
	switch e.fault {
	case Broken:
		return 0, io.ErrUnexpectedEOF
	case Stalled:
		<-e.ctx.Done()
		return 0, e.ctx.Err()
	default:
		return 0, io.EOF
	}
}
