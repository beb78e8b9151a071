package live_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const apiKey = "sk-0123456789abcdef"

// network has a bus for each of some hubs. With random set, it loses, repeats and delays messages and answers.
type network struct {
	t *testing.T

	mu       sync.Mutex
	handlers map[string]bus.Handler // by node and name
	holder   string
	frozen   string // a node that never answers
	random   *rand.Rand
	messages int
}

type fakeBus struct {
	*network
	node string
}

func (b fakeBus) Answer(name string, fn bus.Handler) { b.handlers[b.node+name] = fn }

func (b fakeBus) Inquire(ctx context.Context, node, name string, args, answer any) error {
	raw, _ := json.Marshal(args)
	if len(raw) > bus.MaxPayload {
		b.t.Errorf("%s has %d bytes", name, len(raw))
	}
	b.mu.Lock()
	fate, frozen := 0, node == b.frozen
	if b.messages++; b.random != nil {
		fate = b.random.IntN(8)
	}
	b.mu.Unlock()
	if frozen {
		<-ctx.Done()
	}
	if frozen || fate == 1 {
		return events.ErrUnavailable
	}
	reply, err := b.handlers[node+name](ctx, bus.Request{Args: raw})
	switch fate {
	case 2:
		return events.ErrUnavailable
	case 3:
		b.handlers[node+name](ctx, bus.Request{Args: raw})
	case 4:
		<-time.After(30 * time.Millisecond)
	}
	return errors.Join(err, json.Unmarshal(reply, answer))
}

func (n *network) set(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

// inNetwork runs a test with the hubs a, b and c, of which a holds the seats.
func inNetwork(t *testing.T, test func(t *testing.T, n *network, a, b, c *live.Hub)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{t: t, handlers: map[string]bus.Handler{}, holder: "a"}
		var hubs []*live.Hub
		for _, node := range []string{"a", "b", "c"} {
			hub := live.New(live.Config{
				Self: events.Incarnation(node + ":1"), Bus: fakeBus{n, node}, Secrets: func() []string { return []string{apiKey} },
				Holder: func(string) (node string) { n.set(func() { node = n.holder }); return node },
				Capped: func(handle string) bool { return handle == "capped" },
			})
			hub.Serve()
			hubs = append(hubs, hub)
		}
		var running sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		for _, hub := range hubs {
			running.Go(func() { hub.Run(ctx) })
		}
		defer running.Wait()
		defer cancel()
		test(t, n, hubs[0], hubs[1], hubs[2])
	})
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func watch(hub *live.Hub, id string) *live.Reader {
	return hub.Open(live.Key{Handle: "s", ID: id}, false)
}

func expect(t *testing.T, r *live.Reader, want string) {
	t.Helper()
	pass(10 * time.Millisecond)
	news, waiting := r.Next()
	if got := strings.TrimSpace(fmt.Sprint(news, " ", waiting)); got != want {
		t.Errorf("got %.200s, want %.200s", got, want)
	}
}

func TestReadersJoinLateAndSlowOnesLosePreviews(t *testing.T) {
	inNetwork(t, func(t *testing.T, n *network, a, b, c *live.Hub) {
		early, slow, other := watch(b, "1"), watch(b, "2"), watch(b, "3")
		watch(c, "1")
		pass(time.Millisecond)
		n.set(func() { n.frozen = "c" })
		w, end := a.Begin("s", 1, []string{"1", "2"})
		w.Text("Let me look.")
		w.Step("read")
		expect(t, early, "[{text Let me look.} {step read}]")
		w.Text("It left")
		expect(t, early, "[{reset } {text It left}]")
		w.Text(" today.")
		expect(t, watch(a, "1"), "[{step read} {text It left today.}]")
		end(nil)
		w.Text(" Too late.")
		expect(t, early, "[{text  today.}]")
		expect(t, slow, "[{step read} {text It left today.}]")
		expect(t, other, "[]")
	})
}

func TestANewAttemptResetsAndAFormerHolderIsNotHeard(t *testing.T) {
	inNetwork(t, func(t *testing.T, n *network, a, b, c *live.Hub) {
		r := watch(c, "1")
		w, end := a.Begin("s", 1, []string{"1"})
		w.Text("first")
		expect(t, r, "[{text first}]")
		end(errors.New("it failed"))
		pass(time.Second)
		expect(t, r, "[{reset }] queue")
		former, _ := a.Begin("s", 1, []string{"1"})
		former.Text("second")
		expect(t, r, "[{text second}]")
		n.set(func() { n.holder = "b" })
		w, _ = b.Begin("s", 2, []string{"1"})
		w.Text("third")
		pass(time.Second)
		expect(t, r, "[{reset } {text third}]")
		former.Text(" from the former")
		expect(t, r, "[]")
	})
}

func TestWaiting(t *testing.T) {
	inNetwork(t, func(t *testing.T, n *network, _, b, _ *live.Hub) {
		queued, capped := watch(b, "1"), b.Open(live.Key{Handle: "capped", ID: "1"}, false)
		expect(t, queued, "[]")
		expect(t, capped, "[] cap")
		pass(time.Second)
		expect(t, queued, "[] queue")
		n.set(func() { n.frozen = "a" })
		unknown := watch(b, "2")
		pass(5 * time.Second)
		expect(t, unknown, "[]")
		n.set(func() { n.holder = "" })
		pass(time.Second)
		expect(t, unknown, "[] queue")
	})
}

func TestSecretsStayOnTheHolder(t *testing.T) {
	inNetwork(t, func(t *testing.T, _ *network, a, b, _ *live.Hub) {
		r := watch(b, "1")
		w, end := a.Begin("s", 1, []string{"1"})
		w.Hide("token-of-this-run")
		for _, piece := range "Use " + apiKey + " or token-of-this-run" {
			w.Text(string(piece))
			pass(5 * time.Millisecond)
		}
		w.Call("curl " + apiKey)
		end(nil)
		expect(t, r, "[{text Use [secret] or } {step curl [secret]} {text [secret]}]")

		r = watch(b, "2")
		w, end = a.Begin("s", 1, []string{"2"})
		w.Text(apiKey[:10])
		end(errors.New("it died within the secret"))
		expect(t, r, "[]")

		w, end = a.Begin("s", 1, []string{"2"})
		w.Text("It is " + apiKey[:10])
		w.Text(apiKey[10:] + strings.Repeat("x", 2<<20)) // over the limit
		w.Text("more")
		end(nil)
		expect(t, r, "[{text It is }]")
	})
}

func TestFinishFetchesWhatTheCompletionOvertook(t *testing.T) {
	inNetwork(t, func(t *testing.T, n *network, a, b, _ *live.Hub) {
		long := strings.Repeat("<é\x01", 100_000) // JSON makes it much longer
		w, end := a.Begin("s", 1, []string{"1"})
		w.Text(long)
		end(nil)
		n.set(func() { n.holder = "" })
		r := watch(b, "1")
		r.Finish(t.Context(), "a", 1)
		if news, _ := r.Next(); len(news) != 1 || news[0].Text != long {
			t.Errorf("got %.100v", news)
		}
		r.Close()
		pass(time.Minute)
		r = watch(b, "1")
		r.Finish(t.Context(), "a", 1)
		expect(t, r, "[]") // nothing is kept
	})
}

func TestAnUnwatchedTurnSendsNothing(t *testing.T) {
	inNetwork(t, func(t *testing.T, n *network, a, b, _ *live.Hub) {
		r := watch(b, "1")
		pass(time.Second)
		r.Close()
		pass(10 * time.Second)
		n.set(func() { n.messages = 0 })
		w, end := a.Begin("s", 1, []string{"1"})
		w.Text("Hello")
		end(nil)
		if pass(10 * time.Second); n.messages > 0 {
			t.Errorf("%d messages", n.messages)
		}
	})
}

// Whatever the network does, a reader has a beginning of its own mail's text, and in the end all of it.
func TestReadersConvergeOnABadNetwork(t *testing.T) {
	for seed := range uint64(20) {
		inNetwork(t, func(t *testing.T, n *network, a, b, c *live.Hub) {
			random := rand.New(rand.NewPCG(seed, 1))
			n.set(func() { n.random = rand.New(rand.NewPCG(seed, 2)) })
			type mail struct {
				w           *preview.Writer
				r           *live.Reader
				drafts      []string
				text, shown string
			}
			all := make([]*mail, 5)
			for i := range all {
				all[i] = &mail{r: watch([]*live.Hub{a, b, c}[i%3], fmt.Sprint(i))}
				all[i].w, _ = a.Begin("s", 1, []string{fmt.Sprint(i)})
			}
			read := func(m *mail) {
				news, _ := m.r.Next()
				for _, e := range news {
					if m.shown += e.Text; e.Kind == preview.Reset {
						m.shown = ""
					}
				}
				if !strings.Contains("|"+strings.Join(append(m.drafts, m.text), "|"), "|"+m.shown) {
					t.Fatalf("seed %d: %q was never written", seed, m.shown)
				}
			}
			for step := range 400 {
				i := random.IntN(len(all))
				switch m := all[i]; random.IntN(20) {
				case 0:
					m.w.Reset()
					m.drafts, m.text = append(m.drafts, m.text), ""
				case 1:
					m.w, _ = a.Begin("s", 1, []string{fmt.Sprint(i)})
					m.drafts, m.text = append(m.drafts, m.text), ""
				default:
					m.w.Text(fmt.Sprint(step, " "))
					m.text += fmt.Sprint(step, " ")
				}
				pass(time.Duration(random.IntN(20)) * time.Millisecond)
				read(all[random.IntN(len(all))])
			}
			n.set(func() { n.random = nil })
			pass(2 * time.Second)
			for _, m := range all {
				if read(m); m.shown != m.text {
					t.Errorf("seed %d: got %q, want %q", seed, m.shown, m.text)
				}
			}
		})
	}
}

// BenchmarkUnwatchedTurn is what previews add to a turn that nobody watches.
func BenchmarkUnwatchedTurn(b *testing.B) {
	for _, pieces := range []int{0, 200} {
		b.Run(fmt.Sprint(pieces, "-pieces"), func(b *testing.B) {
			hub := live.New(live.Config{Self: "a:1"})
			b.ReportAllocs()
			for b.Loop() {
				w, end := hub.Begin("s", 1, []string{"1"})
				for range pieces {
					w.Text(" word")
				}
				end(nil)
			}
		})
	}
}

func TestManyWatchedTurnsTravelInFewerUpdates(t *testing.T) {
	for turns, want := range map[int][2]int{1: {100, 100}, 600: {7, 12}} {
		inNetwork(t, func(t *testing.T, _ *network, a, b, _ *live.Hub) {
			var writers []*preview.Writer
			var last *live.Reader
			for i := range turns {
				w, _ := a.Begin("s", 1, []string{fmt.Sprint(i)})
				writers, last = append(writers, w), watch(b, fmt.Sprint(i))
			}
			pass(500 * time.Millisecond)
			text, updates := "", 0
			for i := range 120 {
				for _, w := range writers {
					if i < 100 {
						w.Text("x ")
					}
				}
				pass(20 * time.Millisecond)
				news, _ := last.Next()
				for _, e := range news {
					text, updates = text+e.Text, updates+1
				}
			}
			if text != strings.Repeat("x ", 100) || updates < want[0] || updates > want[1] {
				t.Errorf("%d turns: %d updates with %q", turns, updates, text)
			}
		})
	}
}
