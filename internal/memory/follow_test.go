package memory_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const (
	friday = "Deploys wait until Friday"
	monday = "The report is due on Monday"
)

// TestMemoryFollowsTheSeat moves a seat from A to B and back: each serves what the other wrote, and
// never what it forgot.
func TestMemoryFollowsTheSeat(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.says("remember", args(`{"text":%q}`, monday), `"stored"`)
		a.says("person", `{"handle":"ops","learned":"answers in the evening"}`, "evening", `"name":"Olga"`, `"stored"`)
		a.says("skill", `{"name":"deploy","body":"Ask ops first.","reason":"it broke once"}`, `"stored"`)

		warming, cancel := context.WithCancel(t.Context())
		defer cancel()
		if err := b.Warm(warming, "dev"); err != nil {
			t.Fatal(err)
		}
		a.says("remember", `{"text":"Learned after the copy was made"}`, `"stored"`)
		a.says("person", `{"handle":"ops","learned":"is in Lisbon"}`, `"stored"`) // the target has fenced nothing yet
		a.down(component.Voluntary)
		b.up()
		b.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"stored"`)
		b.says("person", `{"handle":"ops"}`, "evening", "Lisbon")
		b.says("skill", `{"name":"deploy"}`, "Ask ops first.")
		opened := b.opening("report")
		for _, fact := range []string{monday, "after the copy"} {
			if !strings.Contains(opened, fact) {
				t.Errorf("a turn on b begins without %q: %s", fact, opened)
			}
		}

		b.down(component.Voluntary)
		a.up()
		if opened := a.opening("deploys"); strings.Contains(opened, "Friday") || !strings.Contains(opened, monday) {
			t.Errorf("a turn on a begins with %s", opened)
		}
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"known"`)
	})
}

// TestMemoryOfAFormerHolder: a holder that was stopped past its lease, with changes on their way,
// changes nothing when it wakes; the turn that it had finished is remembered once.
func TestMemoryOfAFormerHolder(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("person", `{"handle":"ops","learned":"answers in the evening"}`, `"stored"`)
		a.conn.Faults.CutOff(true)
		a.says("person", `{"handle":"ops","learned":"never answers"}`, `"pending"`)

		b := deskOf(t, f, "b").up()
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		a.says("person", `{"handle":"ops","learned":"is rude"}`, "refused", "another tenure")
		b.says("person", `{"handle":"ops"}`, "evening", "!never", "!rude")

		for range 2 {
			if err := a.turned(a.tenure, "w1", "r1", "restart the build"); err != nil {
				t.Error(err)
			}
		}
		if err := b.turned(b.tenure, "w1", "r2", "restart the build"); err != nil {
			t.Error(err)
		}
		b.says("conversation", `{}`, "restart the build")
		b.says("person", `{"handle":"ops"}`, `"turns":1`)
		if err := b.turned(b.tenure, "", "r3", "a reminder"); err != nil {
			t.Error(err)
		}
		if err := b.turned(b.tenure, "", "r4", "a reminder"); err != nil {
			t.Error(err)
		}
		b.says("person", `{"handle":"ops"}`, `"turns":3`)

		if err := a.Up(t.Context(), component.Held{Tenure: a.tenure}); !errors.As(err, new(*aggregates.FencedError)) {
			t.Errorf("a former holder takes the memory over again: %v", err)
		}
	})
}

// TestMemoryChangeThatLandsLate: the answer to a change is lost, it is made again, and the first
// copy arrives after a later change.
func TestMemoryChangeThatLandsLate(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		row := f.Subjects.MemoryRow("dev", events.NewRowID(events.KindSkill, "deploy"))
		a.conn.Faults.LandLate(events.StreamMemories, row, 1, 20*time.Second)
		a.says("skill", `{"name":"deploy","body":"old","reason":"new"}`, "")
		a.says("skill", `{"name":"deploy","body":"new","reason":"better"}`, "")
		a.conn.Faults.Settle()
		a.down(component.Voluntary)
		deskOf(t, f, "b").up().says("skill", `{"name":"deploy"}`, `"new"`)
	})
}

// The first send is delayed without an error, and arrives after the retry is acknowledged.
func TestMemoryChangeThatItsRepeatOvertakes(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		row := f.Subjects.MemoryRow("dev", events.NewRowID(events.KindSkill, "deploy"))
		a.conn.Faults.LandLate(events.StreamMemories, row, 1, 20*time.Second)
		a.conn.Faults.Delay(10 * time.Second)
		a.says("skill", `{"name":"deploy","body":"old","reason":"new"}`, "")
		a.conn.Faults.Delay(0)
		f.Advance(5 * time.Second)
		a.says("skill", `{"name":"deploy","body":"new","reason":"better"}`, "")
		a.conn.Faults.Settle()
		a.down(component.Voluntary)
		deskOf(t, f, "b").up().says("skill", `{"name":"deploy"}`, `"body":"new"`)
	})
}

// TestMemoryIsRefusedWhole: a memory that cannot be read refuses the seat, and the next one who
// tries has all of it.
func TestMemoryIsRefusedWhole(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.down(component.Voluntary)
		b := deskOf(t, f, "b")
		b.conn.Faults.CutOff(true)
		if err := b.Up(t.Context(), component.Held{Tenure: a.tenure}); !errors.Is(err, events.ErrUnavailable) {
			t.Fatalf("up without a broker: %v", err)
		}
		b.says("recall", `{"query":"deploys"}`, "refused")
		b.conn.Faults.CutOff(false)
		if b.up(); !strings.Contains(b.opening(""), friday) {
			t.Error("the second try has not all of the memory")
		}
	})
}
