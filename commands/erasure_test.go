package commands_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// The outcome of a call may be recorded while an erasure blanks its beginning.
func TestARowIsNotRedactedOverANewerVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a := boot(t, f, "a")
		held := a.claim("dev")
		call := events.OutsideCall{Run: "r", Number: 1, Tool: "shop__order", Same: "s", EventIDs: []string{"m"}, Began: time.Now()}
		begun := events.CallBegun{RowBody: events.RowBody{Handle: "dev", Origin: events.Origin{By: events.ByTurn, Who: "ops", WorkKey: "w", Trust: events.TrustTold}}, OutsideCall: call}
		_, begun.Key, _ = call.ID().Split()
		version, err := a.KeepRow(t.Context(), held, begun, 0)
		if err != nil {
			t.Fatal(err)
		}
		blank, _ := erasure.Blank(begun, version.Seq)
		for _, want := range []error{nil, events.ErrConflict} {
			if err := a.RedactRow(t.Context(), version, blank); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}

func TestAJobIsKeptUnderTheTenureThatHasTheMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Raise(t, f.Conn)
		a, driver := boot(t, f, "a"), boot(t, f, "driver")
		keep := func(name string) (events.JobRecorded, error) {
			j := job.Blank(job.Record{Handle: "dev", Key: name}, "digest", "digest", time.Now())
			failed := driver.KeepJob(t.Context(), j)
			kept, err := driver.Job(t.Context(), "dev", j.Key)
			return kept, errors.Join(failed, err)
		}
		open := func(held commands.Tenure) {
			if err := a.OpenMemories(t.Context(), []commands.Tenure{held})[0].Err; err != nil {
				t.Error(err)
			}
		}
		if kept, err := keep("no memory"); err != nil || kept.Kind != "" {
			t.Errorf("a seat without a memory has %+v; the error is %v", kept, err)
		}

		held := a.claim("dev")
		open(held)
		if kept, err := keep("held"); err != nil || kept.Epoch != held.Epoch || kept.Owner != held.Owner {
			t.Errorf("under %+v it has %+v; the error is %v", held, kept, err)
		}
		if all := f.History(events.StreamMemories); all[len(all)-2].Meta.ID == all[len(all)-1].Meta.ID {
			t.Errorf("the job has the id of the event that opened the memory: %+v", all)
		}

		driver.conn.Faults.Slow(events.StreamMemories, f.Subjects.Job("dev", "*"), 1, 100*time.Millisecond)
		held.Epoch++
		time.AfterFunc(50*time.Millisecond, func() { open(held) })
		if kept, err := keep("overtaken"); !errors.Is(err, events.ErrConflict) || kept.Kind != "" {
			t.Errorf("after a takeover it has %+v; the error is %v", kept, err)
		}

		driver.conn.Faults.CutOff(true)
		defer driver.conn.Faults.CutOff(false)
		j := job.Blank(job.Record{Handle: "dev"}, "digest", "digest", time.Now())
		if _, err := driver.Job(t.Context(), "dev", j.Key); err == nil || driver.KeepJob(t.Context(), j) == nil {
			t.Errorf("without the log, a job seems to be missing or kept; reading gives %v", err)
		}
	})
}
