package broker_test

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// patterns say which reads a deposed leader answers before its successor does. Each repeats for ever.
var patterns = []string{"x.", ".x", "xx.", "x.x", ".xx", "..x", "xxx.", ".x.xx"}

func byPattern(pattern string) func() bool {
	reads := 0

	return func() bool {
		reads++
		return pattern[(reads-1)%len(pattern)] == 'x'
	}
}

func always() bool { return true }

// clustered runs fn with two nodes of a cluster whose streams are marked.
func clustered(t *testing.T, fn func(t *testing.T, a, b node)) {
	t.Helper()
	bubble(t, func(t *testing.T, a, b node) {
		a.Cluster()
		if _, err := (broker.Marker{Store: b, Source: "b:00000001"}).Mark(t.Context()); err != nil {
			t.Fatal(err)
		}
		fn(t, a, b)
	})
}

// besideDeposed runs fn for each pattern. depose leaves a with a deposed leader of that stream.
func besideDeposed(t *testing.T, st events.Stream, fn func(t *testing.T, a, b node, depose func())) {
	t.Helper()
	for _, pattern := range patterns {
		t.Run(pattern, func(t *testing.T) {
			clustered(t, func(t *testing.T, a, b node) {
				fn(t, a, b, func() { a.Depose(st, byPattern(pattern)) })
			})
		})
	}
}

func put(t *testing.T, store broker.Store, st events.Stream, subject string) uint64 {
	t.Helper()
	seq, err := store.Stream(st).Append(t.Context(), write(subject, "x", nil))
	if err != nil {
		t.Fatal(err)
	}

	return seq
}

func endOf(t *testing.T, store broker.Store, st events.Stream) uint64 {
	t.Helper()
	info, err := store.Stream(st).Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	return info.Last
}

func markMail(t *testing.T, n node) events.StreamIdentity {
	t.Helper()
	id, err := broker.Marker{Store: n, Source: "b:00000001"}.MarkStream(t.Context(), events.StreamMail)
	if err != nil {
		t.Fatal(err)
	}

	return id
}

func TestADeposedLeaderHidesNoCompletion(t *testing.T) {
	for name, complete := range map[string]func(t *testing.T, a, b node, subject string) uint64{
		"its own": func(t *testing.T, a, _ node, subject string) uint64 { return put(t, a, events.StreamWork, subject) },
		"an earlier holder's": func(t *testing.T, a, b node, subject string) uint64 {
			defer a.log.Inherit(7)
			return put(t, b, events.StreamWork, subject)
		},
	} {
		t.Run(name, func(t *testing.T) {
			besideDeposed(t, events.StreamWork, func(t *testing.T, a, b node, depose func()) {
				depose()
				done := complete(t, a, b, grammar.Work("ada", "e1"))
				work := a.Stream(events.StreamWork)

				for range 4 {
					if m, err := work.Last(t.Context(), grammar.Work("ada", "e1")); err != nil || m.Seq != done {
						t.Errorf("got %d, %v, want %d", m.Seq, err, done)
					}
					if _, err := work.Last(t.Context(), grammar.Work("ada", "e2")); !errors.Is(err, events.ErrNotFound) {
						t.Errorf("of other work: %v", err)
					}
				}
			})
		})
	}
}

// Unknown is not "not done", whether the marker is stored or not.
func TestOnlyADeposedLeaderAnswers(t *testing.T) {
	for _, refusal := range []error{nil, events.ErrBusy, events.ErrUnknown} {
		clustered(t, func(t *testing.T, a, b node) {
			a.Depose(events.StreamWork, always)
			put(t, b, events.StreamWork, grammar.Work("ada", "e1"))
			if refusal != nil {
				a.Faults.Refuse(events.StreamWork, anything, 100, refusal)
			}
			a.log.Inherit(7)

			_, err := a.log.Last(t.Context(), events.StreamWork, grammar.Work("ada", "e1"))
			if !errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrNotFound) {
				t.Errorf("with the refusal %v: got %v, want ErrUnavailable", refusal, err)
			}
		})
	}
}

func TestSeatsShareTheMarkerOfTheirClaims(t *testing.T) {
	clustered(t, func(t *testing.T, a, b node) {
		var claims []uint64
		for range 100 {
			claims = append(claims, put(t, a, events.StreamFleet, grammar.Tenure(ada)))
		}
		before := endOf(t, b, events.StreamWork)
		a.Faults.Delay(time.Millisecond)

		ask := func(claimed uint64) {
			a.log.Inherit(claimed)
			_, err := a.log.Last(t.Context(), events.StreamWork, grammar.Work("ada", strconv.FormatUint(claimed, 10)))
			if !errors.Is(err, events.ErrNotFound) {
				t.Error(err)
			}
		}
		var seats sync.WaitGroup
		for _, claimed := range claims[:99] {
			seats.Go(func() { ask(claimed) })
		}
		seats.Wait()

		requests := a.Received()
		ask(claims[99]) // a seat that slept
		if got := a.Received() - requests; got != 2 {
			t.Errorf("a later question takes %d requests, want 2", got)
		}
		if got := endOf(t, b, events.StreamWork) - before; got != 1 {
			t.Errorf("%d markers, want 1", got)
		}

		ask(put(t, a, events.StreamFleet, grammar.Tenure(ada)))
		if got := endOf(t, b, events.StreamWork) - before; got != 2 {
			t.Errorf("%d markers after another claim, want 2", got)
		}
	})
}

// A cursor that passes a marker without noting it takes MAIL for another stream ever after.
func TestADeposedLeaderHidesNoMarker(t *testing.T) {
	besideDeposed(t, events.StreamMail, func(t *testing.T, a, b node, depose func()) {
		mail := broker.NewMailboxes(a)
		known, err := mail.Advance(t.Context(), events.StreamIdentity{}, 1)
		if err != nil {
			t.Fatal(err)
		}

		depose()
		want := markMail(t, b)
		read := put(t, b, events.StreamMail, grammar.Mail("ada", events.Inbox))
		for _, newer := range []bool{false, false, false, true, false, false} {
			if newer {
				markMail(t, b)
			}
			a.Faults.Replicas(known.MarkerSeq)
			if got, err := mail.Advance(t.Context(), known, read); err != nil || got != want {
				t.Fatalf("got %v, %v, want %v", got, err, want)
			}
		}
	})
}

func TestADeposedLeaderIsNoSwappedStream(t *testing.T) {
	besideDeposed(t, events.StreamMail, func(t *testing.T, a, b node, depose func()) {
		depose()
		known := markMail(t, b)
		read := put(t, b, events.StreamMail, grammar.Mail("ada", events.Inbox))

		for range 4 {
			if err := broker.CheckIdentity(t.Context(), a, events.StreamMail, known, read); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestAMarkerShowsThatAStreamWasSetBack(t *testing.T) {
	clustered(t, func(t *testing.T, a, b node) {
		known := markMail(t, b)
		var read uint64
		for range 5 {
			read = put(t, b, events.StreamMail, grammar.Mail("ada", events.Inbox))
		}
		a.Restore(events.StreamMail, known.MarkerSeq)

		for range 3 {
			var wrong *broker.IdentityError
			if err := broker.CheckIdentity(t.Context(), a, events.StreamMail, known, read); !errors.As(err, &wrong) || wrong.Reason != broker.Shorter {
				t.Fatalf("got %v, want a shorter stream", err)
			}
		}
		if got := endOf(t, a, events.StreamMail); got != known.MarkerSeq+1 {
			t.Errorf("%d markers, want 1", got-known.MarkerSeq)
		}
		if got := endOf(t, b, events.StreamMail); got >= read {
			t.Errorf("for the writer, the stream ends at %d", got)
		}
	})
}

func TestAMarkerDoesNotHideTheSetbackThatItShows(t *testing.T) {
	clustered(t, func(t *testing.T, a, _ node) {
		read := put(t, a, events.StreamWork, grammar.Work("ada", "e1"))
		a.Restore(events.StreamWork, read-1)

		work := a.Stream(events.StreamWork)
		if info, err := broker.InfoAt(t.Context(), work, read); err != nil || info.Last >= read {
			t.Errorf("for a reader at %d, the stream ends at %d, with %v", read, info.Last, err)
		}
		if info, err := broker.InfoAt(t.Context(), work, read); err != nil || info.Last != read {
			t.Errorf("for one that has read the marker at %d, the stream ends at %d, with %v", read, info.Last, err)
		}
	})
}

func TestAFollowerLearnsOfASetbackThatAnotherFound(t *testing.T) {
	t.Parallel()
	store := natstest.R3(t).Store(0)
	read := put(t, store, events.StreamWork, store.Subjects().Work("ada", "e1"))
	ctx, cancel := context.WithTimeout(t.Context(), enough)
	defer cancel()

	lose := sync.OnceValue(func() error {
		broker.Lose(store, events.StreamWork, read)
		return broker.Break(store)
	})
	err := store.Stream(events.StreamWork).Follow(ctx, read, nil, func(batch []events.Message, _ bool) error {
		if len(batch) == 0 {
			return nil
		}
		return lose()
	})
	if wrong, is := errors.AsType[*broker.IdentityError](err); !is || wrong.Reason != broker.Shorter {
		t.Errorf("got %v, want a shorter stream", err)
	}
}

func TestOnlyTheEndOfAnInheritedStreamNeedsRoom(t *testing.T) {
	besideDeposed(t, events.StreamUsage, func(t *testing.T, a, b node, depose func()) {
		depose()
		charged := put(t, b, events.StreamUsage, "crewlet.usage.x")
		a.log.Inherit(7)

		endOf(t, a, events.StreamUsage)
		if _, err := a.Stream(events.StreamUsage).Subjects(t.Context(), "crewlet.usage.x"); err != nil {
			t.Error(err)
		}
		if got := endOf(t, b, events.StreamUsage); got != charged {
			t.Errorf("plain reads have written %d markers", got-charged)
		}

		if info, err := broker.FactsOf(a, events.StreamUsage).End(t.Context()); err != nil || info.Last != charged+1 {
			t.Errorf("got %d, %v, want a marker after %d", info.Last, err, charged)
		}
	})
}

func TestADeposedLeaderMakesNoMessageGone(t *testing.T) {
	besideDeposed(t, events.StreamMail, func(t *testing.T, a, _ node, depose func()) {
		depose()
		var seqs []uint64
		for range 3 {
			seqs = append(seqs, put(t, a, events.StreamMail, grammar.Mail("ada", events.Inbox)))
		}
		mail := a.Stream(events.StreamMail)
		if err := errors.Join(mail.Delete(t.Context(), seqs[0]), mail.Delete(t.Context(), seqs[2])); err != nil {
			t.Fatal(err)
		}

		for range 4 {
			for i, want := range []error{events.ErrNotFound, nil, events.ErrNotFound} {
				if m, err := mail.Get(t.Context(), seqs[i]); !errors.Is(err, want) || (err == nil && m.Seq != seqs[i]) {
					t.Errorf("at %d: got %d, %v, want %v", seqs[i], m.Seq, err, want)
				}
			}
		}
	})
}

func TestADeposedLeaderTakesBackNoEvent(t *testing.T) {
	besideDeposed(t, events.StreamFleet, func(t *testing.T, a, b node, depose func()) {
		put(t, b, events.StreamFleet, grammar.Tenure(ada))
		depose()
		put(t, b, events.StreamFleet, grammar.Tenure(ada))

		var seen uint64
		for range 8 {
			m, err := a.log.Last(t.Context(), events.StreamFleet, grammar.Tenure(ada))
			if err != nil || m.Seq < seen {
				t.Fatalf("got %d, %v after %d", m.Seq, err, seen)
			}
			seen = m.Seq
		}
	})
}

func TestADeposedLeaderHidesNoChangeOfAMemory(t *testing.T) {
	besideDeposed(t, events.StreamMemories, func(t *testing.T, a, b node, depose func()) {
		warmed := endOf(t, b, events.StreamMemories)
		depose()
		put(t, b, events.StreamMemories, grammar.Total("ada", "refunds"))
		opened := put(t, a, events.StreamMemories, grammar.MemoryTenure("ada"))

		for range 4 {
			rows, err := broker.NewMemories(a).Changes(t.Context(), "ada", warmed, opened)
			if !errors.Is(err, broker.ErrTooMuch) && len(rows) != 1 {
				t.Errorf("got %d rows, %v", len(rows), err)
			}
		}
	})
}

// Real servers list a subject with their position, and store the marker.
func TestInheritedLedgerOnThreeServers(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	former, holder := b.Store(0), b.Store(1)
	subjects := holder.Subjects()
	done := put(t, former, events.StreamWork, subjects.Work("ada", "e1"))

	log := broker.NewLog(holder)
	log.Inherit(1)
	if _, err := log.Last(t.Context(), events.StreamWork, subjects.Work("ada", "e2")); !errors.Is(err, events.ErrNotFound) {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), enough)
	defer cancel()
	r, err := broker.RecordAt(ctx, holder, events.StreamWork, done+1)
	if err != nil {
		t.Fatal(err)
	}
	if _, marked := r.Event.(events.StreamMarked); !marked {
		t.Errorf("after the completion comes %T, want a marker", r.Event)
	}
}
