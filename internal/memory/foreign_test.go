package memory_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
)

// TestMemoryForeign: foreign messages, also more than the log keeps, keep no seat dark, and its holder
// goes on to change rows. This is the sixth schedule that broke earlier drafts.
func TestMemoryForeign(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		tenure, row := f.Subjects.MemoryTenure("dev"), f.Subjects.MemoryRow("dev", events.NewRowID(events.KindSkill, "deploy"))
		intrude := func(subject string, times int) {
			for range times {
				if _, err := f.Conn.Stream(events.StreamMemories).Append(t.Context(), events.Write{Subject: subject, Data: []byte("{}")}); err != nil {
					t.Fatal(err)
				}
			}
		}
		a := deskOf(t, f, "a")
		for i := range events.RowVersions + 2 { // so that the oldest versions are dropped
			a.up()
			a.says("skill", fmt.Sprintf(`{"name":"deploy","body":"Ask %d.","reason":"x"}`, i), `"stored"`)
			a.down(component.Voluntary)
		}
		a.up()
		intrude(tenure, 1)
		intrude(row, 1)
		a.says("skill", `{"name":"deploy","body":"Ask ops.","reason":"x"}`, `"stored"`)
		a.down(component.Voluntary)
		intrude(tenure, events.RowVersions)
		a.up().says("skill", `{"name":"deploy"}`, "Ask ops.")
		a.says("skill", `{"name":"deploy","body":"Ask ada.","reason":"x"}`, `"stored"`)
	})
}

// spoil writes an unreadable event on a subject below dev's memory.
func spoil(t *testing.T, f *seattest.Fleet, subject, name, version string) {
	t.Helper()
	w := events.Write{Subject: seattest.Prefix + ".memories.dev." + subject, Header: events.Header{}, Data: []byte("{")}
	w.Header.Set(events.HeaderType, name)
	w.Header.Set(events.HeaderVersion, version)
	if _, err := f.Conn.Stream(events.StreamMemories).Append(t.Context(), w); err != nil {
		t.Fatal(err)
	}
}

// TestMemoryOfANewerBuild: a row of a newer build, or a damaged call record, refuses the seat with
// the command that drops it. The rest of the memory survives the drop.
func TestMemoryOfANewerBuild(t *testing.T) {
	key := events.RowKey(monday)
	for _, c := range []struct{ subject, name, version, id string }{
		{"note." + key, "note-kept", "99", "note-" + key},
		{"vector." + key, "vectors-kept", "99", "vector-" + key},
		{"call." + key, "call-begun", "1", "call-" + key},
		{"new-kind.1.2", "dream-recorded", "1", "new-kind-1.2"},
		{"_trimmed", "memory-trimmed", "99", "row-_trimmed"},
	} {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a := deskOf(t, f, "a").up()
			a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
			a.says("remember", args(`{"text":%q}`, monday), `"stored"`)
			a.down(component.Voluntary)
			spoil(t, f, c.subject, c.name, c.version)
			contains(t, fmt.Sprint(a.Up(t.Context(), component.Held{Tenure: a.tenure})), "`tenure memory forget dev "+c.id+"`")
			for id, want := range map[events.RowID]bool{events.RowID(c.id): true, note(friday): false, "note-*": false, "row-_tenure": false} {
				if at, err := a.DropUnreadable(t.Context(), "dev", id); err != nil || (at > 0) != want {
					t.Errorf("dropping %s: position %d, %v", id, at, err)
				}
			}
			want := monday
			if c.name == "note-kept" { // the older version must not come back
				want = "!" + monday
			}
			contains(t, a.up().opening(""), friday, want)
		})
	}
}

// TestMemoryChangesNoDamagedRow: a damaged row about a person does not stop the seat, and is not
// overwritten until an operator has dropped it.
func TestMemoryChangesNoDamagedRow(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		deskOf(t, f, "a").up().down(component.Voluntary)
		spoil(t, f, "person."+events.RowKey("ops"), "person-learned", "1")
		b := deskOf(t, f, "b").up()
		if n := b.log.Count("memory_row_unread"); n != 1 {
			t.Errorf("the row is reported %d times", n)
		}
		b.says("person", `{"handle":"ops","learned":"is in Lisbon"}`, "refused", "cannot read")
		b.says("person", `{"handle":"ada","learned":"is in Lisbon"}`, `"stored"`)
		wish := memory.Wish{Handle: "dev", Epoch: b.tenure.Epoch, By: "ada", Why: "x"}
		if _, _, err := b.Forget(t.Context(), wish, events.NewRowID(events.KindPerson, "ops")); err != nil {
			t.Fatal(err)
		}
		b.says("person", `{"handle":"ops","learned":"is in Lisbon"}`, `"stored"`)
	})
}
