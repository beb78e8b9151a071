package broker_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// foreign is what a broker's acknowledgement looks like where a sender directed it.
func foreign(subject string) events.Write {
	return events.Write{Subject: subject, Data: []byte(`{"stream":"CREWLET_MAIL","seq":7}`)}
}

// contractForeign proves that foreign messages in FLEET, one or a hundred in a row,
// are passed over by reads, and that a check goes on to mean the newest event: writes
// on it succeed over them and are refused over an event that stands among them.
func contractForeign(t *testing.T, f fleet) {
	log, subjects, lease := broker.NewLog(f.stores[0]), f.stores[0].Subjects(), events.SeatLease("ada")
	fleet, facts := f.stream(events.StreamFleet), broker.FactsOf(f.stores[0], events.StreamFleet)
	family := subjects.Family(lease)
	disturb := func(n int) {
		t.Helper()
		for i := range n {
			mustAppend(t, fleet, foreign([]string{subjects.Tenure(lease), subjects.Renewal(lease), f.p + "fleet.lease.seat.ada.other"}[i%3]))
		}
	}
	wantLast := func(want uint64) {
		t.Helper()
		if m, err := facts.Last(t.Context(), family); err != nil || m.Seq != want {
			t.Fatalf("the newest event is %d, %v, want %d", m.Seq, err, want)
		}
	}
	appendLog := func(w events.Write) uint64 {
		t.Helper()
		r, err := log.Append(t.Context(), events.StreamFleet, w)
		if err != nil {
			t.Fatalf("%s after a foreign message: %v", w.Subject, err)
		}
		return r.Seq
	}

	disturb(2)
	var replaced *events.ReplacedError
	if _, err := facts.Last(t.Context(), family); !errors.As(err, &replaced) || !errors.Is(err, events.ErrNotFound) || replaced.Seq != 2 {
		t.Fatalf("foreign messages alone: %v", err)
	}
	claimed := appendLog(write(subjects.Tenure(lease), "claimed", subjects.FamilyCheck(lease, 0)))
	mustAppend(t, fleet, write(f.p+"fleet.host.bob", "", nil))
	disturb(100)
	wantLast(claimed)

	// A holder's report rests on the claim's position, a renewal on the family's.
	appendLog(write(subjects.Host("ada"), "established", subjects.TenureCheck(lease, claimed)))
	each := log.AppendEach(t.Context(), events.StreamFleet, []events.Write{
		write(subjects.Renewal(lease), "renewed", subjects.FamilyCheck(lease, claimed)),
		write(subjects.Renewal(events.SeatLease("bob")), "renewed", subjects.FamilyCheck(events.SeatLease("bob"), 0)),
	})
	if each[0].Err != nil || each[1].Err != nil {
		t.Fatalf("renewals: %+v", each)
	}
	renewed := each[0].Seq
	wantLast(renewed)
	disturb(1)
	r, err := log.AppendBatch(t.Context(), events.StreamFleet, []events.Write{
		write(subjects.Handoff("ada"), "released", subjects.HandoffCheck("ada", 0)),
		write(subjects.Tenure(lease), "released", subjects.FamilyCheck(lease, renewed)),
	})
	if err != nil {
		t.Fatalf("batch: %v", err)
	}

	// What was decided before that event is refused, however much stands on top of it.
	disturb(1)
	_, err = log.Append(t.Context(), events.StreamFleet, write(subjects.Tenure(lease), "late", subjects.FamilyCheck(lease, renewed)))
	wantErr(t, "a claim over an event it has not seen", err, events.ErrConflict)
	each = log.AppendEach(t.Context(), events.StreamFleet, []events.Write{write(subjects.Renewal(lease), "late", subjects.FamilyCheck(lease, renewed))})
	wantErr(t, "a renewal over an event it has not seen", each[0].Err, events.ErrConflict)

	last, err := facts.LastPerSubject(t.Context(), family)
	if err != nil {
		t.Fatal(err)
	}
	var seqs []uint64
	for _, m := range last {
		seqs = append(seqs, m.Seq)
	}
	if want := []uint64{renewed, r.Seq}; !slices.Equal(seqs, want) {
		t.Errorf("newest events by subject: %v, want %v", seqs, want)
	}
	if m, err := facts.Next(t.Context(), family, claimed+1); err != nil || m.Seq != renewed {
		t.Errorf("the event behind the claim is %d, %v, want %d", m.Seq, err, renewed)
	}
}

// contractForeignOnce proves that a foreign message keeps no record out of a stream
// where a subject is written once, and that a record goes on to do so.
func contractForeignOnce(t *testing.T, f fleet) {
	log := broker.NewLog(f.stores[0])
	for st, subject := range map[events.Stream]string{events.StreamWork: f.p + "work.ada.1", events.StreamDead: f.p + "dead.ada.1"} {
		mustAppend(t, f.stream(st), foreign(subject))
		if _, err := log.Last(t.Context(), st, subject); !errors.Is(err, events.ErrNotFound) {
			t.Fatalf("%s: a foreign message is taken for a record: %v", st, err)
		}
		if _, err := log.Append(t.Context(), st, write(subject, "done", at(subject, 0))); err != nil {
			t.Fatalf("%s: over a foreign message: %v", st, err)
		}
		if _, err := log.Append(t.Context(), st, write(subject, "done again", at(subject, 0))); err == nil {
			t.Errorf("%s: a second record was stored", st)
		}
		if m, err := log.Last(t.Context(), st, subject); err != nil || string(m.Data) != "done" {
			t.Errorf("%s: got %s, %v", st, m.Data, err)
		}
	}
}

// contractForeignReplaces proves that a writer of a cursor is refused once a foreign
// message replaced the cursor: whether a successor had taken it over before cannot be
// seen any more.
func contractForeignReplaces(t *testing.T, f fleet) {
	log, subject := broker.NewLog(f.stores[0]), f.p+"cursor.ada.inbox"
	first, err := log.Append(t.Context(), events.StreamCursor, write(subject, "mine", at(subject, 0)))
	if err != nil {
		t.Fatal(err)
	}
	replacedAt := mustAppend(t, f.stream(events.StreamCursor), foreign(subject))
	w := write(subject, "mine again", at(subject, first.Seq))
	_, err = log.Append(t.Context(), events.StreamCursor, w)
	wantConflict(t, err, replacedAt)
	each := log.AppendEach(t.Context(), events.StreamCursor, []events.Write{w})
	wantConflict(t, each[0].Err, replacedAt)
	if _, err := log.Append(t.Context(), events.StreamCursor, write(subject, "again", at(subject, replacedAt))); err != nil {
		t.Errorf("over the foreign message itself: %v", err)
	}
}
