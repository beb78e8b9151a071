package commands_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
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

func charge(seat, attempt string) events.UsageCharged {
	return events.UsageCharged{Handle: seat, Attempt: attempt, Number: 1}
}

func TestChargesOfASeatAreGrouped(t *testing.T) {
	chain := events.ChainExtended{Handle: "dev", Chain: "c", Mail: "m", To: "ops", Limit: 1}
	const want = "[dev/1 dev/3 dev/4] [ops/2] []"
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		if _, err := f.Op.RecordUsage(t.Context(), charge("dev", "1"), charge("ops", "2"), chain, charge("dev", "3"), charge("dev", "4")); err != nil {
			t.Fatal(err)
		}
		var records []string
		for _, r := range f.History(events.StreamUsage) {
			if _, marker := r.Event.(events.StreamMarked); marker {
				continue
			}
			var charges []string
			for _, c := range events.ChargesOf(r.Event) {
				charges = append(charges, c.Handle+"/"+c.Attempt)
			}
			records = append(records, fmt.Sprint(charges))
		}
		if got := strings.Join(records, " "); got != want {
			t.Errorf("stored %s, want %s", got, want)
		}
	})
}

func TestChargesOfASessionKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		leveltest.Raise(t, f.Conn)
		log := &batches{Log: broker.NewLog(f.Conn)}
		shell := commands.New(log, f.Subjects, "a:0000abcd")
		for _, session := range []string{"", "s"} {
			first := events.UsageCharged{Handle: "dev", Attempt: "1", Number: 1, Session: session}
			if _, err := shell.RecordUsage(t.Context(), charge("dev", "0"), first, charge("ops", "2")); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(log.separable, []bool{true, false}) {
			t.Errorf("separable without a session, and with one: %v", log.separable)
		}
	})
}
