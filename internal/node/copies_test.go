package node_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
)

// A node starts in a cluster whose log has one copy, and says how to make the others. It founds no such fleet.
func TestClusterWithOneCopy(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	cfg := nodeconfig.Default()
	cfg.Stream.Cluster.Routes = []string{"a:6222", "b:6222", "c:6222"}
	var log bytes.Buffer
	open := func() error {
		store, err := node.OpenStreams(t.Context(), cfg, slog.New(slog.NewTextHandler(&log, nil)), b.Server(0), b.Conn(0))
		if err == nil {
			_ = store.Close()
		}
		return err
	}
	if err := open(); exitcode.CodeOf(err) != exitcode.BadConfig || log.Len() > 0 {
		t.Fatalf("a new fleet: %v\n%s", err, &log)
	}
	b.Store(0) // an earlier build's
	if err := open(); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"log_has_few_copies copies=1 servers=3", "for s in CREWLET_FLEET CREWLET_MAIL ", "--server " + b.Server(0).ClientURL(), "--replicas 3 --force", "on each node and restart it", "lease TTL is 3s"} {
		if !strings.Contains(log.String(), part) {
			t.Errorf("the log does not say %q:\n%s", part, &log)
		}
	}
	for _, command := range []string{log.String(), broker.CopyCommand("url", "crewlet", 3)} {
		if !strings.Contains(command, "CREWLET_DEAD; do") {
			t.Errorf("at level 1 it names other streams than the fleet has: %s", command)
		}
	}
	leveltest.Raise(t, b.Store(0))
	if err := open(); err != nil || !strings.Contains(log.String(), "CREWLET_USAGE") {
		t.Errorf("at level 2 it leaves out a stream (%v):\n%s", err, &log)
	}
}
