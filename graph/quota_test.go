package graph_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// TestSubscriptionsAreShared proves that tokens leave room for the subscriptions of others, also two together.
func TestSubscriptionsAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const bobsToken, catsToken = "fedcba9876543210", "0011223344556677"
		w := liveWith(t, func(deps graph.Deps) http.Handler { return graph.NewSharing(deps, 4, 100) })
		w.taken.Store(tokens(t, "ann:"+annsToken+" admin", "bob:"+bobsToken+" read", "cat:"+catsToken+" read")())
		client := &http.Client{Transport: &http.Transport{DialContext: w.pipes.dial}}
		subscribe := func(token, refusal string) io.Closer {
			r := request(followEvents, nil)
			r.URL.Scheme, r.URL.Host, r.RequestURI = "http", "node", ""
			r.Header.Set("Accept", "text/event-stream")
			r.Header.Set("Authorization", "Bearer "+token)
			answer, err := client.Do(r.WithContext(t.Context()))
			if err != nil {
				t.Fatal(err)
			}
			if refusal == "" {
				if answer.StatusCode != http.StatusOK {
					t.Errorf("got %s", answer.Status)
				}
				return answer.Body
			}
			text, err := io.ReadAll(answer.Body)
			if answer.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(text), refusal) {
				t.Errorf("got %s %s %v, want %q", answer.Status, text, err, refusal)
			}
			return answer.Body
		}
		first := subscribe(annsToken, "")
		defer subscribe(annsToken, "").Close()
		subscribe(annsToken, "ann has 2 clients with subscriptions on this node already")
		defer subscribe(bobsToken, "").Close()
		subscribe(bobsToken, "bob has 1")
		defer subscribe(catsToken, "").Close()
		subscribe(annsToken, "this node has 4 clients with subscriptions already")
		_ = first.Close()
		synctest.Sleep(time.Second) // the client first tries to read the body to its end
		subscribe(bobsToken, "bob has 1")
		subscribe(annsToken, "ann has 1")
	})
}

// TestSubscriptionsOfOneClient proves that a client counts for as much as it subscribes to.
func TestSubscriptionsOfOneClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := liveWith(t, func(deps graph.Deps) http.Handler { return graph.NewSharing(deps, 10, 2) })
		s := w.subscribe(t, followEvents, nil)
		defer s.conn.CloseNow()
		s.write(vars{"type": "subscribe", "id": "2", "payload": vars{"query": followEvents}})
		if got := s.read(); got.Type != "error" && got.Type != "next" || !strings.Contains(string(got.Payload), "ann has 1 subscriptions") {
			t.Errorf("got %s %s", got.Type, got.Payload)
		}
	})
}

// TestExportsAreShared proves that a token leaves room for the exports of others.
func TestExportsAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const bobsToken = "fedcba9876543210"
		w := history(t)
		deps := w.deps(t)
		deps.Events = silent{w}
		deps.Tokens = tokens(t, "ann:"+annsToken+" admin", "bob:"+bobsToken+" read")
		h := graph.New(deps)
		export := func(token string) string {
			r := httptest.NewRequest(http.MethodGet, "/events", nil)
			r.Header.Set("Authorization", "Bearer "+token)
			answer := httptest.NewRecorder()
			h.ServeHTTP(answer, r)
			return answer.Body.String()
		}
		var running sync.WaitGroup
		defer running.Wait()
		for range 2 {
			running.Go(func() { export(annsToken) })
		}
		synctest.Wait()
		if got := export(annsToken); !strings.Contains(got, "ann has 2 exports on this node already") {
			t.Errorf("a third of ann's: %s", got)
		}
		if got := export(bobsToken); !strings.Contains(got, "gave nothing") { // it ran
			t.Errorf("one of bob's: %s", got)
		}
	})
}

// slowly answers questions about pauses when it is told to.
type slowly struct {
	*world
	answer <-chan struct{}
}

func (s slowly) Paused(ctx context.Context, handle string, position uint64) *model.PausedTurn {
	<-s.answer
	return s.world.Paused(ctx, handle, position)
}

// TestOperationsAreShared proves that a token leaves places for the operations of others, however many it has waiting.
func TestOperationsAreShared(t *testing.T) {
	for name, query := range map[string]string{
		"cheap":  `{ pausedTurn(handle: "ada", position: "1") { state } }`,
		"costly": `{ pausedTurn(handle: "ada", position: "1") { state } __schema { queryType { name } } }`,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const bobsToken = "fedcba9876543210"
				w := acme(t)
				deps := w.deps(t)
				answer := make(chan struct{})
				deps.Operator, deps.Views = slowly{w, answer}, unlocked{w}
				deps.Tokens = tokens(t, "ann:"+annsToken+" admin", "bob:"+bobsToken+" read")
				h := graph.New(deps)
				var asking sync.WaitGroup
				defer asking.Wait()
				defer close(answer)
				for range 100 {
					asking.Go(func() { post(h, request(query, nil)) })
				}
				synctest.Wait()
				r := request(`{ __schema { queryType { name } } }`, nil)
				r.Header.Set("Authorization", "Bearer "+bobsToken)
				if got := post(h, r); got.code() != "" {
					t.Errorf("beside ann's: %.300s", got.Raw)
				}
			})
		})
	}
}

// unlocked lets queries run beside each other.
type unlocked struct{ *world }

func (u unlocked) View(_ context.Context, fn func(projections.Reader) error) error {
	return fn(served{projections.NewView(u.rows), u.world})
}
