package memory_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/projections/knowledge"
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
				a.down(component.Voluntary)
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
		a.down(component.Voluntary)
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
		a.down(component.Voluntary)
		b.conn.Faults.Replicas(make([]uint64, 1000)...)
		b.up().says("recall", `{"query":"parcel1x"}`, "parcel1x")
	})
}

func TestUnreadableRowIsJudgedAtTheTakeover(t *testing.T) {
	t.Parallel()
	for _, replaced := range []bool{false, true} {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
			a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
			stream, subject := a.conn.Stream(events.StreamMemories), f.Subjects.MemoryRow("dev", note(friday))
			readable, errRead := stream.Last(t.Context(), subject)
			spoil(t, f, strings.TrimPrefix(subject, seattest.Prefix+".memories.dev."), "of_a_newer_build", "1")
			err := errors.Join(errRead, b.Warm(t.Context(), "dev"))
			if err == nil && replaced {
				_, err = stream.Append(t.Context(), events.Write{Subject: subject, Header: readable.Header, Data: readable.Data})
			}
			if err != nil {
				t.Fatal(err)
			}
			if err := b.tryUp(); (err == nil) != replaced || err != nil && !strings.Contains(err.Error(), "a newer build") {
				t.Errorf("replaced: %t; the seat comes up with %v", replaced, err)
			}
		})
	}
}

// A version that the source replaces before the takeover refuses no seat, whenever it was written.
func TestReplacedRowRefusesNoSeat(t *testing.T) {
	t.Parallel()
	key := events.RowKey(friday)
	for _, c := range []struct {
		subject, name string
		afterWarm     bool
	}{{"vector." + key, "vectors-kept", false}, {"vector." + key, "vectors-kept", true}, {"note." + key, "note-kept", true}} {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
			a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
			if !c.afterWarm {
				spoil(t, f, c.subject, c.name, "99")
			}
			if err := b.Warm(t.Context(), "dev"); err != nil {
				t.Fatal(err)
			}
			if c.afterWarm {
				spoil(t, f, c.subject, c.name, "99")
			}
			spoil(t, f, c.subject, c.name, "1") // only damaged, and a seat can do without such a row
			if err := b.tryUp(); err != nil {
				t.Errorf("%+v: the seat comes up with %v", c, err)
			}
		})
	}
}

// After a pass has merged turns and dropped them, the prepared copy answers as a whole read does.
func TestPreparedCopyFollowsALearningPass(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		a.turns(0, 501)
		f.Advance(31 * 24 * time.Hour)
		if err := b.Warm(t.Context(), "dev"); err != nil {
			t.Fatal(err)
		}
		a.learns()
		f.Advance(31 * 24 * time.Hour)
		a.learns()
		a.down(component.Voluntary)
		b.conn.Faults.Replicas(make([]uint64, 1000)...) // so that only the copy can bring the seat up
		all := knowledge.Inquiry{Want: knowledge.WantRows}
		copied := b.up().asks(all)
		whole := deskOf(t, f, "c").up().asks(all)
		if whole.Total == 0 || episodes(t, f) >= 501 || copied.Total != whole.Total || !reflect.DeepEqual(copied.Rows, whole.Rows) {
			t.Errorf("the copy has %d rows, and the log %d, with %d episodes", copied.Total, whole.Total, episodes(t, f))
		}
	})
}
