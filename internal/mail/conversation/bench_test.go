package conversation_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// crowd returns a desk whose conversations have three turns each, of about 200 bytes of mail and 400 of reply.
func crowd(b *testing.B, conversations int) *desk {
	d, r := newDesk(b), rand.New(rand.NewPCG(1, 1))
	d.rows = nil
	words := strings.Fields("the my order has not arrived yet could you please tell me when it will be shipped we are sorry for delay refund größe parcel")
	prose := func(n int) string {
		text := make([]string, n)
		for i := range text {
			text[i] = words[r.IntN(len(words))]
		}
		return strings.Join(text, " ")
	}
	for turn := range 3 {
		for i := range conversations {
			who := fmt.Sprintf("email:customer-%d@example.org", i)
			detail := events.TurnDetail{Conversation: "email:" + events.Digest(who)[:32], From: []string{who}, Name: fmt.Sprint("Customer ", i), Chains: []string{events.Digest(fmt.Sprint(who, turn))}}
			d.talk("shop", detail, fmt.Sprintf("%s A-%d.%d", prose(40), i, turn), prose(80))
		}
	}
	return d
}

// work feeds a store with the completions of a desk.
type work struct{ *desk }

func (work) Check(context.Context, badgerstore.Checkpoint) (string, error) { return "then", nil }

func (w work) Follow(ctx context.Context, from uint64, fn func(badgerstore.Batch) error) error {
	return w.store.Stream(events.StreamWork).Follow(ctx, from, []string{w.store.Subjects().Completions()}, func(batch []events.Message, caughtUp bool) error {
		decoded := make([]events.Recorded, len(batch))
		for i, m := range batch {
			decoded[i], _ = events.Decode(w.store.Subjects(), m)
		}
		return fn(badgerstore.Batch{Events: decoded, CaughtUp: caughtUp})
	})
}

// viewsOf returns views like those of a node.
func viewsOf(b *testing.B, d *desk) conversation.Views {
	s, err := badgerstore.Open(b.Context(), b.TempDir(), badgerstore.Options{Fleet: "acme", Streams: []events.Stream{events.StreamWork}})
	d.must(err)
	ended := make(chan error, 1)
	go func() { ended <- s.Project(b.Context(), work{d}, events.StreamWork) }()
	b.Cleanup(func() { <-ended; s.Close() })
	<-s.Ready()
	return func(_ context.Context, fn func(conversation.View) error) error {
		return s.View(func(v projections.View) error { return fn(v) })
	}
}

func heap() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// countWeek returns a call of Days whose last day has all the conversations, so that it can skip no file.
func countWeek(d *desk, conversations int) func(*testing.B) {
	starts := make([]time.Time, 7)
	for i := range starts {
		starts[i] = time.Now().AddDate(0, 0, i-len(starts))
	}

	return func(b *testing.B) {
		days, err := d.index.Days(b.Context(), starts, nil)
		if err != nil {
			b.Fatal(err)
		}
		if got := len(days[6].Conversations); got != conversations {
			b.Fatalf("%d conversations, want %d", got, conversations)
		}
	}
}

// BenchmarkFind times an index whose files are on disk, beside a broker in memory. A node does "start" in
// the background; "start and search" is a search that comes before it has begun.
func BenchmarkFind(b *testing.B) {
	for _, size := range []int{5000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			d := crowd(b, size)
			views := viewsOf(b, d)
			run := func(name string, fn func(*testing.B)) {
				b.Run(name, func(b *testing.B) {
					for b.Loop() {
						fn(b)
					}
				})
			}
			find := func(q conversation.Query, want int) func(*testing.B) {
				q.Seats, q.Limit = func(string) bool { return true }, 30
				return func(b *testing.B) {
					if found, err := d.index.Find(b.Context(), views, d.open, q); err != nil || len(found.Items) != want {
						b.Fatal(len(found.Items), err)
					}
				}
			}
			start := func(b *testing.B) {
				for d.restart(); d.index.Sync(b.Context()) != nil; { // each call gives up after a few seconds
					b.Log("still indexing")
				}
			}
			rare := find(conversation.Query{Search: "A-17.0"}, 1)
			start(b)

			run("build", func(b *testing.B) { d.must(os.RemoveAll(d.dir)); start(b) })
			run("start", start)
			run("start and search", func(b *testing.B) { d.restart(); rare(b) })
			run("rare word", rare)
			run("common words", find(conversation.Query{Search: "order refund grosse"}, 30))
			run("first page", find(conversation.Query{}, 30))
			run("no failures", find(conversation.Query{State: outcome.Failed}, 0))
			run("days", countWeek(d, size))

			run("erasure", func(b *testing.B) {
				d.add(events.StreamFleet, events.ErasureFound{ID: "era-5f1c0a9b3d7e2c48", WorkUpTo: d.count, Mail: []string{events.MailToken("shop", "m1")}})
				d.must(d.index.Sync(b.Context()))
			})
			b.Run("size", func(b *testing.B) {
				d.restart()
				empty := heap()
				start(b)
				b.ReportMetric((heap()-empty)/float64(size), "memory-B/conversation")
				b.ReportMetric(float64(len(d.disk()))/float64(size), "disk-B/conversation")
			})
		})
	}
}
