package broker_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// remembering is a seat's memory in a fleet, and what it should hold.
type remembering struct {
	fleet
	t        *testing.T
	subjects events.Subjects
	*broker.Memories
	log  *broker.Log
	want map[string]uint64 // the newest position of every row
}

func newRemembering(t *testing.T, f fleet) *remembering {
	return &remembering{
		fleet: f, t: t, subjects: f.stores[0].Subjects(), Memories: broker.NewMemories(f.stores[0]),
		log: broker.NewLog(f.stores[0]), want: map[string]uint64{},
	}
}

func note(text string) events.RowID { return events.NewRowID(events.KindNote, text) }

func (r *remembering) open(last uint64) uint64 {
	r.t.Helper()
	return mustAppend(r.t, r.stream(events.StreamMemories), write(r.subjects.MemoryTenure("ada"), "", r.subjects.MemoryCheck("ada", last)))
}

// put writes a version of each of these notes, in batches.
func (r *remembering) put(data string, texts ...string) {
	r.t.Helper()
	for some := range slices.Chunk(texts, 500) {
		ws := make([]events.Write, len(some))
		for i, text := range some {
			ws[i] = write(r.subjects.MemoryRow("ada", note(text)), data, nil)
		}
		receipt, err := appendAll(r.t, r.stream(events.StreamMemories), ws)
		if err != nil {
			r.t.Fatal(err)
		}
		for i, w := range ws {
			r.want[w.Subject] = receipt - uint64(len(ws)-1-i)
		}
	}
}

func appendAll(t *testing.T, s broker.Stream, ws []events.Write) (uint64, error) {
	for {
		seq, err := s.AppendBatch(t.Context(), ws)
		if !errors.Is(err, events.ErrBusy) {
			return seq, err
		}
	}
}

// holds compares what was read with what should be there.
func (r *remembering) holds(what string, got []events.Message, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
	if !slices.IsSortedFunc(got, func(a, b events.Message) int { return int(a.Seq) - int(b.Seq) }) {
		r.t.Errorf("%s: not by position", what)
	}
	wrong := len(got) != len(r.want)
	for _, m := range got {
		wrong = wrong || r.want[m.Subject] != m.Seq
	}
	if wrong {
		r.t.Fatalf("%s: %d rows with the wrong content, want %d", what, len(got), len(r.want))
	}
}

func (r *remembering) read(what string, opened uint64) {
	r.t.Helper()
	got, err := r.Read(r.t.Context(), "ada", opened)
	r.holds(what, got, err)
}

func texts(n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprint("fact ", i)
	}
	return all
}

// A memory of more rows than one answer holds is read whole, at the newest version of each
// row, without those of other seats.
func contractMemoryRead(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	mustAppend(t, f.stream(events.StreamMemories), write(r.subjects.MemoryRow("adam", note("x")), "", nil))
	first := r.open(0)
	r.read("empty", first)
	r.put("0", texts(3)...)
	var bulk map[string][]events.Message
	for range 10_000 { // a replica may lag
		if each := r.ReadEach(t.Context(), map[string]uint64{"ada": first, "adam": first}); len(each["ada"]) == 3 {
			bulk = each
			break
		}
	}
	if r.holds("in bulk", bulk["ada"], nil); len(bulk) != 1 {
		t.Error("a memory was read in bulk without its takeover")
	}
	r.put("1", texts(1100)...)
	r.put("2", texts(300)...)
	second := r.open(first)
	r.read("1,100 rows", second)
	r.put("late", "a row behind the tenure")
	r.read("with a late row", second)

	_, err := r.Read(t.Context(), "ada", first)
	wantConflict(t, err, second)
	rows, upTo, err := broker.NewMemories(f.stores[2]).Warm(t.Context(), "ada")
	if err != nil || upTo > second+1 {
		t.Fatalf("warm: up to %d, %v", upTo, err)
	}
	r.put("3", "fact 3", "new")
	third := r.open(second)
	more, err := r.After(t.Context(), "ada", upTo, third)
	r.holds("warmed and completed", merged(rows, more), err)
}

// merged is what rows are after the events that came later.
func merged(rows, later []events.Message) []events.Message {
	for _, m := range later {
		rows = append(slices.DeleteFunc(rows, func(old events.Message) bool { return old.Subject == m.Subject }), m)
	}
	return rows
}

// Rows that are too much for one answer are read in several.
func contractMemoryLarge(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	opened := r.open(0)
	for _, text := range texts(12) {
		r.put(strings.Repeat("x", 900_000), text)
	}
	r.read("12 rows of 900 kB", opened)
}

// A row keeps its newest 12 versions. Each can be read by its position.
func contractMemoryVersions(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	opened := r.open(0)
	var at []uint64
	for i := range 14 {
		r.put(fmt.Sprint(i), "often changed")
		at = append(at, r.want[r.subjects.MemoryRow("ada", note("often changed"))])
	}
	r.read("a row with versions", opened)
	for i, seq := range at {
		m, err := r.At(t.Context(), seq)
		if i < 2 {
			wantErr(t, "a 13th version", err, events.ErrNotFound)
		} else if err != nil || string(m.Data) != fmt.Sprint(i) {
			t.Errorf("version %d: %q, %v", i, m.Data, err)
		}
	}
}

// What came since a position is read in order, unless it is too much.
func contractMemoryAfter(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	opened := r.open(0)
	r.put("1", texts(300)...)
	_, err := r.After(t.Context(), "ada", opened, opened+300)
	wantErr(t, "300 rows", err, broker.ErrTooMuch)
	got, err := r.After(t.Context(), "ada", opened+290, opened+295)
	if want := []uint64{opened + 291, opened + 292, opened + 293, opened + 294, opened + 295}; err != nil || !slices.Equal(seqsOf(got), want) {
		t.Errorf("got %v, %v, want %v", seqsOf(got), err, want)
	}
	if got, err := r.After(t.Context(), "ada", opened+300, r.open(opened)); err != nil || len(got) != 0 {
		t.Errorf("nothing but a tenure came: %v, %v", seqsOf(got), err)
	}
}

// Erasing removes what stands below a position and nothing else, dropping removes the rows. Both
// can be repeated.
func contractMemoryErase(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	opened := r.open(0)
	for _, data := range []string{"1", "2", "3"} {
		r.put(data, "secret", "kept", "dropped")
	}
	secret := r.subjects.MemoryRow("ada", note("secret"))
	for range 2 {
		if err := r.Erase(t.Context(), "ada", note("secret"), r.want[secret]); err != nil {
			t.Fatal(err)
		}
	}
	r.read("after an erasure", opened)
	below := r.want[secret] + 3
	r.put("new", "written since")
	for range 2 {
		if err := r.Drop(t.Context(), "ada", below, note("dropped"), note("written since"), note("never there")); err != nil {
			t.Fatal(err)
		}
	}
	delete(r.want, r.subjects.MemoryRow("ada", note("dropped")))
	r.read("after dropping", opened)
	counts, err := f.stream(events.StreamMemories).Subjects(t.Context(), r.subjects.Memory("ada"))
	if err != nil || counts[secret] != 1 || counts[r.subjects.MemoryRow("ada", note("kept"))] != 3 {
		t.Errorf("versions kept: %v, %v", counts, err)
	}
	for _, id := range []events.RowID{"", "note-*", "note->", "*-*"} {
		if err := r.Drop(t.Context(), "ada", below, id); err == nil {
			t.Errorf("%q was dropped", id)
		}
		if err := r.Erase(t.Context(), "ada", id, below); err == nil {
			t.Errorf("%q was erased", id)
		}
	}
}

// Foreign messages hide no row and end no tenure. A holder's checks go on to mean the newest event.
func contractMemoryForeign(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	var passed []uint64
	r.Foreign = func(m events.Message) { passed = append(passed, m.Seq) }
	opened := r.open(0)
	r.put("1", "fact", "other")
	row, memories := r.subjects.MemoryRow("ada", note("fact")), f.stream(events.StreamMemories)
	over := []uint64{
		mustAppend(t, memories, foreign(row)),
		mustAppend(t, memories, foreign(r.subjects.MemoryRow("ada", note("alone")))),
		mustAppend(t, memories, foreign(r.subjects.MemoryTenure("ada"))),
	}
	r.read("over foreign messages", opened)
	slices.Sort(passed)
	if passed = slices.Compact(passed); !slices.Equal(passed, over) {
		t.Errorf("reported %v, want %v", passed, over)
	}
	receipt, err := r.log.Append(t.Context(), events.StreamMemories, write(row, "2", r.subjects.MemoryCheck("ada", opened)))
	if err != nil {
		t.Fatalf("the holder's change: %v", err)
	}
	r.want[row] = receipt.Seq
	r.read("after a change", opened)
	next := r.open(over[2])
	_, err = r.log.Append(t.Context(), events.StreamMemories, write(row, "late", r.subjects.MemoryCheck("ada", opened)))
	wantConflict(t, err, next)

	// So many that they may have pushed a tenure out: nobody can tell any more.
	for range 12 {
		mustAppend(t, memories, foreign(r.subjects.MemoryTenure("ada")))
	}
	_, err = r.log.Append(t.Context(), events.StreamMemories, write(row, "late", r.subjects.MemoryCheck("ada", next)))
	wantErr(t, "over 12 foreign messages", err, events.ErrConflict)
	_, err = r.Read(t.Context(), "ada", next)
	wantErr(t, "over 12 foreign messages", err, events.ErrConflict)
}

// A copy is brought up to date however much has changed, and its rows can be listed.
func contractMemoryChanges(t *testing.T, f fleet) {
	r := newRemembering(t, f)
	opened := r.open(0)
	for _, n := range []int{3, 600} {
		rows, err := r.Read(t.Context(), "ada", opened)
		r.holds("before", rows, err)
		from := opened
		r.put(fmt.Sprint(n), texts(n)...)
		mustAppend(t, r.stream(events.StreamMemories), foreign(r.subjects.MemoryRow("ada", note("fact 0"))))
		mustAppend(t, r.stream(events.StreamMemories), write(r.subjects.MemoryRow("adam", note("x")), "", nil))
		opened = r.open(r.open(opened))
		changes, err := r.Changes(t.Context(), "ada", from, opened)
		r.holds(fmt.Sprint(n, " changes"), merged(rows, changes), err)
	}
	if stored, err := r.Stored(t.Context(), "ada", opened); err != nil || !slices.Equal(stored, slices.Sorted(maps.Keys(r.want))) {
		t.Errorf("%d rows are listed, want %d: %v", len(stored), len(r.want), err)
	}
	if _, err := r.Changes(t.Context(), "ada", opened, opened); !errors.Is(err, broker.ErrTooMuch) {
		t.Errorf("a copy that is not older than the takeover: %v", err)
	}
}
