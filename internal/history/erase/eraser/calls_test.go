package eraser_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

func TestASharedCallIsKeptBlankWhileOtherMailNeedsIt(t *testing.T) {
	for _, hisIsOpen := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			f, node, e := erasing(t)
			call := events.CallBegun{
				RowBody:     events.RowBody{Handle: "dev", Key: events.RowKey("run/1"), Origin: events.Origin{By: events.ByTurn, WorkKey: "w", Trust: events.TrustTold}},
				OutsideCall: events.OutsideCall{Run: "run", Number: 1, Tool: "order", Same: "digest", Args: []byte(`{}`), EventIDs: []string{"hers", "his"}},
			}
			store(t, f, call)
			if completeMail(t, f, "hers"); !hisIsOpen {
				completeMail(t, f, "his")
			}
			store(t, f, events.ErasureFound{ID: "era-1", Mail: []string{events.MailToken("dev", "hers")}, Seats: []string{"dev"}})
			if err := e.Load(t.Context()); err != nil {
				t.Fatal(err)
			}
			versions := func() int { return len(f.History(events.StreamMemories, f.Subjects.MemoryRow("dev", call.ID()))) }

			node.fails = errors.New("the holder is busy")
			for range 2 {
				if err := e.CatchUp(t.Context(), "era-1"); err == nil || hisIsOpen && versions() != 2 {
					t.Fatalf("before the holder has the copy, the call has %d versions; the error is %v", versions(), err)
				}
			}
			node.fails = nil
			if err := e.CatchUp(t.Context(), "era-1"); err != nil {
				t.Fatal(err)
			}
			row, found, err := f.Op.Row(t.Context(), "dev", call.ID())
			kept, _ := row.Event.(events.CallReturned)
			if err != nil || found != hisIsOpen || found && (versions() != 1 || !erasure.IsBlank(kept) || !slices.Equal(kept.EventIDs, []string{"his"})) {
				t.Errorf("his mail is open: %t; %d versions are left, the last being %+v; the error is %v", hisIsOpen, versions(), row.Event, err)
			}
		})
	}
}
