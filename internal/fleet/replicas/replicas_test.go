package replicas_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/replicas"
)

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
		_ = replicas.Watch(ctx, &lacking{memory, missing, &got}, nodes, log)
		want := strings.Repeat("looks\n", 5) + "msg=log_copy_missing server=node-3\nlooks\nmsg=log_copy_missing server=node-3\n" +
			strings.Repeat("looks\n", 3) + "msg=log_copy_missing server=\"the one of stream.cluster.routes that does not run\"\n"
		if got.String() != want {
			t.Errorf("it logs\n%swant\n%s", &got, want)
		}
	})
}
