package conversation_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/work/conversation"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// turns feeds a store.
type turns []events.Recorded

func (turns) Check(context.Context, badgerstore.Checkpoint) (string, error) { return "then", nil }

func (all turns) Follow(ctx context.Context, _ uint64, fn func(badgerstore.Batch) error) error {
	for batch := range slices.Chunk(all, 500) {
		if err := fn(badgerstore.Batch{Events: batch, CaughtUp: batch[len(batch)-1].Seq == uint64(len(all))}); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// onlyWork is a view of a store that does not follow FLEET.
type onlyWork struct{ projections.View }

func (onlyWork) ErasedUpTo() (uint64, error) { return 0, nil }

func storeOf(b *testing.B, conversations uint64) *badgerstore.Store {
	b.Helper()
	var all turns
	for i := range conversations {
		who := fmt.Sprintf("email:customer-%d@example.org", i)
		all = append(all, completed(i+1, "shop", events.TurnDetail{Conversation: "email:" + events.Digest(who)[:32], From: []string{who}, Name: fmt.Sprint("Customer ", i)}))
	}
	s, err := badgerstore.Open(b.Context(), b.TempDir(), badgerstore.Options{Fleet: "acme", Streams: []events.Stream{events.StreamWork}})
	if err != nil {
		b.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Project(b.Context(), all, events.StreamWork) }()
	b.Cleanup(func() { <-ended; s.Close() })
	<-s.Ready()
	return s
}

// BenchmarkFind compares requests at two sizes. A cold index is that of a node that nobody has asked yet.
func BenchmarkFind(b *testing.B) {
	every := func(string) bool { return true }
	page, search := conversation.Query{Seats: every, Limit: 30}, conversation.Query{Seats: every, Limit: 30, Search: "customer-17@"}
	for _, size := range []uint64{1000, 100_000} {
		s, warm := storeOf(b, size), new(conversation.Index)
		run := func(name string, fn func(*testing.B, conversation.View)) {
			b.Run(fmt.Sprint(name, "/", size), func(b *testing.B) {
				for b.Loop() {
					if err := s.View(func(v projections.View) error { fn(b, onlyWork{v}); return nil }); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		run("first page, cold", func(b *testing.B, v conversation.View) {
			if found, err := new(conversation.Index).Find(v, conversation.Open{}, page); err != nil || len(found.Items) != page.Limit {
				b.Fatal(found, err)
			}
		})
		find := func(b *testing.B, v conversation.View) {
			if all := list(b, warm, v, conversation.Open{}, search); len(all) != 1 {
				b.Fatal(all)
			}
		}
		run("search, cold", func(b *testing.B, v conversation.View) { warm = new(conversation.Index); find(b, v) })
		run("search", find)
		run("no failures", func(b *testing.B, v conversation.View) {
			list(b, warm, v, conversation.Open{}, conversation.Query{State: outcome.Failed})
		})
	}
}
