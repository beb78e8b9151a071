package commands_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/seat/seattest"
)

// batches notes whether each batch was separable.
type batches struct {
	commands.Log
	separable []bool
}

func (b *batches) AppendBatch(_ context.Context, _ events.Stream, ws []events.Write) (events.Receipt, error) {
	b.separable = append(b.separable, !slices.ContainsFunc(ws, func(w events.Write) bool { return !w.Separable }))
	return events.Receipt{}, nil
}

func TestChargesOfASessionKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		leveltest.Raise(t, f.Conn)
		log := &batches{Log: broker.NewLog(f.Conn)}
		shell := commands.New(log, f.Subjects, "a:0000abcd")
		for _, session := range []string{"", "s"} {
			first := events.UsageCharged{Handle: "dev", Attempt: "1", Number: 1, Session: session}
			if _, err := shell.RecordUsage(t.Context(), first, events.UsageCharged{Handle: "dev", Attempt: "2", Number: 1}); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(log.separable, []bool{true, false}) {
			t.Errorf("separable without a session, and with one: %v", log.separable)
		}
	})
}
