package eraser_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

func TestOnlyASharedJobThatHasMadeItsCallLeavesACopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		if err := f.Op.OpenMemories(t.Context(), []commands.Tenure{{Lease: events.SeatLease("dev"), Epoch: 1, Owner: "a:00000000"}})[0].Err; err != nil {
			t.Fatal(err)
		}
		stored := func(name string, spent bool) job.Record {
			j := job.Record{
				Handle: "dev", Key: events.RowKey(name), Change: name, Epoch: 1, Owner: "a:00000000",
				Kind: events.JobApproval, State: events.JobWaiting, Tool: name, Args: job.Text(`{}`), Spent: spent,
			}
			store(t, f, j)
			return j
		}
		made, waiting := stored("made", true), stored("waiting", false)
		version := finder.Trace{Seat: "dev", SharedJob: made.Key}
		traces := []finder.Trace{{}, version, version, {Seat: "dev", SharedJob: waiting.Key}}

		f.Conn.Faults.Refuse(events.StreamMemories, f.Subjects.Job("dev", "*"), 1, errors.New("the disk is full"))
		if err := e.Remove(t.Context(), "era-1", traces); err == nil || !strings.Contains(err.Error(), "blank a job") {
			t.Fatalf("the erasure goes on without the copy: %v", err)
		}
		err := eraser.BlankJobs(e, t.Context(), traces)
		all := slices.DeleteFunc(f.History(events.StreamMemories), func(r events.Recorded) bool { _, is := r.Event.(job.Record); return !is })
		if err != nil || len(all) != 3 {
			t.Fatalf("%d records, want the two jobs and one copy; the error is %v", len(all), err)
		}
		if call, _ := job.BlankedCall(all[2].Event.(job.Record)); call != approval.CallOf(made) {
			t.Errorf("the copy is %+v", all[2].Event)
		}
	})
}

func TestOtherTracesCostNoReadOfAJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		f.Conn.Faults.CutOff(true)
		if err := eraser.BlankJobs(e, t.Context(), []finder.Trace{{Seat: "dev"}}); err != nil {
			t.Error(err)
		}
	})
}
