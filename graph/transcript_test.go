package graph_test

import (
	"bufio"
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// Read has one line of every seat, and tells a follower what the test writes.
func (w *world) Read(ctx context.Context, handle string, follow bool, fn func([]graph.TranscriptEntry) error) error {
	if w.closed != nil {
		return w.closed
	}
	err := fn([]graph.TranscriptEntry{{Kind: graph.TranscriptLine, At: start, Owner: nodeA, Number: 1, Epoch: 2, Event: "mail-1", Text: "<" + handle + ">"}})
	for err == nil && follow {
		select {
		case more := <-w.written:
			err = fn(more)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return err
}

// TestTranscript: an entry is a line of the answer, a seat whose runner writes nothing says so, and what
// cannot be answered is an error like those of GraphQL.
func TestTranscript(t *testing.T) {
	t.Parallel()
	const line = `{"kind":"line","at":"2030-01-02T03:04:05Z","owner":"node-a:0000000a","number":1,"epoch":2,"event":"mail-1","text":"<ada>"}` + "\n"
	w := acme(t)
	got := get(graph.New(w.deps(t)), "/transcript?seat=ada")
	if want := `{"kind":"nothing","text":"the seat has the runner echo, which writes nothing"}` + "\n" + line; got.Code != http.StatusOK || got.Body.String() != want {
		t.Errorf("got %d %s, want %s", got.Code, got.Body, want)
	}
	for target, want := range map[string]string{
		"/transcript":                       `the company has no seat \"\"`,
		"/transcript?seat=adda":             "did you mean ada?",
		"/transcript?seat=zoe":              "a human has this role",
		"/transcript?seat=ada&follow=often": "write true or false",
		"/transcript?seat=ada&seat=bob":     "each once",
	} {
		if got := get(graph.New(w.deps(t)), target); got.Code != http.StatusBadRequest || !strings.Contains(got.Body.String(), want) {
			t.Errorf("%s: got %d %s, want %q", target, got.Code, got.Body, want)
		}
	}
	w.closed = events.ErrUnavailable
	if got := get(graph.New(w.deps(t)), "/transcript?seat=ada"); got.Code != http.StatusServiceUnavailable {
		t.Errorf("without an answer: got %d %s", got.Code, got.Body)
	}
}

// TestTranscriptFollower: who follows gets each entry at once, until the token is taken no more.
func TestTranscriptFollower(t *testing.T) {
	t.Parallel()
	w := acme(t)
	w.written = make(chan []graph.TranscriptEntry)
	deps := w.deps(t)
	before := deps.Tokens()
	after := tokens(t, "bob:fedcba9876543210 admin")()
	var revoked atomic.Bool
	deps.Tokens = func() *graph.Tokens {
		if revoked.Load() {
			return after
		}
		return before
	}
	server := httptest.NewServer(graph.New(deps))
	defer server.Close()
	defer server.Client().CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/transcript?seat=ada&follow=true", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := server.Client().Do(asAnn(r))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	in := bufio.NewScanner(answer.Body)
	reads := func(want string) {
		t.Helper()
		if !in.Scan() || !strings.Contains(in.Text(), want) {
			t.Fatalf("got %q, %v, want %q", in.Text(), in.Err(), want)
		}
	}
	reads("echo")
	reads("<ada>")
	w.written <- []graph.TranscriptEntry{{Text: "more"}}
	reads("more")
	revoked.Store(true)
	w.written <- []graph.TranscriptEntry{{Text: "not for you"}}
	if in.Scan() || in.Err() == nil {
		t.Errorf("after the token was withdrawn: %q, %v", in.Text(), in.Err())
	}
}
