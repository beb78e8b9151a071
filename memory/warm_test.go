package memory_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/seat/seattest"
)

func (d *desk) storesJob(name string) {
	d.t.Helper()
	j := events.JobRecorded{
		Handle: "dev", Key: events.RowKey(name), Change: name, Epoch: d.tenure.Epoch, Owner: d.tenure.Owner,
		Kind: events.JobApproval, State: events.JobWaiting, Created: time.Now().UTC(), Since: time.Now().UTC(),
	}
	if _, err := d.StoreJob(d.t.Context(), j, ""); err != nil {
		d.t.Fatal(err)
	}
}

func (d *desk) turns(from, to int) {
	d.t.Helper()
	for i := from; i < to; i++ {
		if err := d.turned(d.tenure, fmt.Sprint("work-", i), fmt.Sprint("run-", i), fmt.Sprintf("parcel%dx", i)); err != nil {
			d.t.Fatal(err)
		}
	}
}

// A copy that was folded ahead of a handoff ends with what the log has, also after a busy seat has changed much of it.
func TestPreparedCopyFollowsTheSource(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, meanwhile int }{"small": {2, 2}, "large and busy": {520, 280}} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, f *seattest.Fleet) {
				leveltest.Raise(t, f.Conn)
				a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
				a.turns(0, c.before)
				a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
				a.storesJob("stays")
				a.storesJob("dropped")
				if err := errors.Join(a.charges(1, events.CallMade), b.Warm(t.Context(), "dev")); err != nil {
					t.Fatal(err)
				}
				a.turns(c.before, c.before+c.meanwhile)
				a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"stored"`)
				a.storesJob("new")
				a.storesJob("new and dropped")
				stream := a.conn.Stream(events.StreamMemories)
				for _, job := range []string{"dropped", "new and dropped"} {
					if err := stream.Purge(t.Context(), f.Subjects.Job("dev", events.RowKey(job)), 1<<40); err != nil {
						t.Fatal(err)
					}
				}
				// The drops of a pass may go on long after its trim.
				if err := a.Rows.Drop(t.Context(), "dev", 1<<40, events.NewRowID(events.KindEpisode, "work-1")); err != nil {
					t.Fatal(err)
				}
				a.down(part.Voluntary)
				b.up().wantTotal(40)
				for _, i := range []int{0, c.before + c.meanwhile - 1} {
					b.says("recall", args(`{"query":"parcel%dx"}`, i), fmt.Sprintf("parcel%dx", i))
				}
				if opened := b.opening("deploys parcel1x"); strings.Contains(opened, "Friday") || strings.Contains(opened, "parcel1x") {
					t.Errorf("a turn begins with what was forgotten or dropped: %s", opened)
				}
				var jobs []string
				for _, j := range b.Jobs("dev") {
					jobs = append(jobs, j.Change)
				}
				if got := strings.Join(jobs, ", "); got != "stays, new" {
					t.Errorf("the jobs are %s", got)
				}
			})
		})
	}
}

// A call that was under way when the copy was made is not taken for one whose outcome is unknown.
func TestPreparedCopyLosesADroppedCall(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		if err := errors.Join(a.calls(a.attempt("r1"), 1, "paper", "", false), b.Warm(t.Context(), "dev")); err != nil {
			t.Fatal(err)
		}
		calls := strings.TrimSuffix(f.Subjects.Memory("dev"), ">") + string(events.KindCall) + ".*"
		if err := a.conn.Stream(events.StreamMemories).Purge(t.Context(), calls, 1<<40); err != nil || a.outcomes() == "" {
			t.Fatalf("the source knows of %q: %v", a.outcomes(), err)
		}
		a.down(part.Voluntary)
		if got := b.up().outcomes(); got != "" {
			t.Errorf("people see a call that is %s", got)
		}
	})
}

// The rows of a prepared copy are not read again, so the seat comes up while no replica would answer for them.
func TestPreparedCopyIsUsed(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		a.turns(0, 2)
		if err := b.Warm(t.Context(), "dev"); err != nil {
			t.Fatal(err)
		}
		a.turns(2, 300)
		a.down(part.Voluntary)
		b.conn.Faults.Replicas(make([]uint64, 1000)...)
		b.up().says("recall", `{"query":"parcel1x"}`, "parcel1x")
	})
}

func TestPreparedCopyKeepsARefusal(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		newer := events.Write{Subject: f.Subjects.MemoryRow("dev", note(friday)), Header: events.Header{}, Data: []byte("{}")}
		newer.Header.Set(events.HeaderType, "of_a_newer_build")
		newer.Header.Set(events.HeaderVersion, "1")
		_, err := a.conn.Stream(events.StreamMemories).Append(t.Context(), newer)
		if err := errors.Join(err, b.Warm(t.Context(), "dev")); err != nil {
			t.Fatal(err)
		}
		if err := b.tryUp(); err == nil || !strings.Contains(err.Error(), "a newer build") {
			t.Errorf("the seat comes up with %v", err)
		}
	})
}
