package memory_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
)

// flush is how long the broker takes for a write, and so for a purge.
const flush = 10 * time.Millisecond

// An aroundPurge decides whether and when the purge of a subject happens.
type aroundPurge func(purge func() error, subject string) error

func purgeSlowly(purge func() error, _ string) error {
	<-time.After(flush)
	return purge()
}

type wrappedPurges struct {
	broker.Store
	around aroundPurge
}

func (s wrappedPurges) Stream(st events.Stream) broker.Stream {
	return wrappedPurge{s.Store.Stream(st), s.around}
}

type wrappedPurge struct {
	broker.Stream
	around aroundPurge
}

// Purge ignores the end of ctx, as a request does that is already on its way.
func (s wrappedPurge) Purge(ctx context.Context, filter string, below uint64) error {
	return s.around(func() error { return s.Stream.Purge(context.WithoutCancel(ctx), filter, below) }, filter)
}

// Eight turns at a time write notes faster than a broker drops them one by one. They are too few for a check of the
// episodes, and no daily pass comes.
func TestTrimmingKeepsUpWithABusySeat(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Rows = broker.NewMemories(wrappedPurges{a.conn, purgeSlowly})
		a.up()
		ctx, stop := context.WithCancel(t.Context())
		var running, turns sync.WaitGroup
		running.Go(func() { a.Run(ctx) })
		defer running.Wait()
		defer stop()
		a.conn.Faults.Delay(flush)
		for lane := range 8 {
			turns.Go(func() {
				for n := range 50 {
					v := a.visit(fmt.Sprint(lane, "-", n), "ada", "", `"hello"`)
					for i := range 10 {
						contains(t, v.call("remember", `{"text":"note %s-%d"}`, v.Run, i), `"stored"`)
					}
					v.end(`"ok"`)
				}
			})
		}
		turns.Wait()
		synctest.Wait()
		all := strings.TrimSuffix(f.Subjects.MemoryRow("dev", note("x")), events.RowKey("x")) + "*"
		notes, err := f.Conn.Stream(events.StreamMemories).Subjects(t.Context(), all)
		if len(notes) < 450 || len(notes) > 1500 || err != nil {
			t.Errorf("%d of 4,000 notes are left, where the limit is 500 (%v)", len(notes), err)
		}
	})
}

func TestFewRowsAreDroppedAtATime(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		var purging atomic.Int64
		a := withMergedEpisodes(t, f, func(purge func() error, subject string) error {
			defer purging.Add(-1)
			if n := purging.Add(1); n > memory.DropsAtOnce {
				return fmt.Errorf("%d purges at a time", n)
			}
			return purgeSlowly(purge, subject)
		})
		if err := a.DropMerged(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestASummaryOutlivesItsMembers(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := withMergedEpisodes(t, f, func(purge func() error, subject string) error {
			if subject == f.Subjects.MemoryRow("dev", events.NewRowID(events.KindEpisode, "w50")) {
				return errors.New("the disk fails")
			}
			return purge()
		})
		if err := a.DropMerged(t.Context()); err == nil {
			t.Fatal("every member was dropped")
		}
		a.says("person", `{"handle":"ops"}`, `"turns":501,`)
	})
}

// No purge fails here, but the members that come after the end are never tried.
func TestASummaryOutlivesATrimmingThatIsStopped(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		a := withMergedEpisodes(t, f, func(purge func() error, _ string) error {
			stop()
			return purge()
		})
		if err := a.DropMerged(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		a.says("person", `{"handle":"ops"}`, `"turns":501,`)
	})
}

// withMergedEpisodes returns a seat with 501 turns, the oldest of them merged. Its purges go through around.
func withMergedEpisodes(t *testing.T, f *seattest.Fleet, around aroundPurge) *desk {
	t.Helper()
	a := deskOf(t, f, "a")
	a.Rows = broker.NewMemories(wrappedPurges{a.conn, around})
	a.up()
	for i := range 501 {
		if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
			t.Fatal(err)
		}
	}
	f.Advance(31 * 24 * time.Hour)
	a.learns()
	return a
}
