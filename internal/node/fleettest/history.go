package fleettest

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// Outsider returns a shell that writes as an operator, not as a node.
func Outsider(store broker.Store) *commands.Shell {
	return commands.New(broker.NewLog(store), store.Subjects(), "op:00000000")
}

// Streams are the streams that every fleet has, whatever its feature level.
var Streams = streams.At(level.Base)

// History reads the events of these streams from the beginning, in the order of each
// stream.
func History(tb testing.TB, store broker.Store, streams ...events.Stream) []events.Recorded {
	tb.Helper()
	var all []events.Recorded
	for _, st := range streams {
		stream := store.Stream(st)
		info, err := stream.Info(tb.Context())
		if err != nil {
			tb.Fatal(err)
		}
		if info.Messages == 0 {
			continue
		}
		err = stream.Follow(tb.Context(), info.First, nil, func(msgs []events.Message, caughtUp bool) error {
			for _, msg := range msgs {
				if msg.Foreign() {
					continue
				}
				r, err := events.Decode(store.Subjects(), msg)
				if err != nil {
					return err
				}
				all = append(all, r)
			}
			if caughtUp {
				return io.EOF
			}
			return nil
		})
		if !errors.Is(err, io.EOF) {
			tb.Fatalf("read %s: %v", st, err)
		}
	}
	return all
}

// Client makes a client of the node at that address, with the token that it left.
func Client(tb testing.TB, url string) *client.Client {
	tb.Helper()
	cl, err := client.New(url, Patiently(30*time.Second))
	if err != nil {
		tb.Fatal(err)
	}
	cl.OwnToken(statedir.Token)
	tb.Cleanup(cl.Close)
	return cl
}

// Audit requires that the history of the node that cl asks is legal, and returns what was
// found in it.
func Audit(tb testing.TB, cl *client.Client) audit.Report {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), 2*time.Minute)
	defer cancel()
	history, err := cl.Export(ctx)
	if err != nil {
		tb.Errorf("audit: %v", err)
		return audit.Report{}
	}
	defer history.Close()
	report, err := audit.Check(history)
	if err != nil || !report.OK() {
		var found strings.Builder
		_ = report.WriteText(&found)
		tb.Errorf("audit: %v\n%s", err, found.String())
	}
	return report
}
