package cli

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/eventstest"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// TestTailSaysWhatFits: a revision is told by its number and name, not by packed
// bytes that push them off the line, and cursors of one seat are told apart.
func TestTailSaysWhatFits(t *testing.T) {
	packed := strings.Repeat("H4sI", maxDetail)
	said := detail([]byte(`{"revision":3,"name":"Acme","digest":"5167","document":"` + packed + `","roster":"` + packed + `"}`))
	if want := "digest=5167 document=… name=Acme revision=3 roster=…"; said != want {
		t.Errorf("got %q, want %q", said, want)
	}
	for subject, want := range map[string]string{
		"crewlet.cursor.writer.reflect": "writer.reflect",
		"crewlet.fleet.host.writer":     "writer",
		"crewlet.work.writer.0bafe2":    "writer",
	} {
		if text, seat := about(subject); text != want || seat != "writer" {
			t.Errorf("%s: got %q about seat %q, want %q about writer", subject, text, seat, want)
		}
	}
}

func TestTailTakesNoEndedNodeForASeat(t *testing.T) {
	if text, seat := about("crewlet.fleet.ending.node-b.0bafe2"); text != "node:node-b" || seat != "" {
		t.Errorf("got %q about seat %q", text, seat)
	}
}

// TestTailKnowsTheSeat proves that --seat finds every event that is about one.
func TestTailKnowsTheSeat(t *testing.T) {
	subjects, err := events.NewSubjects(eventstest.Prefix)
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range eventstest.Stored(t, "../../..") {
		r, err := events.Decode(subjects, m)
		if err != nil {
			t.Fatal(name, err)
		}
		want, event := "", reflect.ValueOf(r.Event)
		if handle := event.FieldByName("Handle"); handle.IsValid() {
			want = handle.String()
		} else if lease := event.FieldByName("Lease"); lease.IsValid() {
			if l := lease.Interface().(events.Lease); l.Kind == events.KindSeat {
				want = l.ID
			}
		}
		if _, seat := about(m.Subject); seat != want {
			t.Errorf("%s under %s is shown as about seat %q, want %q", name, m.Subject, seat, want)
		}
	}
}

// storedGroup returns a message with several charges, and those charges.
func storedGroup(t *testing.T) (events.Subjects, events.Message, []events.UsageCharged) {
	t.Helper()
	subjects, err := events.NewSubjects(eventstest.Prefix)
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range eventstest.Stored(t, "../../..") {
		r, err := events.Decode(subjects, m)
		if err != nil {
			t.Fatal(name, err)
		}
		if charges := events.ChargesOf(r.Event); len(charges) > 1 {
			return subjects, m, charges
		}
	}
	t.Fatal("no fixture has several charges")
	return subjects, events.Message{}, nil
}

// TestTailGivesEveryCharge proves that a program that follows usage-charged gets grouped charges too, in the form that it knows.
func TestTailGivesEveryCharge(t *testing.T) {
	subjects, group, want := storedGroup(t)
	var writes [][]byte
	follower := tail{types: []string{"usage-charged"}, out: output{format: formatJSONL, w: writerFunc(func(b []byte) (int, error) {
		writes = append(writes, bytes.Clone(b))
		return len(b), nil
	})}}
	if err := follower.show(group); err != nil || len(writes) != 1 {
		t.Fatalf("got %d writes and %v, want one write", len(writes), err)
	}
	var got []events.UsageCharged
	ids := map[string]bool{}
	for line := range bytes.Lines(writes[0]) {
		m, err := audit.ParseMessage(bytes.TrimSpace(line))
		if err != nil {
			t.Fatal(err)
		}
		r, err := events.Decode(subjects, m)
		if err != nil {
			t.Fatal(err)
		}
		charge, is := r.Event.(events.UsageCharged)
		if !is || m.Seq != group.Seq {
			t.Fatalf("got %T at %d, want a single charge at %d", r.Event, m.Seq, group.Seq)
		}
		got, ids[m.Header.Get(events.HeaderID)] = append(got, charge), true
	}
	if !reflect.DeepEqual(got, want) || len(ids) != len(want) {
		t.Errorf("got %+v under %d ids, want %+v, each under its own", got, len(ids), want)
	}
}

// TestTailUngroupsOnlyWhereWanted proves that a group is printed once: as its charges, whole, or not at all.
func TestTailUngroupsOnlyWhereWanted(t *testing.T) {
	_, group, charges := storedGroup(t)
	broken := group
	broken.Data = []byte(`{"charges":7}`)
	jsonl := output{format: formatJSONL}
	for name, tt := range map[string]struct {
		tail           tail
		stored         events.Message
		singles, whole int
	}{
		"text":           {tail{}, group, len(charges), 0},
		"as exports are": {tail{out: jsonl}, group, 0, 1},
		"both types":     {tail{out: jsonl, types: []string{"usage-charged", "charges-grouped"}}, group, 0, 1},
		"another type":   {tail{types: []string{"chain-extended"}}, group, 0, 0},
		"another seat":   {tail{seats: []string{"nobody"}}, group, 0, 0},
		"unreadable":     {tail{}, broken, 0, 1},
	} {
		var out strings.Builder
		tt.tail.out.w = &out
		if err := tt.tail.show(tt.stored); err != nil {
			t.Fatal(name, err)
		}
		if got := out.String(); strings.Count(got, "usage-charged") != tt.singles || strings.Count(got, "charges-grouped") != tt.whole {
			t.Errorf("%s: want %d single charges and %d groups, got:\n%s", name, tt.singles, tt.whole, got)
		}
	}
}
