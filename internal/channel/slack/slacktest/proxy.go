package slacktest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// URL is a value for slack.url where a Proxy is the transport. Nothing connects to it.
const URL = "http://127.0.0.1:1/api/"

const pageSize = 7

// A Fault handles a request in the proxy's place. pass hands it to the Web API, and returns the response.
type Fault func(w http.ResponseWriter, r *http.Request, pass func() []byte)

// LoseResponse lets the request take effect, and responds with a gateway's error.
func LoseResponse(w http.ResponseWriter, _ *http.Request, pass func() []byte) {
	pass()
	w.WriteHeader(http.StatusBadGateway)
}

// Hang never responds, and the request has no effect.
func Hang(_ http.ResponseWriter, r *http.Request, _ func() []byte) { <-r.Context().Done() }

// RateLimit responds with 429.
func RateLimit(seconds int) Fault {
	return func(w http.ResponseWriter, _ *http.Request, _ func() []byte) {
		w.Header().Set("Retry-After", strconv.Itoa(seconds))
		w.WriteHeader(http.StatusTooManyRequests)
	}
}

// Respond responds with 200 and that body.
func Respond(body string) Fault {
	return func(w http.ResponseWriter, _ *http.Request, _ func() []byte) { fmt.Fprint(w, body) }
}

// Refuse responds with one of Slack's error codes.
func Refuse(code string) Fault { return Respond(`{"ok":false,"error":"` + code + `"}`) }

// Proxy is in front of a Web API. It injects faults, splits lists into pages, and moves the token from the form
// into Authorization.
type Proxy struct {
	api http.Handler

	mu     sync.Mutex
	faults map[[2]string][]Fault // by method and channel
	links  []*Link
}

// NewProxy returns a proxy without faults.
func NewProxy(api http.Handler) *Proxy { return &Proxy{api: api, faults: map[[2]string][]Fault{}} }

// Inject sets the faults that the next requests of a method in a channel meet, one each.
func (p *Proxy) Inject(method, channel string, faults ...Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults[[2]string{method, channel}] = faults
}

func (p *Proxy) nextFault(key [2]string) (next Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if queue := p.faults[key]; len(queue) > 0 {
		next, p.faults[key] = queue[0], queue[1:]
	}
	return next
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, method := r.Context(), path.Base(r.URL.Path)
	pass := func() []byte { return paged(p.Call(ctx, method, r.Form), r.Form) }
	if token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok && r.ParseForm() == nil {
		r.Form.Set("token", token)
	}
	w.Header().Set("Content-Type", "application/json")
	if fault := p.nextFault([2]string{method, r.FormValue("channel")}); fault != nil {
		fault(w, r, pass)
		return
	}
	_, _ = w.Write(pass())
}

// RoundTrip serves a request without a network.
func (p *Proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/link" {
		return p.link(r)
	}
	w := httptest.NewRecorder()
	if r.Context().Err() == nil {
		p.ServeHTTP(w, r)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

// Call calls a method of the Web API, without faults or paging.
func (p *Proxy) Call(ctx context.Context, method string, form url.Values) []byte {
	form = maps.Clone(form)
	form.Del("cursor")
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, URL+method, strings.NewReader(form.Encode()))
	r.Header = http.Header{"Authorization": {"Bearer " + form.Get("token")}, "Content-Type": {"application/x-www-form-urlencoded"}}
	w := httptest.NewRecorder()
	p.api.ServeHTTP(w, r)
	return w.Body.Bytes()
}

// paged cuts one page out of a list of messages. Each page of a thread begins with its first message.
func paged(body []byte, form url.Values) []byte {
	var all struct{ Messages []json.RawMessage }
	if json.Unmarshal(body, &all) != nil || len(all.Messages) == 0 {
		return body
	}
	from, _ := strconv.Atoi(form.Get("cursor"))
	to, next := min(from+pageSize, len(all.Messages)), ""
	page := all.Messages[from:to]
	if from > 0 && form.Has("ts") {
		page = slices.Concat(all.Messages[:1], page)
	}
	if to < len(all.Messages) {
		next = strconv.Itoa(to)
	}
	body, _ = json.Marshal(map[string]any{"ok": true, "messages": page, "has_more": next != "", "response_metadata": map[string]string{"next_cursor": next}})
	return body
}

// Say posts as a person, whose id is also the token.
func (p *Proxy) Say(ctx context.Context, user, channel, threadTS, text string) Message {
	form := url.Values{"token": {user}, "channel": {channel}, "text": {text}}
	if threadTS != "" {
		form.Set("thread_ts", threadTS)
	}
	m := Message{ThreadTS: threadTS, User: user, Text: text}
	_ = json.Unmarshal(p.Call(ctx, "chat.postMessage", form), &m) // for ts
	return m
}

// Posts lists what seats posted in a thread or, if threadTS is "", at the top level of a channel.
func (p *Proxy) Posts(ctx context.Context, token, channel, threadTS string) []Message {
	method := "conversations.replies"
	if threadTS == "" {
		method = "conversations.history"
	}
	var all struct{ Messages []Message }
	_ = json.Unmarshal(p.Call(ctx, method, url.Values{"token": {token}, "channel": {channel}, "ts": {threadTS}, "include_all_metadata": {"1"}}), &all)
	return slices.DeleteFunc(all.Messages, func(m Message) bool { return len(m.Metadata) == 0 })
}
