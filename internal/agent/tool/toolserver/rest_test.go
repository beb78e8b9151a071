package toolserver_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const apiToken = "the token/ü"

// api is a seat with a REST server, whose operations get, post, delete and find take what is to happen as an argument.
type api struct {
	*bench
	shop   *httptest.Server
	giveUp atomic.Pointer[context.CancelFunc] // ends a slow call

	mu   sync.Mutex
	seen []string // each request's method, last segment and Idempotency-Key
}

func newAPI(t *testing.T, change func(*api, *toolserver.Spec)) *api {
	t.Helper()
	a := &api{}
	a.shop = httptest.NewServer(a)
	t.Cleanup(a.shop.Close)
	spec := toolserver.Spec{
		Name: "shop", URL: a.shop.URL + "/api", Headers: map[string]string{"X-Token": apiToken}, Hide: secret.Hide(apiToken), Reads: []string{"find"}, Result: 1000, Timeout: time.Minute,
	}
	for name, method := range map[string]string{"get": "GET", "post": "POST", "delete": "DELETE", "find": "POST"} {
		spec.Operations = append(spec.Operations, rest.Operation{Name: name, Method: method, Path: "/{do}", Args: []byte(`{"properties":{"do":{}}}`)})
	}
	if change != nil {
		change(a, &spec)
	}
	a.bench = newBench(t, spec)
	if err := a.up(); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	io.Copy(io.Discard, r.Body)
	do := path.Base(r.URL.Path)
	a.mu.Lock()
	a.seen = append(a.seen, strings.TrimSpace(r.Method+" "+do+" "+r.Header.Get("Idempotency-Key")))
	tokens := len(a.seen)
	a.mu.Unlock()
	switch status, _ := strconv.Atoi(do); do {
	case "hangup":
		panic(http.ErrAbortHandler)
	case "half":
		w.Header().Set("Content-Length", "100")
		io.WriteString(w, "{")
	case "slow":
		(*a.giveUp.Load())()
		<-r.Context().Done()
	case "echo":
		w.Header().Set("Link", "</2>; rel=next")
		fmt.Fprintf(w, `{"token":"%s","auth":%q}`, strings.NewReplacer("/", `\/`, "ü", `\u00fc`).Replace(r.Header.Get("X-Token")), r.Header.Get("Authorization"))
	case "escaped":
		io.WriteString(w, `"Gr\u00f6\u00dfe"`)
	case "latin":
		w.Header().Set("Content-Type", "text/plain; charset=iso-8859-1")
		io.WriteString(w, "Gr\xf6\xdfe")
	case "pdf":
		io.WriteString(w, "%PDF-1.7\x00")
	case "endless":
		for err := error(nil); err == nil; {
			_, err = io.WriteString(w, "words ")
		}
	case "above":
		http.Redirect(w, r, "/admin", http.StatusFound)
	case "climbs":
		http.Redirect(w, r, "/api/..;/200", http.StatusFound)
	case "bmw":
		w.Header().Set("Content-Type", "text/plain")
		io.WriteString(w, "BMW 320d")
	case "away":
		http.Redirect(w, r, strings.Replace(a.shop.URL, "127.0.0.1", "localhost", 1)+"/api/200", http.StatusFound)
	case "token":
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"access-token-%d","expires_in":3600}`, tokens)
	default:
		if status/100 == 3 {
			w.Header().Set("Location", "/api/200")
		}
		w.WriteHeader(status)
		io.WriteString(w, "body of "+do)
	}
}

// requests returns those since the last time.
func (a *api) requests() (all []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	all, a.seen = a.seen, nil
	return all
}

// do makes a call, and returns its outcome with what the agent reads.
func (a *api) do(ctx context.Context, name, what string) string {
	kit, _ := tool.NewKit(tool.Run{ID: "run"}, a.Tools("writer"))
	value, err := kit.Call(ctx, "shop__"+name, fmt.Appendf(nil, `{"do":%q}`, what))
	switch {
	case errors.As(err, new(*tool.UnheardError)):
		return "unknown: " + err.Error()
	case errcode.Of(err) != nil:
		return "refused: " + err.Error()
	case err != nil:
		return "failed: " + err.Error()
	}
	var result struct{ Content []struct{ Text string } }
	json.Unmarshal(value, &result)
	return fmt.Sprint("made: ", result.Content)
}

func TestRESTOutcomes(t *testing.T) {
	t.Parallel()
	a := newAPI(t, nil)
	for _, c := range []struct {
		name, do, outcome, says string
		requests                int
	}{
		{"post", "201", "made", "{body of 201}", 1},
		{"delete", "204", "made", "204 No Content", 1},
		{"post", "303", "unknown", "303 See Other\nLocation: /api/200", 1},
		{"post", "302", "unknown", "302 Found", 1},
		{"post", "307", "failed", "Location: /api/200", 1},
		{"post", "422", "failed", "422 Unprocessable Entity\nbody of 422", 1},
		{"post", "408", "unknown", "body of 408", 1},
		{"post", "503", "unknown", "503 Service Unavailable\nbody of 503", 1},
		{"post", "half", "unknown", "answered 200 OK, but the rest was lost", 1},
		{"post", "..", "refused", "has a . or ..", 0},
		{"find", "503", "failed", "body of 503", 1},
		{"find", "hangup", "failed", "gave no answer", 1},
		{"get", "503", "failed", "body of 503", 1},
		{"get", "307", "made", "body of 200", 2},
		{"get", "above", "failed", "Location: /admin", 1},
		{"get", "climbs", "failed", "302 Found", 1},
		{"get", "bmw", "made", "BMW 320d", 1},
		{"get", "away", "failed", "302 Found", 1},
		{"get", "echo", "made", `{{"token":"[secret]","auth":""}} {Link: </2>; rel=next}`, 1},
		{"get", "escaped", "made", "Größe", 1},
		{"get", "latin", "made", "Größe", 1},
		{"get", "pdf", "made", "a file of the type application/pdf", 1},
		{"get", "endless", "made", "too long. It begins with:\nwords words", 1},
	} {
		got, seen := a.do(t.Context(), c.name, c.do), a.requests()
		if !strings.HasPrefix(got, c.outcome) || !strings.Contains(got, c.says) || len(seen) != c.requests {
			t.Errorf("%s %s: got %q after %q, want %s with %q after %d requests", c.name, c.do, got, seen, c.outcome, c.says, c.requests)
		}
	}
}

// net/http would send such a request again if it went over a connection that had been used before.
func TestAWriteIsSentOnceToAServerThatHangsUp(t *testing.T) {
	t.Parallel()
	a := newAPI(t, nil)
	var keys []string
	for _, name := range []string{"post", "delete", "post"} {
		a.do(t.Context(), "get", "200")
		a.do(t.Context(), name, "200")
		a.requests()
		got, seen := a.do(t.Context(), name, "hangup"), a.requests()
		if len(seen) != 1 || len(strings.Fields(seen[0])) != 3 {
			t.Fatalf("the server saw %q, want one request with a key", seen)
		}
		key := strings.Fields(seen[0])[2]
		if !strings.HasPrefix(got, "unknown") || !strings.Contains(got, key) || slices.Contains(keys, key) {
			t.Errorf("%s: got %q with the key %s, after the keys %q", name, got, key, keys)
		}
		keys = append(keys, key)
	}
}

// Over HTTP/2, net/http repeats a request after some resets of its stream, even on a new connection.
func TestAWriteDoesNotUseHTTP2(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.EnableHTTP2 = true
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	defer server.Close()
	_, once := toolserver.NewRESTTransports(server.Client().Transport)
	response, err := (&http.Client{Transport: once}).Post(server.URL, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.ProtoMajor != 1 {
		t.Errorf("it went over %s", response.Proto)
	}
}

// It is not parallel, since another test could get the port that it has closed.
func TestAnAPIThatIsDownOrSlow(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	slow := newAPI(t, func(a *api, _ *toolserver.Spec) { a.giveUp.Store(&cancel) })
	if got := slow.do(ctx, "post", "slow"); !strings.HasPrefix(got, "unknown") {
		t.Errorf("a call that was given up: %s", got)
	}
	down := newAPI(t, func(a *api, _ *toolserver.Spec) { a.shop.Close() })
	if got := down.do(t.Context(), "post", "200"); !strings.HasPrefix(got, "refused") || !strings.Contains(got, "was not reached") {
		t.Errorf("a call without a connection: %s", got)
	}
}

func TestAFencedCallReachesNoAPI(t *testing.T) {
	t.Parallel()
	a := newAPI(t, nil)
	for name, passes := range map[string]int32{"get": 0, "post": 1} { // the second check follows the connecting
		var checks atomic.Int32
		ctx := tool.WithFence(t.Context(), func() error {
			if checks.Add(1) > passes {
				return errors.New("the lease has lapsed")
			}
			return nil
		})
		if got, seen := a.do(ctx, name, "200"), a.requests(); !strings.HasPrefix(got, "refused") || !strings.Contains(got, "lapsed") || len(seen) > 0 {
			t.Errorf("%s: got %q, and the server saw %q", name, got, seen)
		}
	}
}

func TestOnlyOperationsThatMayChangeSomethingAreOutside(t *testing.T) {
	t.Parallel()
	outside := map[string]bool{}
	for _, one := range newAPI(t, func(_ *api, s *toolserver.Spec) { s.Tools = []string{"get", "shop__post", "f*"} }).Tools("writer") {
		outside[one.Name] = one.Outside
		if one.Server() != "shop" || tool.Acts(one.Hints) != one.Outside {
			t.Errorf("%s is of the server %q, with the hints %s", one.Name, one.Server(), one.Hints)
		}
	}
	if got := fmt.Sprint(outside); got != "map[shop__find:false shop__get:false shop__post:true]" {
		t.Errorf("got %s", got)
	}
}

func TestARejectedTokenIsRenewedForTheNextCall(t *testing.T) {
	t.Parallel()
	a := newAPI(t, func(a *api, s *toolserver.Spec) {
		s.OAuth = &toolserver.ClientCredentials{TokenURL: a.shop.URL + "/token", ClientID: "id", ClientSecret: "client-secret"}
	})
	rejected, next := a.do(t.Context(), "post", "401"), a.do(t.Context(), "get", "echo")
	if seen := a.requests(); !strings.HasPrefix(rejected, "failed") || !strings.Contains(next, `"Bearer [secret]"`) || len(seen) != 4 || seen[2] != "POST token" {
		t.Errorf("got %q and %q after %q", rejected, next, seen)
	}
}
