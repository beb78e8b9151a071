package graph_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/projections"
)

// living is a world whose view follows its log.
type living struct {
	*world
	position atomic.Uint64
	pipes    *pipes
	taken    atomic.Pointer[graph.Tokens]
}

// live serves a fleet with three events to the test, which runs in a bubble.
func live(t *testing.T) *living { return liveWith(t, graph.New) }

func liveWith(t *testing.T, handler func(graph.Deps) http.Handler) *living {
	w := &living{world: history(t), pipes: newPipes()}
	w.position.Store(3)
	w.taken.Store(tokens(t, "ann:"+annsToken+" admin")())
	deps := w.deps(t)
	deps.Views, deps.Tokens = w, w.taken.Load
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- graph.Serve(ctx, w.pipes, handler(deps), slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() {
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return w
}

func (w *living) Copy(events.Stream) projections.Copy {
	return projections.Copy{Stream: events.StreamFleet, State: projections.CopyCurrent, Position: w.position.Load()}
}

// grow stores n events, of ada and bob in turn, as a node's view takes them in.
func (w *living) grow(t *testing.T, n int) {
	var batch []events.Recorded
	for range n {
		seq := w.position.Load() + 1
		e := events.SeatEstablished{Handle: []string{"ada", "bob"}[seq%2], Epoch: 1, Owner: nodeA}
		m := stored(t, events.StreamFleet, seq, e)
		w.store(events.StreamFleet, m)
		w.position.Store(seq)
		batch = append(batch, events.Recorded{Stream: events.StreamFleet, Seq: seq, Subject: m.Subject, At: m.At, Event: e})
	}
	w.feed.Add(batch)
	w.feed.Add(batch) // as a view does that is made anew
}

// socket is a client of graphql-transport-ws with one subscription.
type socket struct {
	t    *testing.T
	conn *websocket.Conn
}

const followEvents = `subscription($after: String, $filter: EventFilter) { events(after: $after, filter: $filter) { cursor node { position type handle } } }`

func (w *living) subscribe(t *testing.T, query string, variables vars) *socket {
	s := &socket{t: t, conn: w.dial(t)}
	s.subscribe(query, variables)
	return s
}

func (s *socket) subscribe(query string, variables vars) {
	s.write(vars{"type": "connection_init"})
	if got := s.read(); got.Type != "connection_ack" {
		s.t.Errorf("got %v, want connection_ack", got)
	}
	s.write(vars{"type": "subscribe", "id": "1", "payload": vars{"query": query, "variables": variables}})
}

func (w *living) dial(t *testing.T) *websocket.Conn {
	transport := &http.Transport{DialContext: w.pipes.dial}
	conn, r, err := websocket.Dial(t.Context(), "ws://node/graphql", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: transport}, Subprotocols: []string{"graphql-transport-ws"},
		HTTPHeader: http.Header{"Authorization": {"Bearer " + annsToken}},
	})
	if err != nil {
		t.Fatal(err, r)
	}
	return conn
}

func (s *socket) write(message vars) {
	text, err := json.Marshal(message)
	if err == nil {
		err = s.conn.Write(s.t.Context(), websocket.MessageText, text)
	}
	if err != nil {
		s.t.Error(err)
	}
}

// said is what a node says to a subscriber.
type said struct {
	Type    string          `json:"type"`
	Payload json.RawMessage `json:"payload"`
}

func (s *socket) read() (got said) {
	for got.Type == "" || got.Type == "ping" {
		_, text, err := s.conn.Read(s.t.Context())
		if err == nil {
			err = json.Unmarshal(text, &got)
		}
		if err != nil {
			return said{Type: "closed", Payload: json.RawMessage(err.Error())}
		}
	}
	return got
}

// next returns the next event, or fails the test.
func (s *socket) next() (cursor string, position int) {
	got := s.read()
	var next struct {
		Data struct {
			Events struct {
				Cursor string
				Node   struct{ Position string }
			}
		}
	}
	if err := json.Unmarshal(got.Payload, &next); err != nil || got.Type != "next" {
		s.t.Errorf("got %s %s: %v", got.Type, got.Payload, err)
		return "", 0
	}
	position, _ = strconv.Atoi(next.Data.Events.Node.Position)
	return next.Data.Events.Cursor, position
}

// TestSubscribersMissNothing has 500 clients follow a log that grows. Each loses its
// connection at another event, stays away for a while, and goes on after its cursor: it gets
// every event once.
func TestSubscribersMissNothing(t *testing.T) {
	const clients, last = 500, 20
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		var all sync.WaitGroup
		for i := range clients {
			all.Go(func() {
				cursor, reached := "", 0
				s := w.subscribe(t, followEvents, vars{"after": cursorAt(0)})
				for reached < last {
					was := reached
					if cursor, reached = s.next(); reached != was+1 {
						t.Errorf("client %d got event %d after %d", i, reached, was)
						break
					}
					if reached == 1+i%(last-1) {
						s.conn.CloseNow()
						time.Sleep(time.Duration(i%7) * time.Second)
						s = w.subscribe(t, followEvents, vars{"after": cursor})
					}
				}
				s.conn.CloseNow()
			})
		}
		for w.position.Load() < last {
			time.Sleep(time.Second)
			w.grow(t, 3)
		}
		all.Wait()
	})
}

// cursorAt is the cursor of the event at a position.
func cursorAt(position int) string { return graph.EventCursor(uint64(position)) }

// TestSlowSubscriber proves that a client that does not read is told so, and misses nothing
// when it comes again.
func TestSlowSubscriber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		s := w.subscribe(t, followEvents, nil)
		synctest.Wait()
		w.grow(t, 10)
		synctest.Wait()
		w.grow(t, 5000)
		cursor, reached := "", 3
		for range 10 {
			cursor, reached = s.next()
		}
		if got := s.read(); got.Type != "error" || !strings.Contains(string(got.Payload), "faster than you read") {
			t.Errorf("after event %d: got %s %s", reached, got.Type, got.Payload)
		}
		s.conn.CloseNow()
		s = w.subscribe(t, followEvents, vars{"after": cursor})
		for want := reached + 1; want <= reached+1500; want++ {
			if _, got := s.next(); got != want {
				t.Fatalf("got event %d, want %d", got, want)
			}
		}
		s.conn.CloseNow()
	})
}

// TestSubscriptionsFilter proves that only those events come that were asked for.
func TestSubscriptionsFilter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		s := w.subscribe(t, followEvents, vars{"after": cursorAt(1), "filter": vars{"handle": "ada", "types": []string{"seat-established"}}})
		var got []int
		for range 3 {
			_, position := s.next()
			got = append(got, position)
			if position == 3 {
				w.grow(t, 4)
			}
		}
		if want := []int{3, 4, 6}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		s.conn.CloseNow()
	})
}

// TestSubscriptionsRefuse proves that a subscription that cannot work says why.
func TestSubscriptionsRefuse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		for _, c := range []struct {
			query string
			vars  vars
			want  string
		}{
			{followEvents, vars{"after": "xyz"}, "BAD_REQUEST"},
			{followEvents, vars{"after": cursorAt(9)}, "beyond the newest, 3"},
			{followEvents, vars{"filter": vars{"types": []string{"seat-renewed"}}}, "is not shown here"},
			{followEvents, vars{"filter": vars{"types": []string{"seat-cliamed"}}}, "is not shown here"},
			{followEvents, vars{"filter": vars{"handle": "A b"}}, "filter.handle"},
			{`{ asOf { position } }`, nil, "with POST"},
		} {
			s := w.subscribe(t, c.query, c.vars)
			if got := s.read(); !strings.Contains(string(got.Payload), c.want) {
				t.Errorf("%v: got %s %s, want %s", c.vars, got.Type, got.Payload, c.want)
			}
			s.conn.CloseNow()
		}
		w.drop(events.StreamFleet, 1)
		w.first[events.StreamFleet] = 3
		s := w.subscribe(t, followEvents, vars{"after": cursorAt(1)})
		if got := s.read(); !strings.Contains(string(got.Payload), "BEFORE_HISTORY") {
			t.Errorf("got %s %s", got.Type, got.Payload)
		}
		s.conn.CloseNow()
	})
	if got := ask(t, history(t), `subscription { events { cursor } }`, nil); got.Status != http.StatusBadRequest || !strings.Contains(got.Raw, "WebSocket") {
		t.Errorf("over POST: %d %s", got.Status, got.Raw)
	}
}

// TestSubscriptionEndsWithItsToken proves that a client whose token is taken no more gets no
// further event.
func TestSubscriptionEndsWithItsToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := live(t)
		s := w.subscribe(t, followEvents, nil)
		synctest.Wait()
		w.grow(t, 1)
		s.next()
		w.taken.Store(tokens(t, "bob:fedcba9876543210 admin")())
		w.grow(t, 1)
		if got := s.read(); got.Type != "error" || !strings.Contains(string(got.Payload), "sign in again") {
			t.Errorf("got %s %s", got.Type, got.Payload)
		}
		s.conn.CloseNow()
	})
}

// TestAsOfCursor proves that a subscription goes on where an answer ends.
func TestAsOfCursor(t *testing.T) {
	got := ask(t, acme(t), `{ asOf { position cursor } }`, nil)
	if want := fmt.Sprintf(`{"asOf":{"position":"21","cursor":%q}}`, cursorAt(21)); string(got.Data) != want {
		t.Errorf("got %s %s, want %s", got.Data, got.Raw, want)
	}
}
