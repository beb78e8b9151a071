package cli

import (
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/eventstest"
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

// TestTailKnowsTheSeat proves that --seat finds every event that is about one.
func TestTailKnowsTheSeat(t *testing.T) {
	subjects, err := events.NewSubjects(eventstest.Prefix)
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range eventstest.Stored(t, "../..") {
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
