package process_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/level/leveltest"
	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process"
	"github.com/seat-tenure/tenure/process/config"
)

// A node starts in a cluster whose log has one copy, and says how to make the others. It founds no such fleet.
func TestClusterWithOneCopy(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	cfg := config.Default()
	cfg.Stream.Cluster.Routes = []string{"a:6222", "b:6222", "c:6222"}
	var log bytes.Buffer
	open := func() error {
		store, err := process.OpenStreams(t.Context(), cfg, slog.New(slog.NewTextHandler(&log, nil)), b.Server(0), b.Conn(0))
		if err == nil {
			_ = store.Close()
		}
		return err
	}
	if err := open(); exit.CodeOf(err) != exit.BadConfig || log.Len() > 0 {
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

// lacking is a log some of whose servers are missing, others at each look.
type lacking struct {
	broker.Store
	missing [][]string
	looks   *bytes.Buffer // gets a line for each
}

type lackingStream struct {
	broker.Stream
	servers []string
}

func (l *lacking) Stream(st events.Stream) broker.Stream {
	if st != events.StreamWork {
		return l.Store.Stream(st)
	}
	servers := l.missing[0]
	l.missing = l.missing[1:]
	l.looks.WriteString("looks\n")
	return lackingStream{l.Store.Stream(st), servers}
}

func (l lackingStream) Info(ctx context.Context) (broker.StreamInfo, error) {
	info, err := l.Stream.Info(ctx)
	info.Missing = l.servers
	return info, err
}

// A server with a copy of the log that is missing for minutes raises an alarm, one that is restarted does not.
func TestMissingCopyRaisesAlarm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		memory, err := broker.NewMemory(broker.Config{Prefix: "crewlet", LeaseTTL: 45 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = memory.Close() }()
		known, unknown := []string{broker.ServerID("node-3")}, []string{broker.ServerID("node-9")}
		missing := [][]string{nil, known, nil, known, known, known, nil, unknown, unknown}
		var got bytes.Buffer
		log := slog.New(slog.NewTextHandler(&got, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key != slog.MessageKey && a.Key != "server" {
				return slog.Attr{}
			}
			return a
		}}))
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(len(missing))*5*time.Minute+time.Second)
		defer cancel()
		nodes := func() []string { return []string{"node-1", "node-3"} }
		_ = process.WatchCopies(ctx, &lacking{memory, missing, &got}, nodes, log)
		want := strings.Repeat("looks\n", 5) + "msg=log_copy_missing server=node-3\nlooks\nmsg=log_copy_missing server=node-3\n" +
			strings.Repeat("looks\n", 3) + "msg=log_copy_missing server=\"the one of stream.cluster.routes that does not run\"\n"
		if got.String() != want {
			t.Errorf("it logs\n%swant\n%s", &got, want)
		}
	})
}
