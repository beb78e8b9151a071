package toolserver_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// upWith returns a node whose seat is up with these servers.
func upWith(t *testing.T, specs ...toolserver.Spec) *bench {
	t.Helper()
	b := newBench(t, specs...)
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	return b
}

func bankAt(s *mcptest.Server) toolserver.Spec { return toolserver.Spec{Name: "bank", URL: s.URL} }

// turn begins a turn.
func (b *bench) turn() *tool.Kit {
	kit, _ := tool.NewKit(tool.Run{ID: "run"}, b.Tools("writer"))
	return kit
}

func outcome(err error) string {
	switch {
	case err == nil:
		return "MADE"
	case errors.As(err, new(*tool.UnheardError)):
		return "UNKNOWN"
	case errcode.Of(err) != nil:
		return "REFUSED"
	}
	return "FAILED"
}

// expect makes a call in a turn of its own, and checks its outcome and what the agent reads.
func (b *bench) expect(name, want, says string) {
	b.t.Helper()
	if got, err := b.call(name, `{}`); outcome(err) != want || !strings.Contains(fmt.Sprint(got, err), says) {
		b.t.Errorf("%s: got %s: %s, %v; want %s: %s", name, outcome(err), got, err, want, says)
	}
}

// TestCallsAreMadeAtMostOnce: among parallel calls that meet lost connections, 4xx, 5xx and restarts, the server sees
// none twice, and no outcome contradicts what it saw. The header invites net/http to replay requests.
func TestCallsAreMadeAtMostOnce(t *testing.T) {
	t.Parallel()
	seeds := uint64(8)
	if os.Getenv("TENURE_CASES") == "full" {
		seeds = 300
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			bank := mcptest.NewBank(t, seed, 64)
			kit := upWith(t, toolserver.Spec{Name: "bank", URL: bank.URL, Headers: map[string]string{"Idempotency-Key": "k"}}).turn()
			var mu sync.Mutex
			outcomes := map[string]string{}
			var calls errgroup.Group
			calls.SetLimit(8)
			for _, name := range bank.Tools {
				calls.Go(func() error {
					_, err := kit.Call(t.Context(), "bank__"+name, nil)
					mu.Lock()
					defer mu.Unlock()
					outcomes[name] = outcome(err)
					return nil
				})
			}
			calls.Wait()
			bank.Check(t, outcomes)
		})
	}
}

// TestRefusalsLeaveOtherCallsAlone: while a payment is under way, other calls are refused, and the server loses its
// sessions more often than a program may die. The payment is made once and gets its answer.
func TestRefusalsLeaveOtherCallsAlone(t *testing.T) {
	t.Parallel()
	begun, finish := make(chan struct{}, 9), make(chan struct{})
	var status atomic.Int32
	s := mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools("pay", "look")) },
		"tools/call": func(r *mcptest.Request) {
			if code := status.Swap(0); code != 0 {
				r.W.WriteHeader(int(code))
				return
			}
			if r.Stream("\n"); r.Params.Name == "pay" {
				begun <- struct{}{}
				<-finish
			}
			r.Stream("data: " + r.Response(mcptest.Text("ok")) + "\n\n")
		},
	})
	b := upWith(t, bankAt(s))
	var paying sync.WaitGroup
	paying.Go(func() { b.expect("bank__pay", "MADE", "ok") })
	<-begun
	for _, code := range []int{400, 401, 403, 413, 429} {
		status.Store(int32(code))
		b.expect("bank__look", "REFUSED", http.StatusText(code))
	}
	if _, total := s.Sessions(); total != 1 {
		t.Errorf("refusals led to %d sessions", total)
	}
	for _, code := range []int{404, 400, 404, 400, 404} {
		b.Tools("writer") // else the turn's listing would meet the restart, and not the call
		s.Restart(code)
		b.expect("bank__look", "MADE", "ok")
	}
	close(finish)
	if paying.Wait(); len(begun) > 0 {
		t.Error("the payment was made again")
	}
}

// TestStreamIsResumed after the last complete event, also through a failed attempt.
func TestStreamIsResumed(t *testing.T) {
	t.Parallel()
	response := make(chan string, 9)
	var resumes atomic.Int32
	s := mcptest.New(t, mcptest.Handlers{
		"tools/call": func(r *mcptest.Request) {
			response <- r.Response(mcptest.Text("paid"))
			r.Stream("retry: 1\nid: a\ndata:\n\nid: b\ndata: {")
		},
		http.MethodGet: func(r *mcptest.Request) {
			switch fmt.Sprint(resumes.Add(1), r.HTTP.Header.Get("Last-Event-ID")) {
			case "2a":
				r.Stream("id: b\n\n")
			case "3b":
				r.Stream("id: c\ndata: " + <-response + "\n\n")
			default:
				r.W.WriteHeader(http.StatusBadGateway)
			}
		},
	})
	if upWith(t, bankAt(s)).expect("bank__pay", "MADE", "paid"); len(response) > 0 {
		t.Error("the call was repeated")
	}
}

func TestResultsPassUnchanged(t *testing.T) {
	t.Parallel()
	const numbers = `{"content":[{"type":"new","n":1e400}],"structuredContent":{"z":1234567890123456789,"a":0.10}}`
	results := make(chan string, 1)
	spec := bankAt(mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) { r.Reply(<-results) }}))
	spec.Hide = secret.Hide("hunter2hunter2", "4111111111111111")
	b := upWith(t, spec)
	for _, c := range []struct{ result, outcome, says string }{
		{numbers, "MADE", numbers},
		{`{"structuredContent":{"code":"NO_FUNDS"},"isError":true}`, "FAILED", `{"code":"NO_FUNDS"}`},
		{`{"content":[{"type":"text","text":"caf\u00e9 \u0068unter2hunter2"}]}`, "MADE", "café [secret]"},
		{`{"structuredContent":{"card":4111111111111111}}`, "MADE", `"card":"[secret]"`},
		{`{"content":null}`, "MADE", `{"content":[]}`},
		{`[]`, "UNKNOWN", "not the result of a tool"},
	} {
		results <- c.result
		b.expect("bank__pay", c.outcome, c.says)
	}
}

// FuzzNormalize: respelling strings changes no value.
func FuzzNormalize(f *testing.F) {
	f.Add(`{"a\/\"":[1e999, "\ud83d\ude00\\u", ""]}`)
	decode := func(text string) (v any) {
		dec := json.NewDecoder(strings.NewReader(text))
		dec.UseNumber()
		dec.Decode(&v)
		return v
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := toolserver.Normalize([]byte(text))
		if json.Valid([]byte(text)) && !reflect.DeepEqual(decode(string(got)), decode(strings.ToValidUTF8(text, "\ufffd"))) {
			t.Errorf("got %s", got)
		}
	})
}

// serveSerially is a server that does one thing at a time, and ignores cancellation.
func serveSerially() {
	tools := []string{"pid", "jam", "ignore", "slow", "grow"}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var r mcptest.Request
		json.Unmarshal(lines.Bytes(), &r)
		switch r.Method + r.Params.Name {
		case "initialize":
			fmt.Fprintln(os.Stdout, r.Response(`{"protocolVersion":"2024-11-05"}`))
		case "tools/list":
			fmt.Fprintln(os.Stdout, r.Response(mcptest.Tools(tools...)))
		case "tools/calljam":
			<-time.After(time.Hour)
		case "tools/callslow": // longer than a probe
			<-time.After(2 * time.Second)
		case "tools/callgrow":
			tools = append(tools, "new")
			fmt.Fprintln(os.Stdout, `{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`)
			fallthrough
		case "tools/callpid", "tools/callnew":
			fmt.Fprintln(os.Stdout, r.Response(mcptest.Text(fmt.Sprint(os.Getpid()))))
		}
	}
}

// TestHungServerIsReplaced, and one that is only busy or has lost one call is not.
func TestHungServerIsReplaced(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tool     string
		calls    int
		replaced bool
	}{{"jam", 1, true}, {"ignore", 3, true}, {"ignore", 1, false}, {"slow", 1, false}} {
		t.Run(fmt.Sprint(c.tool, c.calls), func(t *testing.T) {
			t.Parallel()
			b := upWith(t, serves("scale", "serial"))
			before, _ := b.call("scale__pid", `{}`)
			for unanswered := 0; unanswered < c.calls; {
				const patience = 100 * time.Millisecond
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if c.tool == "slow" { // the agent gives up long before the call's timeout
					time.AfterFunc(patience, cancel)
				} else {
					ctx, cancel = context.WithTimeout(ctx, patience)
					defer cancel()
				}
				if _, err := b.turn().Call(ctx, "scale__"+c.tool, nil); outcome(err) == "UNKNOWN" {
					unanswered++
				}
			}
			if after, err := b.call("scale__pid", `{}`); err != nil || (after != before) != c.replaced {
				t.Errorf("got %s, then %s, %v; want replaced: %t", before, after, err, c.replaced)
			}
		})
	}
}

func TestServerHearsOfCancellation(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ids := make(chan string, 2)
	s := mcptest.New(t, mcptest.Handlers{
		"tools/call":              func(r *mcptest.Request) { ids <- string(r.ID); r.Stream("\n"); cancel(); <-r.HTTP.Context().Done() },
		"notifications/cancelled": func(r *mcptest.Request) { ids <- string(r.Params.RequestID) },
	})
	_, err := upWith(t, bankAt(s)).turn().Call(ctx, "bank__pay", nil)
	if called, canceled := <-ids, <-ids; called != canceled || outcome(err) != "UNKNOWN" {
		t.Errorf("call %s ended with %v, and %s was canceled", called, err, canceled)
	}
}

// TestOAuth: a token is reused until the server rejects it, and agents read neither it nor the client's secret.
func TestOAuth(t *testing.T) {
	t.Parallel()
	var issued, valid atomic.Int32
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		if got := r.HTTP.Header.Get("Authorization"); got == fmt.Sprint("Bearer access-token-", valid.Load()) {
			r.Reply(mcptest.Text(got))
		} else {
			r.W.WriteHeader(http.StatusUnauthorized)
		}
	}})
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		id, password, _ := r.BasicAuth()
		if id+":"+password != "clerk:right" || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "a b" || r.FormValue("resource") != s.URL {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":%q}`, r.FormValue("client_secret"))
			return
		}
		fmt.Fprintf(w, `{"access_token":"access-token-%d","expires_in":3600}`, issued.Add(1))
	}))
	t.Cleanup(login.Close)
	with := func(password string) toolserver.Spec {
		return toolserver.Spec{Name: "bank", URL: s.URL, Hide: secret.Hide(password), OAuth: &toolserver.ClientCredentials{TokenURL: login.URL, ClientID: "clerk", ClientSecret: password, Scopes: []string{"a", "b"}}}
	}
	b := upWith(t, with("right"))
	for _, token := range []int32{1, 1, 2} {
		valid.Store(token)
		b.expect("bank__pay", "MADE", "Bearer [secret]")
	}
	valid.Store(0)
	b.expect("bank__pay", "REFUSED", "rejects the OAuth access token")
	if err := newBench(t, with("wrong-password")).up(); !strings.Contains(fmt.Sprint(err), `"invalid_client" "[secret]"`) {
		t.Errorf("with a wrong secret: %v", err)
	}
}

func TestStartErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	for status, says := range map[int]string{401: "OAuth client credentials", 404: "legacy SSE", 405: "legacy SSE"} {
		s := mcptest.New(t, mcptest.Handlers{"initialize": func(r *mcptest.Request) { r.W.WriteHeader(status) }})
		if err := newBench(t, bankAt(s)).up(); !strings.Contains(fmt.Sprint(err), says) {
			t.Errorf("%d: got %v, want %q", status, err, says)
		}
	}
	silent := bankAt(mcptest.New(t, mcptest.Handlers{"initialize": func(r *mcptest.Request) { r.Stream("\n"); <-r.HTTP.Context().Done() }}))
	silent.StartTimeout = 20 * time.Millisecond
	if err := newBench(t, silent).up(); !strings.Contains(fmt.Sprint(err), "within 20ms (if it needs longer, raise its start_timeout)") {
		t.Errorf("got %v", err)
	}
}
