package eraser_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

// busyStore calls write when a reader begins to follow MEMORIES.
type busyStore struct {
	broker.Store
	write func()
}

func (s busyStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamMemories {
		return s.Store.Stream(st)
	}
	return busyStream{s.Store.Stream(st), s.write}
}

type busyStream struct {
	broker.Stream
	write func()
}

func (s busyStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	s.write()
	return s.Stream.Follow(ctx, from, filters, fn)
}

func TestSearchFindsARowThatIsReplacedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		store(t, f, events.ErasureFound{ID: "era-1", Chains: []string{events.ChainToken("hers")}, Seats: []string{"dev"}})
		row := events.RowBody{Handle: "dev", Key: events.RowKey("w"), Origin: events.Origin{By: events.ByTurn, WorkKey: "w", Trust: events.TrustTold}}
		episode := events.EpisodeRecorded{RowBody: row, Outcome: events.OutcomeDone, Chains: []string{"hers"}}
		newest := store(t, f, episode)
		e.Store = busyStore{f.Conn, func() {
			for range events.RowVersions {
				newest = store(t, f, episode)
			}
		}}
		traces, err := e.Search(t.Context(), "era-1")
		if err != nil || !slices.ContainsFunc(traces, func(tr finder.Trace) bool { return tr.Seq == newest }) {
			t.Errorf("found %v (%v), want the row at position %d", traces, err, newest)
		}
	})
}

// flakyStore fails the first read of single messages.
type flakyStore struct {
	broker.Store
	failed bool
}

func (s *flakyStore) Stream(st events.Stream) broker.Stream {
	return flakyStream{s.Store.Stream(st), s}
}

type flakyStream struct {
	broker.Stream
	store *flakyStore
}

func (s flakyStream) GetEach(ctx context.Context, seqs ...uint64) ([]events.Message, error) {
	if s.store.failed {
		return s.Stream.GetEach(ctx, seqs...)
	}
	s.store.failed = true
	return nil, events.ErrUnavailable
}

func TestSearchReadsAgainWhatItFailedToRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		store(t, f, events.ErasureFound{ID: "era-1", Chains: []string{events.ChainToken("hers")}, Seats: []string{"dev"}})
		row := events.RowBody{Handle: "dev", Key: events.RowKey("w"), Origin: events.Origin{By: events.ByTurn, WorkKey: "w", Trust: events.TrustTold}}
		store(t, f, events.EpisodeRecorded{RowBody: row, Outcome: events.OutcomeDone, Chains: []string{"hers"}})

		flaky := &flakyStore{Store: f.Conn}
		e.Store = flaky
		if traces, err := e.Search(t.Context(), "era-1"); err != nil || len(traces) != 1 || !flaky.failed {
			t.Errorf("found %v (%v), want the row; a read failed: %t", traces, err, flaky.failed)
		}
	})
}

func TestOnlyASearchThatDecidesWritesMarkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		f.Conn.Cluster()
		if err := e.Load(t.Context()); err != nil {
			t.Fatal(err)
		}

		e.Self = eraser.State(e, "era-1").Driver

		var markers uint64
		f.Conn.Tell(events.StreamMail, func(events.Message) { markers++ })
		wantMarkers := func(step string, err error, want uint64) {
			t.Helper()
			if err != nil || markers != want {
				t.Fatalf("after %s there are %d markers, with %v; want %d", step, markers, err, want)
			}
		}

		_, err := e.Find(t.Context(), "slack:kim", func(string) bool { return false })
		wantMarkers("an export", err, 0)
		wantMarkers("a round's steps", e.RemoveTwice(t.Context(), "era-1"), 1)
		wantMarkers("two rounds", e.TwoRounds(t.Context(), "era-1"), 3) // people may have replied before each stop
		wantMarkers("the erasure", eraser.Drive(e, t.Context(), "era-1"), 4)
		wantMarkers("a late search", e.CatchUp(t.Context(), "era-1"), 5)
	})
}
