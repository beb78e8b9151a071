package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// Whatever belongs to another seat than shop has "hidden" in it. Whatever belongs to shop, but not to its send tokens or
// to ada, has "private".
const rightsDoc = `company: {name: Acme}
callbacks:
  web: {url: "http://localhost/web", secret: signing}
  hiddenapp: {url: "http://localhost/hidden", secret: signing}
roles:
  - {handle: ada, kind: human, access: decide}
  - {handle: bob, kind: human, access: operate, seats: [shop]}
  - {handle: eve, kind: human, access: read}
  - {handle: privateperson, kind: human}
  - {handle: hiddenperson, kind: human}
  - {handle: store, runner: {exec: [agent]}}
  - {handle: shop, runner: {exec: [agent]}, supervisor: ada, approve: [send], schedules: [{name: daily, every: 24h}]}
  - {handle: hiddenseat, runner: {exec: [agent]}, supervisor: hiddenperson, approve: [send], schedules: [{name: daily, every: 24h}]}
`

// rightsTokens has the rest of each token's line, by name. The name hidenseat is a slip of the pen.
var rightsTokens = map[string]string{
	"admin": "admin", "operator": "operate", "reader": "read", "web": "send", "site": "send seats=shop", "ada": "decide",
	"nobody": "decide seats=shop", "viewer": "read seats=shop,hidenseat", "clerk": "operate seats=shop,hidenseat", "privateapp": "send", "hiddenops": "admin",
}

// rightsWorld is a node with those tokens and people. A caller is a token's name, @ and a person's handle, or "".
type rightsWorld struct {
	*seattest.Fleet
	t      *testing.T
	node   *hosted
	people *memoryListener // the same API, on which the header Person stands for a session
	tokens atomic.Pointer[graph.Tokens]

	mu    sync.Mutex
	turns []runner.Request
}

func inRightsWorld(t *testing.T, test func(*testing.T, *rightsWorld)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &rightsWorld{Fleet: seattest.New(t, 15*time.Second), t: t, people: newMemoryListener()}
		w.setTokens(rightsTokens)
		secrets := t.TempDir()
		os.WriteFile(filepath.Join(secrets, "signing"), []byte("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"), 0o600)
		w.node = boot(t, w.Fleet, "n1", []byte(rightsDoc), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return w }
			g.API.Tokens = w.tokens.Load
			g.Secrets.Dir = secrets
		})
		w.Until(func() bool { return w.node.held() == 3 })
		deps := w.node.Deps()
		deps.SignedIn = func(r *http.Request) (identity.Principal, bool) {
			c, _ := deps.Company.Company()
			return c.Principal(r.Header.Get("Person"))
		}
		mux := http.NewServeMux()
		mux.Handle("/", graph.New(deps))
		mux.Handle("/metrics", graph.Beside(deps, w.node.Metrics.Handler()))
		server := &http.Server{Handler: mux}
		go server.Serve(w.people)
		defer server.Close()
		test(t, w)
	})
}

func secretOf(name string) string { return "0123456789abcdef-" + name }

func (w *rightsWorld) setTokens(lines map[string]string) {
	var file strings.Builder
	for name, rights := range lines {
		fmt.Fprintf(&file, "%s:%s %s\n", name, secretOf(name), rights)
	}
	tokens, err := graph.ParseTokens("tokens", file.String())
	if err != nil {
		w.t.Fatal(err)
	}
	w.tokens.Store(tokens)
}

func (*rightsWorld) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner. The agent does what the first word of its mail says.
func (w *rightsWorld) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	w.mu.Lock()
	w.turns = append(w.turns, req)
	w.mu.Unlock()
	var text string
	json.Unmarshal(req.Events[0].Data, &text)
	switch verb, rest, _ := strings.Cut(text, " "); verb {
	case "note":
		calls.Call(ctx, "1", "remember", fmt.Appendf(nil, `{"text":%q}`, rest))
	case "ask":
		calls.Call(ctx, "1", "ask", fmt.Appendf(nil, `{"to":%q,"question":"Well, %s?"}`, rest, rest))
	case "panic":
		panic(rest)
	case "send":
		calls.Call(ctx, "1", "send", []byte(`{"to":"store","data":1}`))
	}

	return runner.Reply{JSON: fmt.Appendf(nil, `"re: %s"`, text)}, nil
}

// lastTrigger returns the mail of the newest turn.
func (w *rightsWorld) lastTrigger() runner.TriggerEvent {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.turns[len(w.turns)-1].Events[0]
}

// client returns how a caller reaches the API.
func (w *rightsWorld) client(caller string) (*http.Client, http.Header) {
	listener, h := w.node.API.Listener.(*memoryListener), http.Header{}
	if person, ok := strings.CutPrefix(caller, "@"); ok {
		listener, h = w.people, http.Header{"Person": {person}}
	} else if caller != "" {
		h.Set("Authorization", "Bearer "+secretOf(caller))
	}
	return &http.Client{Transport: &http.Transport{DialContext: listener.dial, DisableKeepAlives: true}}, h
}

// call returns the status, and as much of the body as comes within a few seconds. headers are pairs.
func (w *rightsWorld) call(caller, line, body string, headers ...string) string {
	ctx, cancel := context.WithTimeout(w.t.Context(), 3*time.Second)
	defer cancel()
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequestWithContext(ctx, method, "http://localhost"+path, strings.NewReader(body))
	client, h := w.client(caller)
	for pair := range slices.Chunk(headers, 2) {
		h.Set(pair[0], pair[1])
	}
	r.Header = h
	resp, err := client.Do(r)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", strings.TrimSpace(string(text)))
}

func (w *rightsWorld) graphql(caller, query string) string {
	accept := "application/json"
	if strings.HasPrefix(query, "subscription") {
		accept = "text/event-stream"
	}
	return w.call(caller, "POST /graphql", fmt.Sprintf(`{"query":%q}`, query), "Content-Type", "application/json", "Accept", accept)
}

// mail sends text, and waits for its turn unless the query says otherwise.
func (w *rightsWorld) mail(caller, seat, id, text, query string) string {
	if !strings.Contains(query, "type=news") {
		query += "&wait=2s"
	}
	return w.call(caller, "POST /seats/"+seat+"/mail?"+query, fmt.Sprintf("%q", text), "Idempotency-Key", id)
}

// want returns the last group of a pattern that got must match.
func (w *rightsWorld) want(got, pattern string) string {
	w.t.Helper()
	groups := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(got)
	if groups == nil {
		w.t.Fatalf("got %.2000s, want %s", got, pattern)
	}
	return groups[len(groups)-1]
}

// job has a seat suspend on a job, and returns its id.
func (w *rightsWorld) job(seat, id, text string) string {
	w.t.Helper()
	w.Advance(time.Millisecond) // so that it is the newest
	w.want(w.mail("operator", seat, id, text, "conversation="+id), "^200")
	return w.want(w.graphql("admin", `{jobs(first: 1) {edges {node {id eventIds}}}}`), `"(job-\w+)","eventIds":\["`+id)
}
