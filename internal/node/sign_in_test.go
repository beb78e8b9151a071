package node_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/signin/signintest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// consoleUser is a browser behind a load balancer that ends TLS.
type consoleUser struct {
	t      *testing.T
	header http.Header
}

func (h *hosted) httpClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: h.API.Listener.(*memoryListener).dial, DisableKeepAlives: true}}
}

// ask returns the text fields of the answer, which must have that status and text.
func (u consoleUser) ask(node *hosted, line string, body map[string]string, status int, want string) (fields map[string]string) {
	u.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	sent, _ := json.Marshal(body)
	r, _ := http.NewRequest(method, "http://localhost"+path, strings.NewReader(string(sent)))
	r.Header = u.header.Clone()
	r.Header.Set("Content-Type", "application/json")
	resp, err := node.httpClient().Do(r)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != status || !strings.Contains(string(text), want) {
		u.t.Fatalf("%s %.80s: got %d %s, want %d with %s", line, sent, resp.StatusCode, text, status, want)
	}
	for _, c := range resp.Cookies() {
		if c.MaxAge < 0 { // a thief's copy stays
			continue
		}
		if u.header.Set("Cookie", c.Name+"="+c.Value); !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode {
			u.t.Errorf("the cookie is %s", c)
		}
	}
	json.Unmarshal(text, &fields)
	return fields
}

func (u consoleUser) query(node *hosted, query string, status int, want string) {
	u.t.Helper()
	u.ask(node, "POST /graphql", map[string]string{"query": query}, status, want)
}

// subscribe returns a channel that is closed when the node has ended a subscription that nothing is sent to.
func (u consoleUser) subscribe(node *hosted) <-chan struct{} {
	ctx, ended := u.t.Context(), make(chan struct{})
	conn, _, err := websocket.Dial(ctx, "ws://localhost/graphql", &websocket.DialOptions{
		HTTPClient: node.httpClient(), Subprotocols: []string{"graphql-transport-ws"}, HTTPHeader: u.header,
	})
	if err != nil {
		u.t.Fatal(err)
	}
	conn.Write(ctx, websocket.MessageText, []byte(`{"type":"connection_init"}`))
	conn.Read(ctx)
	conn.Write(ctx, websocket.MessageText, []byte(`{"type":"subscribe","id":"1","payload":{"query":"subscription {events(filter: {handle: \"nobody\"}) {cursor}}"}}`))
	go func() {
		defer close(ended)
		defer conn.CloseNow()
		for {
			if _, text, err := conn.Read(ctx); err != nil || !strings.Contains(string(text), `"ping"`) {
				return
			}
			conn.Write(ctx, websocket.MessageText, []byte(`{"type":"pong"}`))
		}
	}()
	return ended
}

func TestSignInOnAnyNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		doc := func(access string) []byte {
			return fmt.Appendf(nil, "{company: {name: Shop}, roles: [{handle: support, runner: {echo: {}}}, {handle: ada, kind: human, email: ada@shop.example%s}]}", access)
		}
		f, provider := seattest.New(t, 15*time.Second), signintest.New()
		provider.Down.Store(true)
		withProvider := func(g *node.Given) {
			g.Config.API.OIDC = nodeconfig.OIDCSection{Issuer: signintest.Issuer, ClientID: signintest.ClientID}
			g.API.ClientSecret, g.API.IssuerTransport = func() string { return signintest.Secret }, provider
		}
		a, b := boot(t, f, "a", doc(", access: operate"), withProvider), boot(t, f, "b", doc(", access: operate"), withProvider)
		f.Until(func() bool { return a.held()+b.held() == 1 })
		ada, console := consoleUser{t, http.Header{}}, map[string]string{"redirect": "https://localhost/"}
		ada.ask(a, "POST /sign-in", console, 503, "sign-in is unavailable")
		provider.Down.Store(false)
		ada.ask(a, "POST /sign-in", map[string]string{"redirect": "https://other.example/"}, 400, "redirect must be")
		signIn := func() {
			flow := ada.ask(a, "POST /sign-in", console, 200, "code_challenge_method=S256")
			back := map[string]string{"ticket": flow["ticket"], "query": "?" + provider.Authorize(flow["url"], "ada@shop.example", nil).Encode()}
			consoleUser{t, http.Header{"Sec-Fetch-Site": {"cross-site"}}}.ask(b, "PUT /sign-in", back, 403, "another origin")
			ada.header.Set("Tenure-Session", ada.ask(b, "PUT /sign-in", back, 200, "key")["key"])
			ada.ask(a, "PUT /sign-in", back, 401, "not valid") // the code works once
		}
		const who, pause = `{caller {name role}}`, `mutation {pauseSeat(handle: "support", reason: "a test") {__typename}}`
		endsWith := func(change func()) {
			t.Helper()
			ended := ada.subscribe(b)
			select {
			case <-ended:
				t.Fatal("the subscription ended by itself")
			case <-time.After(25 * time.Second):
			}
			change()
			select {
			case <-ended:
			case <-time.After(25 * time.Second):
				t.Fatal("the subscription goes on")
			}
		}

		signIn()
		consoleUser{t, http.Header{"Cookie": ada.header["Cookie"]}}.query(a, who, 401, "")
		ada.query(a, pause, 200, `"data":{"pauseSeat"`)
		var by string
		for _, r := range f.History(events.StreamFleet) {
			if e, ok := r.Event.(events.SeatPaused); ok {
				by = e.By
			}
		}
		if by != "ada" {
			t.Errorf("the seat was paused by %q", by)
		}
		endsWith(func() { a.apply(t, doc(", access: read")) })
		ada.query(b, who, 200, `{"name":"ada","role":"READ"}`)
		endsWith(func() { a.apply(t, doc("")) })
		a.apply(t, doc(", access: read"))
		f.Advance(5 * time.Second)
		ada.query(b, who, 401, "")

		signIn()
		endsWith(func() { ada.ask(a, "DELETE /session", nil, 204, "") })
		ada.query(b, who, 401, "")
	})
}

func TestAnUnverifiedAddressSignsInOnlyWithTrustEmail(t *testing.T) {
	t.Parallel()
	for trust, want := range map[bool]int{true: 200, false: 401} {
		synctest.Test(t, func(t *testing.T) {
			const doc = "{company: {name: Shop}, roles: [{handle: support, runner: {echo: {}}}, {handle: ada, kind: human, email: ada@shop.example, access: read}]}"
			f, provider := seattest.New(t, 15*time.Second), signintest.New()
			node := boot(t, f, "a", []byte(doc), func(g *node.Given) {
				g.Config.API.OIDC = nodeconfig.OIDCSection{Issuer: signintest.Issuer, ClientID: signintest.ClientID, TrustEmail: trust}
				g.API.ClientSecret, g.API.IssuerTransport = func() string { return signintest.Secret }, provider
			})
			f.Until(func() bool { return node.held() == 1 })
			ada := consoleUser{t, http.Header{}}
			flow := ada.ask(node, "POST /sign-in", map[string]string{"redirect": "https://localhost/"}, 200, "")
			answer := provider.Authorize(flow["url"], "ada@shop.example", signintest.Claims{"email_verified": false})
			ada.ask(node, "PUT /sign-in", map[string]string{"ticket": flow["ticket"], "query": "?" + answer.Encode()}, want, "")
		})
	}
}
