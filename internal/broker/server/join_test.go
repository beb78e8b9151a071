package server_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestEmptiedServers(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	const inbox = "crewlet.agent.ada.inbox"
	store := b.Store(2)
	_, err := store.Stream(events.StreamMail).Append(t.Context(), write(inbox, "kept", nil))
	check(err)
	awaitEqualStores := func() {
		fleettest.Eventually(t, time.Minute, "all servers have the mail", func() bool {
			members, _ := b.Server(2).Members(t.Context())
			behind, err := b.Server(2).Behind(t.Context())
			return err == nil && len(behind) == 0 && len(members) == 3 && members[1].Online && members[2].Online
		})
	}
	empty := func(i int) {
		b.Stop(i)
		check(os.RemoveAll(b.ServerConfig(i).StoreDir))
	}
	awaitEqualStores()

	// One emptied server joins and copies.
	empty(0)
	b.Change(0, func(c *server.Config) { c.Cluster.Join = server.JoinWhenSafe })
	awaitEqualStores()

	// Two do not. startBoth returns the first refusal.
	empty(0)
	empty(1)
	startBoth := func(join server.JoinPolicy) error {
		ctx, cancel := context.WithCancel(t.Context())
		results := make(chan error)
		for i := range 2 {
			go func() {
				cfg := b.ServerConfig(i)
				cfg.Cluster.Join = join
				s, err := server.Start(ctx, cfg)
				if err == nil {
					t.Errorf("emptied server %d has joined", i)
					s.Shutdown()
				}
				results <- err
			}()
		}
		defer func() { cancel(); <-results }()
		return <-results
	}
	if err := startBoth(server.JoinToRestore); !errcode.Is(err, errcode.NotEmpty) || !strings.Contains(err.Error(), "still on server n3; stop its node") {
		t.Fatalf("a restore: got %v, want NOT_EMPTY", err)
	}
	if err := startBoth(server.JoinWhenSafe); !errors.Is(err, server.ErrMajorityLost) || !strings.Contains(err.Error(), "on n3, and the data directories of n1, n2 are empty") {
		t.Fatalf("a start: got %v, want ErrMajorityLost", err)
	}

	// The survivor's log is whole, and the manual's way to recover from it works.
	check(store.Close())
	b.Stop(2)
	for i := range 2 {
		empty(i)
		dir := b.ServerConfig(i).StoreDir
		check(os.CopyFS(dir, os.DirFS(b.ServerConfig(2).StoreDir)))
		check(os.Remove(filepath.Join(dir, "SERVER")))
	}
	for i := range 3 {
		b.Start(i)
	}
	mail := b.Store(0).Stream(events.StreamMail)
	fleettest.Eventually(t, time.Minute, "the mail is read", func() bool {
		m, _ := mail.Last(t.Context(), inbox)
		return string(m.Data) == "kept"
	})
}
