package broker_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
)

func TestPurgeOfAllTurns(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := start(t).Store(0)
			leveltest.Raise(t, store)
			turns := store.Stream(events.StreamTurns)
			subject := func(i int) string { return store.Subjects().Turns("s", "c", fmt.Sprint(i), events.PartEnded) }

			for i := 1; i <= 10; i++ {
				if _, err := turns.Append(t.Context(), events.Write{Subject: subject(i), Data: []byte("{}")}); err != nil {
					t.Fatal(err)
				}
			}

			all := store.Subjects().Prefix() + ".turns.>"
			for _, c := range []struct {
				filter             string
				below, first, left uint64
			}{
				{all, 1, 1, 10},
				{all, 4, 4, 7},
				{all, 2, 4, 7},
				{subject(6), 9, 4, 6},
				{all, 6, 7, 4},
				{all, 10, 10, 1},
				{all, 100, 11, 0},
			} {
				if err := turns.Purge(t.Context(), c.filter, c.below); err != nil {
					t.Fatal(err)
				}

				info, err := turns.Info(t.Context())
				if err != nil || info.First != c.first || info.Messages != c.left || info.Last != 10 {
					t.Fatalf("after %+v: %+v, %v", c, info, err)
				}
			}
		})
	}
}

// A purge drops its filter only far from the stream's end. Either way it leaves the same messages, also among the gaps of
// erasures, and after a kill, when NATS rebuilds its index from the blocks.
func TestPurgeOfAllTurnsAmongErasures(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	b.Change(0, func(c *server.Config) { c.NoSync = true })
	patient := b.Config()
	patient.Timeout = time.Minute // an erasure rewrites a block of 8 MiB, which takes seconds with the race detector
	store := b.StoreWith(0, patient)
	leveltest.Raise(t, store)
	turns := store.Stream(events.StreamTurns)
	requests := watchPurges(t, b)

	var stored []uint64
	const end = broker.MaxBlockRecords + 20
	for _, c := range []struct {
		appended   int
		erased     []uint64
		below      uint64
		unfiltered bool
		killed     bool
	}{
		{appended: end, below: 4, unfiltered: true},
		{erased: []uint64{5, 9, 10}, below: 9, unfiltered: true, killed: true},
		{below: 20, unfiltered: true},
		{erased: []uint64{30}, below: 20},
		{below: 21},
		{erased: []uint64{end - 1, end}, below: end - 1},
		{appended: 3, below: end + 2, killed: true},
	} {
		stored = append(stored, appendRecords(t, store, c.appended)...)

		var err error
		for _, seq := range c.erased {
			err = errors.Join(err, turns.Erase(t.Context(), seq))
		}
		if err := errors.Join(err, turns.Purge(t.Context(), store.Subjects().Prefix()+".turns.>", c.below)); err != nil {
			t.Fatal(err)
		}

		if purgedUnfiltered(t, requests) != c.unfiltered {
			t.Fatalf("%+v: the purge took the other path", c)
		}

		stored = slices.DeleteFunc(stored, func(seq uint64) bool { return seq < c.below || slices.Contains(c.erased, seq) })
		holdsOnly(t, turns, stored)

		if c.killed {
			restartWithoutIndexes(t, b)
			store = b.StoreWith(0, patient)
			turns = store.Stream(events.StreamTurns)
			requests = watchPurges(t, b)
			holdsOnly(t, turns, stored)
		}
	}
}

func TestPurgeOfManyTurnsOnThreeServers(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	requests := watchPurges(t, b)
	leveltest.Raise(t, store)
	turns := store.Stream(events.StreamTurns)
	stored := appendRecords(t, store, broker.MaxBlockRecords+20)

	if err := turns.Purge(t.Context(), store.Subjects().Prefix()+".turns.>", stored[10]); err != nil {
		t.Fatal(err)
	}

	if !purgedUnfiltered(t, requests) {
		t.Error("the purge kept its filter")
	}

	holdsOnly(t, turns, stored[10:])
}

func watchPurges(t *testing.T, b *natstest.Brokers) *nats.Subscription {
	t.Helper()

	conn, err := nats.Connect(b.Server(0).NodeURL(), nats.NoReconnect())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)

	requests, err := conn.SubscribeSync("$JS.API.STREAM.PURGE.*")
	if err := errors.Join(err, conn.Flush()); err != nil {
		t.Fatal(err)
	}

	return requests
}

func purgedUnfiltered(t *testing.T, requests *nats.Subscription) bool {
	t.Helper()

	request, err := requests.NextMsg(time.Minute)
	if err != nil {
		t.Fatal(err)
	}

	return strings.Contains(string(request.Data), `"filter":""`)
}

// appendRecords stores n messages in TURNS, and returns their sequences.
func appendRecords(t *testing.T, store *broker.JetStream, n int) []uint64 {
	t.Helper()
	record := write(store.Subjects().Turns("s", "c", "w", events.PartEnded), strings.Repeat("x", 256), nil)

	var seqs []uint64
	for batch := range slices.Chunk(slices.Repeat([]events.Write{record}, n), broker.MaxBatch) {
		last, err := store.Stream(events.StreamTurns).AppendBatch(t.Context(), batch)
		if err != nil {
			t.Fatal(err)
		}

		for seq := last + 1 - uint64(len(batch)); seq <= last; seq++ {
			seqs = append(seqs, seq)
		}
	}

	return seqs
}

func restartWithoutIndexes(t *testing.T, b *natstest.Brokers) {
	t.Helper()
	b.Stop(0)

	indexes, err := filepath.Glob(filepath.Join(b.ServerConfig(0).StoreDir, "jetstream/*/streams/*/msgs/index.db"))
	for _, path := range indexes {
		err = errors.Join(err, os.Remove(path))
	}
	if err != nil || len(indexes) == 0 {
		t.Fatalf("remove %d indexes: %v", len(indexes), err)
	}

	b.Start(0)
}

func holdsOnly(t *testing.T, stream broker.Stream, want []uint64) {
	t.Helper()
	first := want[:min(len(want), 20)]

	info, err := stream.Info(t.Context())
	if err != nil || info.Messages != uint64(len(want)) {
		t.Fatalf("the stream is %+v, %v; want %d messages, beginning with %v", info, err, len(want), first)
	}

	for _, seq := range first {
		if _, err := stream.Get(t.Context(), seq); err != nil {
			t.Errorf("message %d: %v", seq, err)
		}
	}
}
