package graph_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/graph"
)

func (w *living) dialAnonymously(t *testing.T) (*websocket.Conn, error) {
	conn, _, err := websocket.Dial(t.Context(), "ws://node/graphql", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{DialContext: w.pipes.dial}}, Subprotocols: []string{"graphql-transport-ws"},
	})
	return conn, err
}

func TestSocketCloseCodes(t *testing.T) {
	const (
		hello     = `{"type":"connection_init","payload":{"Authorization":"Bearer ` + annsToken + `"}}`
		subscribe = `{"type":"subscribe","id":"1","payload":{"query":"subscription { events { cursor } }"}}`
	)
	for _, c := range []struct {
		messages []string
		want     websocket.StatusCode
	}{
		{[]string{`{`}, 4400},
		{[]string{hello, `{"type":"start"}`}, 4400},
		{[]string{hello, `{"type":"subscribe","id":"1"}`}, 4400},
		{[]string{subscribe}, 4401},
		{[]string{`{"type":"connection_init"}`}, 4403},
		{[]string{`{"type":"connection_init","payload":{"token":"wrong"}}`}, 4403},
		{[]string{`{"type":"ping"}`}, 4408},
		{[]string{hello, subscribe, subscribe}, 4409},
		{[]string{hello, subscribe, `{"type":"complete","id":"1"}`, subscribe, hello}, 4429},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn, err := live(t).dialAnonymously(t)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.CloseNow()
			go func() {
				for _, m := range c.messages {
					conn.Write(t.Context(), websocket.MessageText, []byte(m))
				}
			}()
			for err == nil {
				_, _, err = conn.Read(t.Context())
			}
			if websocket.CloseStatus(err) != c.want {
				t.Errorf("%s: got %v, want code %d", c.messages, err, c.want)
			}
		})
	}
}

func TestTokenInConnectionParams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		conn, err := w.dialAnonymously(t)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		s := &socket{t: t, conn: conn}
		s.write(vars{"type": "connection_init", "payload": vars{"token": annsToken}})
		s.read()
		s.write(vars{"type": "subscribe", "id": "1", "payload": vars{"query": followEvents, "variables": vars{"after": cursorAt(2)}}})
		if _, got := s.next(); got != 3 {
			t.Errorf("got event %d, want 3", got)
		}
		w.taken.Store(tokens(t, "bob:fedcba9876543210 admin")())
		w.grow(t, 1)
		if got := s.read(); got.Type != "error" {
			t.Errorf("after the token was revoked: got %s %s", got.Type, got.Payload)
		}
	})
}

func TestAnonymousSocketsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		for open := 0; ; open++ {
			conn, err := w.dialAnonymously(t)
			if (err == nil) != (open < 128) {
				t.Fatalf("with %d open: %v", open, err)
			}
			if err != nil {
				break
			}
			defer conn.CloseNow()
		}
		w.subscribe(t, followEvents, nil).conn.CloseNow() // a token in the handshake still gets in
	})
}

func TestMediaTypesAndRequestErrors(t *testing.T) {
	handler := graph.New(acme(t).deps(t))
	const complete = "}\n\nevent: complete\ndata:\n\n"
	for _, c := range []struct {
		params, accept, query string
		status                int
		prefix, suffix        string
	}{
		{"", "application/json", "{nope}", 400, `{"errors"`, `"data":null}` + "\n"},
		{"strict=true", "application/json", "{nope}", 200, `{"errors"`, "]}\n"},
		{"strict=true", "application/graphql-response+json", "{", 400, `{"errors"`, "]}\n"},
		{"", "text/event-stream", "subscription{nope}", 200, "event: next\ndata: {\"errors\"", complete},
		{"", "text/event-stream", "{__typename}", 200, "event: next\ndata: {\"data\"", complete},
		{"", "text/event-stream", "mutation{__typename}", 200, "event: next\ndata: {\"data\"", complete},
		{"", "application/json, text/event-stream", "{__typename}", 200, `{"data"`, "}\n"},
	} {
		r, got := request(c.query, nil), httptest.NewRecorder()
		r.URL.RawQuery = c.params
		r.Header.Set("Accept", c.accept)
		handler.ServeHTTP(got, r)
		if body := got.Body.String(); got.Code != c.status || !strings.HasPrefix(body, c.prefix) || !strings.HasSuffix(body, c.suffix) {
			t.Errorf("%+v: got %d %q", c, got.Code, body)
		}
	}
}

// TestInteropGraphQL runs the graphql-http audit and the graphql-ws and graphql-sse clients.
func TestInteropGraphQL(t *testing.T) {
	packages := os.Getenv("TENURE_AGENTS")
	if packages == "" {
		t.Skip("needs npm packages: run make interop ONLY=howto")
	}
	w := &living{world: history(t)}
	w.position.Store(3)
	deps := w.deps(t)
	deps.Views = w
	server := httptest.NewServer(graph.New(deps))
	defer server.Close()
	cmd := exec.CommandContext(t.Context(), "node", "testdata/clients.mjs", server.URL+"/graphql", annsToken, cursorAt(2))
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Error(err)
	}
}

func TestTokenFilesAsEditorsSaveThem(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "\ufeff# tokens\rann:"+annsToken+"\tRead # her laptop\r\n")
	got := httptest.NewRecorder()
	graph.New(deps).ServeHTTP(got, request("{caller{name role}}", nil))
	if !strings.Contains(got.Body.String(), `{"name":"ann","role":"READ"}`) {
		t.Errorf("got %s", got.Body)
	}
	if _, err := graph.ParseTokens("tokens", "\xff\xfea\x00n\x00"); err == nil || !strings.Contains(err.Error(), "UTF-16") {
		t.Errorf("UTF-16: got %v", err)
	}
}
