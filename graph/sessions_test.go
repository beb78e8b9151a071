package graph_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/graph"
)

// browser keeps the session of one node.
type browser struct {
	node   http.Handler
	cookie *http.Cookie
	key    string
}

func (b *browser) do(method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Host = "node:8420"
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	if b.cookie != nil {
		r.AddCookie(b.cookie)
	}
	if b.key != "" {
		r.Header.Set("Tenure-Session", b.key)
	}
	w := httptest.NewRecorder()
	b.node.ServeHTTP(w, r)
	for _, cookie := range w.Result().Cookies() {
		b.cookie = cookie
	}
	return w
}

func (b *browser) asks() int { return b.do("POST", "/graphql", `{"query":"{ asOf { copy } }"}`).Code }

func (b *browser) signIn(t *testing.T, code string) {
	t.Helper()
	got := b.do("POST", "/session", `{"code":"`+code+`"}`)
	var session struct{ Key string }
	if err := json.Unmarshal(got.Body.Bytes(), &session); err != nil || got.Code != http.StatusOK || session.Key == "" {
		t.Fatalf("signing in: %d %s", got.Code, got.Body)
	}
	b.key = session.Key
}

func codeFor(t *testing.T, node http.Handler) string {
	w := httptest.NewRecorder()
	node.ServeHTTP(w, asAnn(httptest.NewRequest("POST", "/session/code", http.NoBody)))
	var got struct{ Code string }
	if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || got.Code == "" {
		t.Fatalf("got %d %s", w.Code, w.Body)
	}
	return got.Code
}

// TestSessions proves that a code signs one browser in, once and within a minute, and that the
// session ends with its time and with its token.
func TestSessions(t *testing.T) {
	deps, now := acme(t).deps(t), start
	deps.Now = func() time.Time { return now }
	node := graph.New(deps)
	b := &browser{node: node}
	if got := b.asks(); got != http.StatusUnauthorized {
		t.Errorf("without a session: %d", got)
	}
	code := codeFor(t, node)
	b.signIn(t, code)
	if c := b.cookie; !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || strings.Contains(c.Value, annsToken) {
		t.Errorf("the cookie is %v", c)
	}
	if got := b.asks(); got != http.StatusOK {
		t.Errorf("with a session: %d", got)
	}
	for name, half := range map[string]*browser{"cookie": {node, b.cookie, ""}, "key": {node, nil, b.key}, "cookie and another key": {node, b.cookie, b.key + "A"}} {
		if got := half.asks(); got != http.StatusUnauthorized {
			t.Errorf("with only the %s: %d", name, got)
		}
	}
	if got := b.do("POST", "/session/code", ""); got.Code != http.StatusUnauthorized {
		t.Errorf("a session minted a code: %d", got.Code)
	}

	for name, code := range map[string]string{"used": code, "made up": "ABC", "none": ""} {
		if got := (&browser{node: node}).do("POST", "/session", `{"code":"`+code+`"}`); got.Code != http.StatusUnauthorized {
			t.Errorf("a code that is %s: %d", name, got.Code)
		}
	}
	late := codeFor(t, node)
	now = now.Add(time.Minute)
	if got := (&browser{node: node}).do("POST", "/session", `{"code":"`+late+`"}`); got.Code != http.StatusUnauthorized {
		t.Errorf("a code after a minute: %d", got.Code)
	}

	if restarted := (&browser{graph.New(deps), b.cookie, b.key}); restarted.asks() != http.StatusOK {
		t.Error("the session did not outlive the node's process")
	}
	longer := *b.cookie
	longer.Value = "9" + longer.Value
	if got := (&browser{node, &longer, b.key}).asks(); got != http.StatusUnauthorized {
		t.Errorf("a session that was made longer: %d", got)
	}
	other := deps
	other.Tokens = tokens(t, "ann:fedcba9876543210 admin")
	if got := (&browser{graph.New(other), b.cookie, b.key}).asks(); got != http.StatusUnauthorized {
		t.Errorf("after the token was replaced: %d", got)
	}
	now = now.Add(12 * time.Hour)
	if got := b.asks(); got != http.StatusUnauthorized {
		t.Errorf("the next day: %d", got)
	}
	b.do("DELETE", "/session", "")
	if b.cookie.MaxAge >= 0 {
		t.Errorf("after signing out the cookie is %v", b.cookie)
	}
}

// TestSessionKeepsItsRole proves that a session can do what its token can, and no more.
func TestSessionKeepsItsRole(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "ann:"+annsToken+" read")
	b := &browser{node: graph.New(deps)}
	b.signIn(t, codeFor(t, b.node))
	got := b.do("POST", "/graphql", `{"query":"mutation { cordonNode(id: \"node-a\", reason: \"r\") { __typename } }"}`)
	if got.Code != http.StatusForbidden || b.asks() != http.StatusOK {
		t.Errorf("got %d %s", got.Code, got.Body)
	}
}

// TestSessionOfASubscriber: a page names its key as a protocol, and its subscription goes on for as long as the session
// is good. The cookie alone opens none.
func TestSessionOfASubscriber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		b := &browser{node: graph.New(w.deps(t))}
		b.signIn(t, codeFor(t, b.node))
		dial := func(protocols ...string) (*websocket.Conn, *http.Response, error) {
			return websocket.Dial(t.Context(), "ws://node:8420/graphql", &websocket.DialOptions{
				HTTPClient: &http.Client{Transport: &http.Transport{DialContext: w.pipes.dial, DisableKeepAlives: true}}, Subprotocols: protocols,
				HTTPHeader: http.Header{"Cookie": {b.cookie.Name + "=" + b.cookie.Value}},
			})
		}
		if _, r, err := dial("graphql-transport-ws"); err == nil || r == nil || r.StatusCode != http.StatusUnauthorized {
			t.Errorf("with only the cookie: %v %v", r, err)
		}
		conn, _, err := dial("graphql-transport-ws", b.key)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		s := &socket{t, conn}
		s.subscribe(followEvents, nil)
		synctest.Wait()
		w.grow(t, 1)
		if _, position := s.next(); position != 4 {
			t.Errorf("got event %d, want 4", position)
		}
	})
}
