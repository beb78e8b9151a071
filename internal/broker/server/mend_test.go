package server_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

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
