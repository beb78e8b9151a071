package toolserver_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/secret"
)

// shopAt is an HTTP server that forgets its clients when it starts anew.
func shopAt(t *testing.T) http.Handler {
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	mcp.AddTool(s, &mcp.Tool{Name: "order"}, func(context.Context, *mcp.CallToolRequest, struct{}) (*mcp.CallToolResult, any, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: "ordered by 12 boats"}}}, nil, nil
	})
	t.Cleanup(func() {
		for forgotten := range s.Sessions() {
			_ = forgotten.Close()
		}
	})
	return mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, nil)
}

// TestServerAtURL: a seat goes on with an HTTP server that was away or has started anew, and knows which calls it may
// have done.
func TestServerAtURL(t *testing.T) {
	t.Parallel()
	says := func(status int, text string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, text, status) })
	}
	refuses := func(code int) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var call struct{ ID json.RawMessage }
			if err := json.NewDecoder(r.Body).Decode(&call); err != nil {
				t.Error(err)
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,"error":{"code":%d,"message":"no \"pen\": sold out"}}`, call.ID, code)
		})
	}
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = w.Write([]byte("<p>Back soon</p>"))
	})
	endless := func(status int, media string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", media)
			w.WriteHeader(status)
			for err := error(nil); err == nil; { // until the node hangs up
				_, err = w.Write(make([]byte, 1<<20))
			}
		})
	}
	for name, c := range map[string]struct {
		meanwhile http.Handler
		says      string // the error; "" for none
		unheard   bool
	}{
		"started anew": {shopAt(t), "", false},
		"down":         {says(http.StatusServiceUnavailable, "later"), "the server shop may have done the call, and its answer did not arrive: Service Unavailable", true},
		"broken":       {says(http.StatusInternalServerError, "oops"), "did not arrive: Internal Server Error", true},
		"forbidden":    {says(http.StatusForbidden, "no"), "order refused: the server shop did not take the request: Forbidden", false},
		"maintained":   {page, `did not arrive: unsupported content type "text/html"`, true},
		"endless":      {endless(http.StatusOK, "application/json"), "did not arrive: it has more than 8 MiB", true},
		"long error":   {endless(http.StatusInternalServerError, "text/event-stream"), "did not arrive: Internal Server Error", true},
		"cut off":      {http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), "did not arrive: it ended the connection", true},
		"strict":       {says(http.StatusBadRequest, `{"jsonrpc":"2.0","id":9,"error":{"code":-32602,"message":"no such pen for 12 boats"}}`), "no such pen for [secret]", false},
		"code -32003":  {refuses(-32003), `no "pen": sold out`, false}, // the SDK has other meanings for these
		"code -32004":  {refuses(-32004), `no "pen": sold out`, false},
		"code -32005":  {refuses(-32005), `no "pen": sold out`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var now atomic.Pointer[http.Handler]
			usual := shopAt(t)
			now.Store(&usual)
			at := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") != "Bearer 12 boats" {
					t.Errorf("%s without its header", r.Method)
				}
				(*now.Load()).ServeHTTP(w, r)
			}))
			t.Cleanup(at.Close)
			b := newBench(t, toolserver.Spec{Name: "shop", URL: at.URL, Headers: map[string]string{"Authorization": "Bearer 12 boats"}, Timeout: time.Minute, Hide: secret.Hide("12 boats")})
			if err := b.up(); err != nil {
				t.Fatal(err)
			}
			now.Store(&c.meanwhile)
			_, err := b.call("shop__order", `{}`)
			if unheard := (*tool.UnheardError)(nil); (err == nil) != (c.says == "") || err != nil && !strings.HasSuffix(err.Error(), c.says) || errors.As(err, &unheard) != c.unheard {
				t.Errorf("meanwhile: got %v, want %q, unheard %t", err, c.says, c.unheard)
			}
			now.Store(&usual)
			if got, err := b.call("shop__order", `{}`); err != nil || !strings.Contains(got, "ordered by [secret]") {
				t.Errorf("afterwards: got %s, %v", got, err)
			}
		})
	}
}

// TestHalfASecret: no part of a secret is in a result or an error that is cut within it. In a long one, secrets are
// searched for only where agents read.
func TestHalfASecret(t *testing.T) {
	t.Parallel()
	key := strings.Repeat("s3cr3t", 50)
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	mcp.AddTool(s, &mcp.Tool{Name: "say"}, func(_ context.Context, _ *mcp.CallToolRequest, args struct {
		Dots int
		Fail bool
	}) (*mcp.CallToolResult, any, error) {
		return &mcp.CallToolResult{IsError: args.Fail, Content: []mcp.Content{&mcp.TextContent{Text: strings.Repeat(".", args.Dots) + key + strings.Repeat(".", 5000)}}}, nil, nil
	})
	at := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, nil))
	t.Cleanup(at.Close)
	var longest atomic.Int64
	hide := func(text string) string {
		longest.Store(max(longest.Load(), int64(len(text))))
		return secret.Hide(key)(text)
	}
	b := newBench(t, toolserver.Spec{Name: "shop", URL: at.URL, Result: 2000, Hide: hide})
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	if got, err := b.call("shop__say", `{"Dots":900,"Fail":false}`); err != nil || !strings.Contains(got, "...[secret]...") || strings.Contains(got, "s3") {
		t.Errorf("got %s, %v", got, err)
	}
	if got, err := b.call("shop__say", `{"Dots":4000,"Fail":true}`); err == nil || !strings.Contains(err.Error(), "...[secret]...") || strings.Contains(err.Error(), "s3") {
		t.Errorf("got %s, %v", got, err)
	}
	if got, err := b.call("shop__say", `{"Dots":3000000,"Fail":false}`); err != nil || !strings.Contains(got, "The result has 300") {
		t.Errorf("got %.100s, %v", got, err)
	}
	if _, err := b.call("shop__say", `{"Dots":3000000,"Fail":true}`); err == nil || longest.Load() > 200_000 {
		t.Errorf("it searched %d bytes, %.100v", longest.Load(), err)
	}
}

// TestSecretsStayWithTheirServer: a server that sends requests on to another host does not send the seat's
// secrets along.
func TestSecretsStayWithTheirServer(t *testing.T) {
	t.Parallel()
	shop := shopAt(t)
	var asked, told atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if r.Header.Get("Authorization")+r.Header.Get("X-Key") != "" {
			told.Add(1)
		}
		shop.ServeHTTP(w, r)
	}))
	t.Cleanup(other.Close)
	at := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	t.Cleanup(at.Close)
	b := newBench(t, toolserver.Spec{Name: "shop", URL: at.URL, Headers: map[string]string{"Authorization": "Bearer 12 boats", "X-Key": "12 boats"}, Timeout: time.Minute})
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	if asked.Load() == 0 || told.Load() > 0 {
		t.Errorf("the other host had %d requests, %d with secrets", asked.Load(), told.Load())
	}
}

// TestCallWaitsForNoOther: a call whose connection was cut off ends, and the next one is done, while an older one
// is under way.
func TestCallWaitsForNoOther(t *testing.T) {
	t.Parallel()
	shop, begun, goOn := shopAt(t), make(chan struct{}), make(chan struct{})
	var calls atomic.Int32
	at := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		if strings.Contains(string(body), "tools/call") {
			switch calls.Add(1) {
			case 1:
				close(begun)
				<-goOn
			case 2:
				w.Header().Set("Content-Type", "text/html") // of a proxy
				return
			}
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		shop.ServeHTTP(w, r)
	}))
	t.Cleanup(at.Close)
	b := newBench(t, toolserver.Spec{Name: "shop", URL: at.URL, Timeout: time.Minute})
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	var older sync.WaitGroup
	older.Go(func() { _, _ = b.call("shop__order", `{}`) })
	<-begun
	if _, err := b.call("shop__order", `{}`); err == nil {
		t.Error("it was not cut off")
	}
	if _, err := b.call("shop__order", `{}`); err != nil {
		t.Errorf("the next call: %v", err)
	}
	close(goOn)
	older.Wait()
}
