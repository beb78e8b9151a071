package steps_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// BenchmarkTurnStart times all that a model's turn reads of TURNS before it starts, with 1,000 and then with 100,000
// conversations of one seat stored. A move reads nothing of it.
func BenchmarkTurnStart(b *testing.B) {
	store := natstest.R1(b).Store(0)
	leveltest.Raise(b, store)
	w := steps.NewWriter(commands.New(broker.NewLog(store), store.Subjects(), owner), slog.Default())
	ended := make(chan error)
	go func() { ended <- w.Run(b.Context()) }()
	b.Cleanup(func() { <-ended })
	r := steps.Reader{Stream: store.Stream(events.StreamTurns), Subjects: store.Subjects(), Keep: func() time.Duration { return time.Hour }}
	stored, text := 0, strings.Repeat("x", 1000)
	for _, conversations := range []int{1000, 100_000} {
		for ; stored < conversations; stored++ {
			id := fmt.Sprint(stored)
			a := w.Begin("s", events.TurnAttempt{Run: id, Epoch: 1, Owner: owner, WorkKey: events.DigestAll(id), Conversation: id}, nil)
			a.Keep("", id, events.ExchangeKept{Messages: quoted(text)})
			if a.End(events.TurnStep{Text: text}, false); stored%500 == 499 {
				a.Sync(b.Context())
			}
		}
		for name, among := range map[string]int{"start-recent/": 1000, "start-any/": conversations} { // old ones come from disk
			b.Run(fmt.Sprint(name, conversations), func(b *testing.B) {
				for i := 0; b.Loop(); i++ {
					id := fmt.Sprint(conversations - 1 - i*7919%among)
					_, err := r.Work(b.Context(), "s", id, "new work")
					if kept, failed := r.Exchanges(b.Context(), "s", "", id, nil); len(kept) != 1 || err != nil {
						b.Fatal(len(kept), err, failed)
					}
				}
			})
		}
		b.Run(fmt.Sprint("show/", conversations), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				if all, err := r.Mail(b.Context(), "s", fmt.Sprint(i*7919%conversations)); len(all) != 1 {
					b.Fatal(len(all), err)
				}
			}
		})
		b.Run(fmt.Sprint("list/", conversations), func(b *testing.B) {
			for b.Loop() {
				if all, _, err := r.List(b.Context(), steps.Query{Handle: "s", Limit: 20}); len(all) != 20 {
					b.Fatal(len(all), err)
				}
			}
		})
	}

	// Each purge removes one of the oldest messages.
	below := uint64(1)
	for name, filter := range map[string]string{"purge": r.Subjects.Prefix() + ".turns.>", "purge-filtered": r.Subjects.Turns("", "", "", "")} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				below++
				if err := r.Stream.Purge(b.Context(), filter, below); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
