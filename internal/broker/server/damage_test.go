package server_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const (
	adasInbox = "crewlet.agent.ada.inbox"
	mailBlock = "$G/streams/CREWLET_MAIL/msgs/*.blk"
	mailCount = 9

	firstMailBlock = "$G/streams/CREWLET_MAIL/msgs/1.blk"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeMail stores mailCount mails, whose texts are mail-1 and so on, and waits until all servers have them.
func storeMail(t *testing.T, b *natstest.Brokers, store *broker.JetStream) {
	t.Helper()
	for i := range mailCount {
		var err error
		poll.Until(t, enough, 50*time.Millisecond, "a leader takes the mail", func() bool { // a new stream's may not listen yet
			_, err = store.Stream(events.StreamMail).Append(t.Context(), write(adasInbox, fmt.Sprint("mail-", i+1), nil))
			return !errors.Is(err, events.ErrUnavailable)
		})
		succeed(t, err)
	}
	awaitCurrent(t, b)
}

func awaitCurrent(t *testing.T, b *natstest.Brokers) {
	t.Helper()
	poll.Until(t, enough, 100*time.Millisecond, "all servers are current", func() bool {
		behind, err := b.Server(0).Behind(t.Context())
		if err != nil || len(behind) > 0 {
			return false
		}

		members, err := b.Server(0).Members(t.Context())
		return err == nil && len(members) == b.Len() && members[len(members)-1].Online && members[len(members)/2].Online
	})
}

// rewrite changes the first of NATS's files that matches a pattern, in place.
func rewrite(t *testing.T, storeDir, pattern string, change func([]byte) []byte) {
	t.Helper()
	root := filepath.Join(storeDir, "jetstream")
	names, err := fs.Glob(os.DirFS(root), pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no file %s: %v", pattern, err)
	}

	path := filepath.Join(root, names[0])
	content, err := os.ReadFile(path)
	succeed(t, err)
	succeed(t, os.WriteFile(path, change(content), 0o600))
}

func flipIn(text string) func([]byte) []byte {
	return func(b []byte) []byte {
		b[bytes.Index(b, []byte(text))] ^= 1
		return b
	}
}

func flipMiddle(b []byte) []byte {
	b[len(b)/2] ^= 1
	return b
}

// cutAfter ends a block with the record whose data ends in that text.
func cutAfter(text string) func([]byte) []byte {
	return func(b []byte) []byte { return b[:bytes.Index(b, []byte(text))+len(text)+8] }
}

// watch runs Watch on a server until stop is called, or the test ends.
func watch(t *testing.T, s *server.Server) (stop func()) {
	t.Helper()
	subjects, err := events.NewSubjects(natstest.Prefix)
	succeed(t, err)

	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var watching sync.WaitGroup
	watching.Go(func() {
		err := s.Watch(ctx, subjects)
		if ctx.Err() == nil {
			t.Errorf("Watch ended by itself: %v", err)
		}
	})
	stop = func() {
		cancel()
		watching.Wait()
	}
	t.Cleanup(stop)

	return stop
}

func readMail(t *testing.T, store *broker.JetStream) (texts []string) {
	t.Helper()
	for from := uint64(1); ; {
		m, err := store.Stream(events.StreamMail).Next(t.Context(), adasInbox, from)
		if errors.Is(err, events.ErrNotFound) {
			return texts
		}
		succeed(t, err)

		texts = append(texts, string(m.Data))
		from = m.Seq + 1
	}
}

// The layout of NATS's files is no contract. After an upgrade that changes it, the scan finds damage in a whole store, or
// misses one of these.
func TestScanReadsWhatNATSWrites(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	mail := store.Stream(events.StreamMail)
	storeMail(t, b, store)
	succeed(t, mail.Erase(t.Context(), 2))
	succeed(t, mail.Delete(t.Context(), 3))
	storeMail(t, b, store)
	succeed(t, store.Close())
	b.Stop(0)

	dir := b.ServerConfig(0).StoreDir
	found, sealed, err := damage.Store(dir).Check(t.Context())
	if err != nil || !sealed || len(found) > 0 {
		t.Fatalf("a whole store: found %v, sealed %v, %v", found, sealed, err)
	}

	junk := func(b []byte) []byte { return append([]byte("junk"), b...) }
	for name, c := range map[string]struct {
		file   string
		change func([]byte) []byte
		sealed bool
		want   string
	}{
		"nothing":               {mailBlock, bytes.Clone, false, ""},
		"a torn write":          {mailBlock, func(b []byte) []byte { return append(b, b[:40]...) }, false, ""},
		"a mail":                {mailBlock, flipIn("mail-5"), false, "no valid record"},
		"the end of a stream":   {mailBlock, cutAfter("mail-5"), false, "ends with message 5"},
		"a stream's snapshot":   {"$SYS/_js_/S-*/snapshots/snap.*", flipMiddle, false, "wrong checksum"},
		"the cluster's one":     {"$SYS/_js_/_meta_/snapshots/snap.*", flipMiddle, false, "wrong checksum"},
		"a Raft log":            {"$SYS/_js_/_meta_/msgs/*.blk", junk, false, "no valid record at byte 0"},
		"a vote, under seal":    {"$SYS/_js_/_meta_/tav.idx", flipMiddle, true, "has changed"},
		"settings, under seal":  {"$G/streams/CREWLET_MAIL/meta.inf", flipMiddle, true, "has changed"},
		"the seal itself":       {".snap-staging/SEALED", func(b []byte) []byte { return bytes.Replace(b, []byte(`"size":`), []byte(`"size":1`), 1) }, true, ""},
		"a block, under seal":   {mailBlock, func([]byte) []byte { return nil }, true, "has changed"},
		"an index, with a seal": {"$G/streams/CREWLET_MAIL/msgs/index.db", flipMiddle, true, ""},
	} {
		copied := t.TempDir()
		succeed(t, os.CopyFS(copied, os.DirFS(dir)))
		if !c.sealed {
			succeed(t, damage.Store(copied).Unseal())
		}
		rewrite(t, copied, c.file, c.change)

		found, _, err := damage.Store(copied).Check(t.Context())
		if err != nil || (len(found) > 0) != (c.want != "") || !strings.Contains(found.String(), c.want) {
			t.Errorf("%s: found %q, %v; want %q", name, found, err, c.want)
		}
	}

	succeed(t, damage.Store(dir).Unseal())
	succeed(t, os.Remove(filepath.Join(dir, "jetstream", strings.Replace(mailBlock, "*", "1", 1))))
	found, _, err = damage.Store(dir).Check(t.Context())
	if err != nil || !strings.Contains(found.String(), "vanished") {
		t.Errorf("without its only block: found %q, %v", found, err)
	}
}

// NATS's checksum leaves out the lengths of a record's subject and headers. Headers that end within their record may be
// what a sender has sent, so only the higher bytes of their length are flipped.
func TestScanFindsEachFlipOfALength(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	const subject = "crewlet.fleet.test"
	for range 2 {
		_, err := store.Stream(events.StreamFleet).Append(t.Context(), write(subject, strings.Repeat("x", 200), nil))
		succeed(t, err)
	}
	succeed(t, store.Close())
	b.Stop(0)

	dir := b.ServerConfig(0).StoreDir
	const fleetBlock = "$G/streams/CREWLET_FLEET/msgs/*.blk"
	for name, fromSubject := range map[string]int{"subject": -2, "headers": len(subject) + 2} {
		for bit := range 8 {
			flip := func(b []byte) []byte {
				b[bytes.Index(b, []byte(subject))+fromSubject] ^= 1 << bit
				return b
			}
			rewrite(t, dir, fleetBlock, flip)
			found, _, err := damage.Store(dir).Check(t.Context())
			if err != nil || !strings.Contains(found.String(), "no valid record") {
				t.Errorf("%s, bit %d: found %q, %v", name, bit, found, err)
			}
			rewrite(t, dir, fleetBlock, flip)
		}
	}
}

func TestAnyStartVoidsTheSeal(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	succeed(t, b.Store(0).Close())
	b.Stop(0)

	older, err := b.ServerConfig(0).StartUnchecked(t.Context())
	succeed(t, err)
	older.Shutdown()

	found, sealed, err := damage.Store(b.ServerConfig(0).StoreDir).Check(t.Context())
	if err != nil || sealed || len(found) > 0 {
		t.Fatalf("found %v, sealed %v, %v", found, sealed, err)
	}
}

func TestSingleServerGivesUpOnlyWhatIsAccepted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func([]byte) []byte
		kept   string
	}{
		"a flip": {flipIn("mail-5"), "1 2 3 4 6 7 8 9"},
		"a cut":  {cutAfter("mail-5"), "1 2 3 4 5"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := natstest.R1(t)
			store := b.Store(0)
			storeMail(t, b, store)
			succeed(t, store.Close())
			b.Stop(0)

			cfg := b.ServerConfig(0)
			rewrite(t, cfg.StoreDir, mailBlock, c.change)
			cfg.AcceptDamage = "loss-00000000"
			_, err := server.Start(t.Context(), cfg)
			if !errors.Is(err, server.ErrDamaged) {
				t.Fatalf("got %v, want ErrDamaged", err)
			}

			id := regexp.MustCompile(`loss-\w+`).FindString(err.Error())
			b.Change(0, func(c *server.Config) { c.AcceptDamage = id })
			store = b.Store(0)
			if got := strings.ReplaceAll(strings.Join(readMail(t, store), " "), "mail-", ""); got != c.kept {
				t.Errorf("kept %s, want %s", got, c.kept)
			}

			seq, err := store.Stream(events.StreamMail).Append(t.Context(), write(adasInbox, "later", nil))
			if err != nil || seq != mailCount+1 {
				t.Errorf("the next mail got sequence %d, %v; no sequence may be used twice", seq, err)
			}

			statuses, err := b.Server(0).Inspect(t.Context())
			if err != nil || !strings.Contains(statuses[0].Summary(), "accepted") || b.Server(0).Vitals()[0].Has(vitals.Damaged) {
				t.Errorf("afterwards: %+v, %v; want only the accepted loss", statuses, err)
			}
		})
	}
}

// A resize goes on after a scan that has failed, and must still know what each server has said of itself.
func TestFailedInspectionKeepsWhatWasKnown(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	storeMail(t, b, b.Store(0))

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	statuses, err := b.Server(0).Inspect(ctx)
	if err == nil || len(statuses) != 1 || statuses[0].Server != b.ServerConfig(0).Name {
		t.Errorf("got %+v, %v; want the server's status beside an error", statuses, err)
	}
}

// A reader that rests on a lost marker would otherwise never read the mail that was kept.
func TestReadersGoOnAfterTheirMarkerWasGivenUp(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	known, err := broker.Marker{Store: store, Source: "n1:0000000a"}.MarkStream(t.Context(), events.StreamMail)
	succeed(t, err)
	storeMail(t, b, store)
	succeed(t, store.Close())
	b.Stop(0)

	dir := b.ServerConfig(0).StoreDir
	rewrite(t, dir, mailBlock, flipIn(known.MarkerID))
	found, _, err := damage.Store(dir).Check(t.Context())
	succeed(t, err)
	b.Change(0, func(c *server.Config) { c.AcceptDamage = damage.Store(dir).LossID(found) })

	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "n1", Server: b.Server(0), Log: slog.New(slog.DiscardHandler)})
	succeed(t, err)
	store, err = broker.Open(t.Context(), conn, b.Config())
	succeed(t, err)
	defer store.Close()

	mail := broker.NewMailboxes(store)
	succeed(t, mail.Check(t.Context(), known, 3))
	anew, err := mail.Advance(t.Context(), known, 3)
	succeed(t, err)

	// Without the note, as after a restore, only the new identity holds.
	succeed(t, os.Remove(filepath.Join(dir, "ACCEPTED")))
	succeed(t, mail.Check(t.Context(), anew, 3))
	if err := mail.Check(t.Context(), known, 3); !errors.Is(err, events.ErrSwapped) {
		t.Errorf("a lost marker that nobody has given up: %v", err)
	}
}
