package server_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const allButMail5 = "mail-1 mail-2 mail-3 mail-4 mail-6 mail-7 mail-8 mail-9"

// watchedCluster returns servers that hear each other, have mail on their disks, and scrub it until stop is called.
func watchedCluster(t *testing.T) (b *natstest.Brokers, stops []func()) {
	t.Helper()
	b = natstest.R3(t)
	store := b.Store(0)
	storeMail(t, b, store)
	succeed(t, store.Close())

	for i := range b.Len() {
		awaitInBlock(t, b.ServerConfig(i).StoreDir, "mail-9")
		stops = append(stops, watch(t, b.Server(i)))
	}
	poll.Until(t, enough, 100*time.Millisecond, "the servers hear each other", func() bool {
		silent := func(s vitals.Status) bool { return len(s.Marks) == 0 }
		heard := slices.Concat(b.Server(0).Vitals(), b.Server(1).Vitals(), b.Server(2).Vitals())

		return len(heard) == 9 && !slices.ContainsFunc(heard, silent)
	})

	return b, stops
}

// inspect has all servers scan their files, and returns the names of those that are damaged.
func inspect(t *testing.T, b *natstest.Brokers) (damaged []string) {
	t.Helper()
	statuses, err := b.Server(0).Inspect(t.Context())
	succeed(t, err)
	for _, s := range statuses {
		if s.Has(vitals.Damaged) {
			damaged = append(damaged, s.Server)
		}
	}

	return damaged
}

func awaitMail(t *testing.T, b *natstest.Brokers, want string) {
	t.Helper()
	awaitCurrent(t, b)
	store := b.Store(0)
	poll.UntilNil(t, enough, time.Second, "n1 leads", func() error { return b.Server(0).MoveLead(t.Context(), store, "n1") })
	if got := strings.Join(readMail(t, store), " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	succeed(t, store.Close())
}

func TestSharedDamageTakesNoServerOut(t *testing.T) {
	t.Parallel()
	b, stops := watchedCluster(t)
	for i := range b.Len() {
		rewrite(t, b.ServerConfig(i).StoreDir, mailBlock, flipIn("mail-5"))
	}

	if damaged := inspect(t, b); len(damaged) > 0 {
		t.Fatalf("%v have left", damaged)
	}
	poll.Until(t, enough, 100*time.Millisecond, "each server tells of it", func() bool {
		return !slices.ContainsFunc(b.Server(0).Vitals(), func(s vitals.Status) bool { return !s.Has(vitals.Shared) })
	})

	// Nor does a restart, which keeps the mail that follows the record.
	for i, stop := range stops {
		stop()
		b.Stop(i)
	}
	for i := range b.Len() {
		b.Start(i)
		requireInNoFile(t, b.ServerConfig(i).StoreDir+"/jetstream/$G", "lail-5")
	}
	awaitMail(t, b, allButMail5)
}

// Another server has each of these records whole.
func TestDamageThatOneLacksIsNotShared(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		flips [3]string
		want  string
	}{
		"two of three":        {[3]string{"", "mail-5", "mail-5"}, "n2 n3"},
		"one beside a shared": {[3]string{"mail-3", "mail-3", "mail-3 mail-7"}, "n3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, _ := watchedCluster(t)
			for i, texts := range c.flips {
				for text := range strings.FieldsSeq(texts) {
					rewrite(t, b.ServerConfig(i).StoreDir, mailBlock, flipIn(text))
				}
			}

			if got := strings.Join(inspect(t, b), " "); got != c.want {
				t.Errorf("[%s] have left, want %s", got, c.want)
			}
		})
	}
}

// The silent server may have the only whole copy.
func TestDamageIsNotSharedWithASilentServer(t *testing.T) {
	t.Parallel()
	b, stops := watchedCluster(t)
	stops[2]()
	b.Stop(2)
	poll.Until(t, enough, 100*time.Millisecond, "n3 is not heard", func() bool {
		return len(b.Server(0).Vitals()) == 2 && len(b.Server(1).Vitals()) == 2
	})

	for i := range 2 {
		rewrite(t, b.ServerConfig(i).StoreDir, mailBlock, flipIn("mail-5"))
	}
	if damaged := inspect(t, b); len(damaged) != 2 {
		t.Errorf("only %v have left", damaged)
	}
}

func TestOperatorStartsACondemnedCluster(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	storeMail(t, b, store)
	succeed(t, store.Close())
	for i := range b.Len() {
		b.Stop(i)
		rewrite(t, b.ServerConfig(i).StoreDir, mailBlock, flipIn("mail-5"))
	}

	ids := make([]string, b.Len())
	var waiting sync.WaitGroup
	for i := range ids {
		waiting.Go(func() { ids[i] = lossIDOf(t, b.ServerConfig(i)) })
	}
	waiting.Wait()

	for i := range ids {
		b.Change(i, func(c *server.Config) { c.AcceptDamage = strings.Join(ids, ",") })
	}
	awaitMail(t, b, allButMail5)
	if damaged := inspect(t, b); len(damaged) > 0 { // a resize would wait for ever
		t.Errorf("%v count as damaged", damaged)
	}
}

// lossIDOf starts a damaged server that cannot be mended, and returns the id that it tells its operator.
func lossIDOf(t *testing.T, cfg server.Config) string {
	t.Helper()
	var logged seattest.Records
	cfg.Log = logged.Logger()
	cfg.Cluster.Join = server.JoinWhenSafe
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	ended := make(chan error, 1)
	go func() {
		_, err := server.Start(ctx, cfg)
		ended <- err
	}()
	for logged.Count("broker_mend_waits") == 0 {
		select {
		case err := <-ended:
			t.Errorf("%s has not waited: %v", cfg.Name, err)
			return ""
		case <-time.After(100 * time.Millisecond):
		}
	}
	cancel()

	return regexp.MustCompile(`loss-\w+`).FindString(fmt.Sprint(<-ended))
}

// NATS would cut a Raft log at the flaw, and forget what the server has acknowledged.
func TestRaftsFilesCannotBeGivenUp(t *testing.T) {
	t.Parallel()
	store := damage.Store(t.TempDir())
	err := store.Accept(damage.Findings{{File: "$SYS/_js_/_meta_/msgs/1.blk", What: "no valid record at byte 0"}}, time.Now())
	if _, accepted := store.Accepted(); err == nil || accepted {
		t.Errorf("got %v, accepted %v", err, accepted)
	}
}
