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
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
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

func requireInNoFile(t *testing.T, dir, text string) {
	t.Helper()
	files := os.DirFS(dir)
	_ = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		content, _ := fs.ReadFile(files, name) // a folder has none, and NATS may have removed a file
		if bytes.Contains(content, []byte(text)) {
			t.Errorf("%s has %q", name, text)
		}

		return nil
	})
}

func TestDamagedServerCopiesAnew(t *testing.T) {
	t.Parallel()
	const erasedText = "an erased text"
	b := natstest.R3(t)
	store := b.Store(0)
	storeMail(t, b, store)

	erased, err := store.Stream(events.StreamMail).Append(t.Context(), write(adasInbox, erasedText, nil))
	succeed(t, err)
	succeed(t, store.Stream(events.StreamMail).Erase(t.Context(), erased))
	_, err = store.Stream(events.StreamMail).Append(t.Context(), write("crewlet.agent.bob.inbox", "later", nil))
	succeed(t, err) // a server that has this has applied the erasure, which would undo a flip
	awaitCurrent(t, b)

	watch(t, b.Server(0))
	watch(t, b.Server(1))

	// It finds damage while it runs, the others hear of it, and they go on without it.
	stop := watch(t, b.Server(2))
	cfg := b.ServerConfig(2)
	cfg.Cluster.Join = server.JoinWhenSafe
	rewrite(t, cfg.StoreDir, mailBlock, flipIn("mail-5"))
	poll.Until(t, enough, time.Second, "an inspection names the server", func() bool {
		statuses, err := b.Server(0).Inspect(t.Context())
		return err == nil && len(statuses) == 3 && statuses[2].Has(vitals.Damaged)
	})
	if !b.Server(2).AwaitDamage(t.Context()) || len(b.Server(2).Leaders()) > 0 {
		t.Fatal("the damaged server is still part of its cluster")
	}

	through := b.Store(2)
	if got := readMail(t, through); len(got) != mailCount {
		t.Errorf("its node reads %v", got)
	}
	succeed(t, through.Close())
	stop()
	b.Stop(2)

	// NATS may have cut the evidence off by now.
	rewrite(t, cfg.StoreDir, mailBlock, flipIn("lail-5"))
	succeed(t, damage.Store(cfg.StoreDir).Unseal())
	b.Change(2, func(c *server.Config) { *c = cfg })
	stop = watch(t, b.Server(2))
	poll.Until(t, enough, 100*time.Millisecond, "the old store is deleted", func() bool {
		return b.Server(2).Vitals()[0].Has(vitals.Mended) && !damage.Store(cfg.StoreDir).HasAside()
	})
	requireInNoFile(t, cfg.StoreDir, erasedText)

	poll.UntilNil(t, enough, time.Second, "it leads", func() error { return b.Server(0).MoveLead(t.Context(), store, "n3") })
	if got := readMail(t, store); len(got) != mailCount {
		t.Errorf("the mended leader has %v", got)
	}

	// Not twice in a day.
	stop()
	b.Stop(2)
	rewrite(t, cfg.StoreDir, mailBlock, flipIn("mail-5"))
	_, err = server.Start(t.Context(), cfg)
	if !errors.Is(err, server.ErrDamaged) || !strings.Contains(err.Error(), "Replace the disk") || len(damage.Store(cfg.StoreDir).Streams()) == 0 {
		t.Errorf("a second damage: %v", err)
	}
}

// A catch-up would skip the record that its source cannot read, and the damaged server may have the only copy of it.
func TestNoCopyIsTakenFromADamagedServer(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	storeMail(t, b, b.Store(0))
	watch(t, b.Server(0))
	watch(t, b.Server(1))
	b.Stop(2)

	cfg := b.ServerConfig(2)
	cfg.Cluster.Join = server.JoinWhenSafe
	rewrite(t, cfg.StoreDir, mailBlock, flipIn("mail-5"))
	rewrite(t, b.ServerConfig(1).StoreDir, mailBlock, flipIn("mail-7"))

	ctx, cancel := context.WithCancel(t.Context())
	started := make(chan error)
	go func() {
		s, err := server.Start(ctx, cfg)
		if err == nil {
			s.Shutdown()
		}
		started <- err
	}()

	b.Server(1).AwaitDamage(t.Context())
	cancel()
	if err := <-started; err == nil || damage.Store(cfg.StoreDir).HasAside() {
		t.Fatalf("the server gave up its copy: %v", err)
	}
}

// With the third server away, nobody is outvoted. But the one with fewer messages neither leads nor is copied.
func TestAServerThatLacksMessagesDoesNotLead(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	storeMail(t, b, store)
	b.Stop(1)

	dir := b.ServerConfig(1).StoreDir
	succeed(t, damage.Store(dir).Unseal())
	succeed(t, os.Remove(filepath.Join(dir, "jetstream/$G/streams/CREWLET_MAIL/msgs/index.db")))
	rewrite(t, dir, mailBlock, func(b []byte) []byte { return append(cutAfter("mail-4")(b), b[len(cutAfter("mail-5")(b)):]...) })
	b.Start(1)
	awaitCurrent(t, b)
	poll.UntilNil(t, enough, time.Second, "n2 leads", func() error { return b.Server(0).MoveLead(t.Context(), store, "n2") })

	b.Stop(2)
	third := b.ServerConfig(2)
	third.Cluster.Join = server.JoinWhenSafe
	rewrite(t, third.StoreDir, mailBlock, flipIn("mail-7"))
	watch(t, b.Server(0))
	watch(t, b.Server(1))
	poll.UntilNil(t, enough, time.Second, "n3 refuses to copy n2", func() error {
		if why := whyMendWaits(t, third); !strings.Contains(why, "n2 has fewer messages") {
			return errors.New(why)
		}

		return nil
	})
	poll.Until(t, enough, 100*time.Millisecond, "n1 leads MAIL", func() bool { return b.Server(0).Leaders()["CREWLET_MAIL"] == "n1" })
	if b.Server(1).Vitals()[0].Has(vitals.Damaged) {
		t.Error("n2 has given up its copy on the word of one server")
	}
}

// whyMendWaits starts a damaged server, and stops it once it logs that it waits. It must have kept its copy.
func whyMendWaits(t *testing.T, cfg server.Config) string {
	t.Helper()
	var logged seattest.Records
	cfg.Log = logged.Logger()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var why error
	var starting sync.WaitGroup
	starting.Go(func() {
		defer cancel()
		var s *server.Server
		if s, why = server.Start(ctx, cfg); why == nil {
			s.Shutdown()
		}
	})
	store := damage.Store(cfg.StoreDir)
	poll.Until(t, enough, 100*time.Millisecond, "the mend waits, or the start has ended", func() bool {
		return logged.Count("broker_mend_waits") > 0 || ctx.Err() != nil || store.HasAside()
	})
	cancel()
	starting.Wait()
	if store.HasAside() {
		t.Fatalf("%s gave up its copy", cfg.Name)
	}

	return fmt.Sprint(why)
}

func TestMayMend(t *testing.T) {
	if err := server.SurveyOf("new 7 7 none none", 3).MayMend([]string{"S"}, 5); err != nil {
		t.Errorf("a stream that a resize has not reached yet: %v", err)
	}

	for _, c := range []struct {
		servers string
		streams []string
		want    string
	}{
		{"new 7 7", []string{"S"}, ""},
		{"new 7 7 7 -", []string{"S"}, ""},
		{"new 7 -", []string{"S"}, "start the others"},
		{"new 7 7 - -", []string{"S"}, "start the others"},
		{"new 7 6", []string{"S"}, "catching up (c)"},
		{"new 7 none", []string{"S"}, "it is on [b]"},
		{"new 7 7", []string{"S", "ONLY_HERE"}, "must have ONLY_HERE"},
		{"new new 7", []string{"S"}, "Two servers are lost"},
		{"new new new", nil, "Two servers are lost"},
	} {
		servers := len(strings.Fields(c.servers))
		err := server.SurveyOf(c.servers, servers).MayMend(c.streams, servers)
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s with %v: got %v, want %q", c.servers, c.streams, err, c.want)
		}
	}
}
