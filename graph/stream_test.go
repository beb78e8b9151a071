package graph_test

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
)

// stream subscribes with server-sent events.
func (w *living) stream(t *testing.T, query string, variables vars) (*http.Response, *bufio.Reader) {
	t.Helper()
	r := request(query, variables)
	r.URL.Scheme, r.URL.Host, r.RequestURI = "http", "node", ""
	r.Header.Set("Accept", "text/event-stream")
	answer, err := (&http.Client{Transport: &http.Transport{DialContext: w.pipes.dial}}).Do(r.WithContext(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	return answer, bufio.NewReader(answer.Body)
}

// sent returns the next event, without signs of life.
func sent(t *testing.T, in *bufio.Reader) (name, data string) {
	t.Helper()
	for {
		line, err := in.ReadString('\n')
		switch {
		case err != nil:
			return "closed", err.Error()
		case strings.HasPrefix(line, "event: "):
			name = strings.TrimSpace(strings.TrimPrefix(line, "event: "))
		case strings.HasPrefix(line, "data:"):
			return name, strings.TrimSpace(strings.TrimPrefix(line, "data:"))
		}
	}
}

// TestStreamGoesOn proves that server-sent events go on after a cursor without a gap or a repeat,
// after a quiet time too.
func TestStreamGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		var got []string
		for after := cursorAt(3); len(got) < 9; {
			w.grow(t, 1) // while nobody listens
			answer, in := w.stream(t, followEvents, vars{"after": after})
			if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "text/event-stream" {
				t.Fatalf("got %s %v", answer.Status, answer.Header)
			}
			for i := range 3 {
				grown := make(chan struct{})
				go func() {
					defer close(grown)
					if i > 0 {
						time.Sleep(time.Minute) // with signs of life
						w.grow(t, 1)
					}
				}()
				name, data := sent(t, in)
				<-grown
				var event struct {
					Data struct {
						Events struct {
							Cursor string
							Node   struct{ Position string }
						}
					}
				}
				if err := json.Unmarshal([]byte(data), &event); name != "next" || err != nil {
					t.Fatalf("got %s %s: %v", name, data, err)
				}
				after = event.Data.Events.Cursor
				got = append(got, event.Data.Events.Node.Position)
			}
			_ = answer.Body.Close()
		}
		if want := []string{"4", "5", "6", "7", "8", "9", "10", "11", "12"}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// TestStreamSaysWhyItEnds proves that a client learns why there are no more events.
func TestStreamSaysWhyItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		answer, in := w.stream(t, followEvents, vars{"after": "xyz"})
		if name, data := sent(t, in); name != "next" || !strings.Contains(data, "BAD_REQUEST") {
			t.Errorf("a wrong cursor: got %s %s", name, data)
		}
		if name, _ := sent(t, in); name != "complete" {
			t.Errorf("behind the error: got %s, want complete", name)
		}
		_ = answer.Body.Close()

		answer, in = w.stream(t, followEvents, nil)
		synctest.Wait()
		w.taken.Store(tokens(t, "bob:fedcba9876543210 admin")())
		w.grow(t, 1)
		if name, data := sent(t, in); name != "next" || !strings.Contains(data, "sign in again") {
			t.Errorf("a token that was taken back: got %s %s", name, data)
		}
		if name, _ := sent(t, in); name != "complete" {
			t.Errorf("behind the error: got %s, want complete", name)
		}
		if rest, err := io.ReadAll(in); len(strings.TrimSpace(string(rest))) > 0 || err != nil {
			t.Errorf("behind the end: %q %v", rest, err)
		}
		_ = answer.Body.Close()
	})
}

// TestStreamSurvivesPanics proves that a fault ends one subscription, and not the node.
func TestStreamSurvivesPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := liveWith(t, graph.NewFailing)
		answer, in := w.stream(t, followEvents, nil)
		defer answer.Body.Close()
		if name, data := sent(t, in); name != "next" || !strings.Contains(data, "INTERNAL") {
			t.Errorf("got %s %s, want the error", name, data)
		}
		if name, _ := sent(t, in); name != "complete" {
			t.Errorf("behind the error: got %s, want complete", name)
		}
		if !w.logged.has("api_panicked") {
			t.Error("the fault was not logged")
		}
	})
}

// TestSubscriberSurvivesPanics proves the same of what reads the events.
func TestSubscriberSurvivesPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := liveWith(t, func(deps graph.Deps) http.Handler {
			tokens, asked := deps.Tokens, 0
			deps.Tokens = func() *graph.Tokens {
				if asked++; asked > 1 { // the first time is the request's
					panic("a fault")
				}
				return tokens()
			}
			return graph.New(deps)
		})
		answer, in := w.stream(t, followEvents, vars{"after": cursorAt(2)})
		defer answer.Body.Close()
		if name, data := sent(t, in); name != "next" || !strings.Contains(data, "INTERNAL") {
			t.Errorf("got %s %s, want the error", name, data)
		}
	})
}
