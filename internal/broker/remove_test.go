package broker_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// A block of a stream that limits its subjects holds four of these.
var quarterBlock = strings.Repeat("x", 900<<10)

// A streamRig is one stream of real servers. Its methods take a subject's last token for the subject.
type streamRig struct {
	t       *testing.T
	brokers *natstest.Brokers
	name    events.Stream
	stream  broker.Stream
}

// openInProcess opens the store as the node that embeds the first server does.
func openInProcess(tb testing.TB, brokers *natstest.Brokers) *broker.JetStream {
	tb.Helper()
	conn, err := broker.Connect(tb.Context(), broker.ConnectConfig{Name: tb.Name(), Server: brokers.Server(0), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		tb.Fatal(err)
	}
	store, err := broker.Open(tb.Context(), conn, brokers.Config())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = store.Close() })

	return store
}

func newStreamRig(t *testing.T, brokers *natstest.Brokers, name events.Stream) *streamRig {
	t.Helper()
	brokers.Store(0)
	store := openInProcess(t, brokers)
	if err := broker.CreateStreams(t.Context(), store, level.Max); err != nil {
		t.Fatal(err)
	}
	b := &streamRig{t: t, brokers: brokers, name: name, stream: store.Stream(name)}
	b.put("first", 1, "stays")

	return b
}

func (b *streamRig) subject(name string) string {
	return natstest.Prefix + "." + strings.ToLower(string(b.name)) + ".seat.note." + name
}

func (b *streamRig) brokerName() string {
	return strings.ToUpper(natstest.Prefix) + "_" + string(b.name)
}

func (b *streamRig) put(name string, times int, data string) (seqs []uint64) {
	b.t.Helper()
	for range times {
		seqs = append(seqs, mustAppend(b.t, b.stream, write(b.subject(name), data, nil)))
	}
	return seqs
}

func (b *streamRig) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *streamRig) expect(name string, want uint64) {
	b.t.Helper()
	counts, err := b.stream.Subjects(b.t.Context(), b.subject(name))
	b.must(err)
	if have := counts[b.subject(name)]; have != want {
		b.t.Errorf("%s has %d messages, not %d", name, have, want)
	}
}

// crash starts a server again on the files that a kill would have left.
func (b *streamRig) crash(i int) {
	b.t.Helper()
	left := filepath.Join(b.t.TempDir(), "store")
	poll.UntilNil(b.t, time.Minute, 10*time.Millisecond, "the store is copied", func() error {
		b.must(os.RemoveAll(left))
		return os.CopyFS(left, os.DirFS(b.brokers.ServerConfig(i).StoreDir))
	})
	b.brokers.Change(i, func(c *server.Config) { c.StoreDir = left })
	if b.brokers.Len() == 1 {
		b.stream = openInProcess(b.t, b.brokers).Stream(b.name)
	}
}

// purgeWholeBlock purges a customer's messages, which are all that is left of a block with the tombstone of an
// earlier purge. NATS keeps such a block as it is, and writes no tombstones for it.
func (b *streamRig) purgeWholeBlock() {
	b.t.Helper()
	other := b.put("other", 1, "goes")
	for i := range 4 {
		b.put(fmt.Sprint("keep", i), 1, quarterBlock)
	}
	b.put("customer.0", 1, quarterBlock)
	b.must(b.stream.Purge(b.t.Context(), b.subject("other"), other[0]+1))
	for i := range 3 {
		b.put(fmt.Sprint("customer.", i+1), 1, quarterBlock)
	}

	next := b.put("next", 1, quarterBlock)
	b.must(b.stream.Purge(b.t.Context(), b.subject("customer.*"), next[0]))
}

// eraseFullSubject erases a subject from which the limit has pushed out older messages.
func (b *streamRig) eraseFullSubject(times int) {
	b.t.Helper()
	b.put("customer", times, "her words")
	_, err := broker.EraseAll(b.t.Context(), b.stream, b.subject("customer"))
	b.must(err)
}

func TestPurgedMessagesStayAwayAfterACrash(t *testing.T) {
	t.Parallel()
	for _, name := range []events.Stream{events.StreamMemories, events.StreamBlobs, streams.Chats} {
		t.Run(string(name), func(t *testing.T) {
			t.Parallel()
			b := newStreamRig(t, natstest.R1(t), name)
			b.purgeWholeBlock()
			b.put("customer.9", 1, "she is back")

			b.crash(0)

			b.expect("customer.0", 0)
			b.expect("customer.3", 0)
			b.expect("customer.9", 1)
			b.expect("keep3", 1)
		})
	}
}

func TestReplacedMessagesStayAwayAfterAnErasureAndACrash(t *testing.T) {
	t.Parallel()
	for _, name := range []events.Stream{events.StreamMemories, events.StreamBlobs} {
		t.Run(string(name), func(t *testing.T) {
			t.Parallel()
			b := newStreamRig(t, natstest.R1(t), name)
			b.eraseFullSubject(events.RowVersions + 2)

			b.crash(0)

			b.expect("customer", 0)
			b.expect("first", 1)
		})
	}
}

func TestACrashedReplicaEndsUpLikeTheOthers(t *testing.T) {
	t.Parallel()
	b := newStreamRig(t, natstest.R3(t), events.StreamMemories)
	follower := 1
	if b.brokers.Leader(t, b.name) == follower {
		follower = 2
	}
	awaitEqual := func() {
		t.Helper()
		b.put("last", 1, "shows that all before it was applied")
		poll.UntilNil(t, time.Minute, 50*time.Millisecond, "the copies are equal", func() error {
			have := b.brokers.CopyOf(follower, b.brokerName())
			want := b.brokers.CopyOf(b.brokers.Leader(t, b.name), b.brokerName())
			if have != want {
				return fmt.Errorf("the follower has %s, the leader %s", have, want)
			}
			return nil
		})
	}

	// A clean stop writes a Raft snapshot, so the first purge and the customer's first messages are not replayed.
	b.purgeWholeBlock()
	b.put("customer", events.RowVersions, "her words")
	awaitEqual()
	b.brokers.Change(follower, func(*server.Config) {})

	b.eraseFullSubject(1)
	b.purgeWholeBlock()
	awaitEqual()
	b.crash(follower)
	awaitEqual()
}

func TestAJournalRemovesOnlyWhatWasPurged(t *testing.T) {
	t.Parallel()
	b := newStreamRig(t, natstest.R1(t), events.StreamMemories)
	path := filepath.Join(b.brokers.ServerConfig(0).StoreDir, "jetstream/$G/streams", b.brokerName(), "tenure-purged")
	b.put("returned", 1, "goes")
	b.put("kept", 1, "stays")

	flipped := strings.Replace(broker.JournalLine(b.subject("kepu"), 100), "kepu", "kept", 1)
	torn := broker.JournalLine(b.subject("kept"), 100)
	full := broker.JournalLine(b.subject("returned"), 100) + flipped + strings.Repeat("\n", broker.JournalSize) + torn[:len(torn)-1]
	b.must(os.WriteFile(path, []byte(full), 0o600))

	b.must(b.stream.Purge(t.Context(), b.subject("later"), 100))
	b.put("later", 1, "stays")
	if info, err := os.Stat(path); err != nil || info.Size() >= broker.JournalSize {
		t.Errorf("the full journal was not renamed: %v", err)
	}

	b.crash(0)

	b.expect("returned", 0)
	b.expect("kept", 1)
	b.expect("later", 1)
}

func TestErasingASubjectsNewestMessageHangsNoWrite(t *testing.T) {
	t.Parallel()
	b := newStreamRig(t, natstest.R1(t), events.StreamMemories)
	b.put("row", 1, "in the first block")
	b.put("keep", 5, quarterBlock)
	pads := b.put("pad", 3, quarterBlock)
	versions := b.put("row", 3, "at the end of the second block")
	b.put("keep", 1, quarterBlock)
	newest := b.put("row", 1, "in the third block")

	b.must(b.stream.Erase(t.Context(), versions[2]))
	for _, seq := range pads { // NATS compacts the block once half of it is gone
		b.must(b.stream.Erase(t.Context(), seq))
	}
	b.must(b.stream.Erase(t.Context(), newest[0]))

	// The state that hangs a write also fails this read. It comes first, because a server that hangs cannot be stopped.
	if m, err := b.stream.Last(t.Context(), b.subject("row")); err != nil || m.Seq != versions[1] {
		t.Fatalf("the newest version is at %d, not %d: %v", m.Seq, versions[1], err)
	}
	b.put("row", events.RowVersions, "pushes out the others")
	b.expect("row", events.RowVersions)
}

func TestErasingASubjectWithAWildcardSparesOthers(t *testing.T) {
	t.Parallel()
	b := newStreamRig(t, natstest.R1(t), events.StreamBlobs)
	b.brokers.Publish(t, b.subject("*"), []byte("foreign"))
	var odd events.Message
	poll.Until(t, time.Minute, 10*time.Millisecond, "it is stored", func() bool {
		odd, _ = b.stream.Last(t.Context(), b.subject(">"))
		return odd.Subject == b.subject("*")
	})

	b.must(b.stream.Erase(t.Context(), odd.Seq))

	b.expect("first", 1)
}

// BenchmarkOpenWithAFullJournal measures what one stream's journal adds to a start.
func BenchmarkOpenWithAFullJournal(b *testing.B) {
	brokers := natstest.R1(b)
	name := brokers.Store(0).Subjects().StreamName(events.StreamMemories)
	var text strings.Builder
	for i := 0; text.Len() < 2*broker.JournalSize; i++ {
		text.WriteString(broker.JournalLine(fmt.Sprintf("%s.memories.seat.call.%064d", natstest.Prefix, i), 100))
	}
	path := filepath.Join(brokers.ServerConfig(0).StoreDir, "jetstream/$G/streams", name, "tenure-purged")
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		openInProcess(b, brokers)
	}
}
