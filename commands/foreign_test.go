package commands_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/sagas"
)

// disturb writes n messages that are no events under every subject that a stream has,
// and under one that it does not know.
func disturb(t seattest.TB, f *seattest.Fleet, st events.Stream, n int) {
	t.Helper()
	s := f.Conn.Stream(st)
	subjects, err := s.Subjects(t.Context(), f.Subjects.Prefix()+map[events.Stream]string{events.StreamFleet: ".fleet.>", events.StreamCursor: ".cursor.*.*"}[st])
	if err != nil {
		t.Fatalf("list the subjects of %s: %v", st, err)
	}
	for subject := range subjects {
		for range n {
			if _, err := s.Append(t.Context(), events.Write{Subject: subject, Data: []byte(`{"stream":"CREWLET_MAIL","seq":7}`)}); err != nil {
				t.Fatalf("%s: %v", subject, err)
			}
		}
	}
}

// TestForeignMessagesChangeNothing proves that every command that decides on FLEET goes
// on to decide on its events, whatever else stands on top of them: epochs rise by one,
// a holder renews and reports, a lease lapses by the age of its last event.
func TestForeignMessagesChangeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a, b := boot(t, f, "a"), boot(t, f, "b")
		must := func(what string, err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			disturb(t, f, events.StreamFleet, 3)
		}
		must("register", a.cursors.Register(t.Context(), "dev", "agent-1"))
		must("register again", b.cursors.Register(t.Context(), "dev", "agent-2"))
		first := a.claim("dev")
		_, err := a.cursors.TakeOver(t.Context(), first)
		must("take over", err)
		must("establish", a.Established(t.Context(), first))
		renewed := a.Renew(t.Context(), []commands.Tenure{first})[0]
		must("renew", renewed.Err)
		for revision := range uint64(2) {
			applied, err := a.Apply(t.Context(), events.CompanyApplied{Name: "Acme", Digest: string(rune('a' + revision))})
			must("apply", err)
			if applied.Revision != revision+1 {
				t.Errorf("revision %d, want %d", applied.Revision, revision+1)
			}
		}
		moving, err := a.Handoff(t.Context(), "dev", func(_ sagas.Handoff, now aggregates.Lease) sagas.HandoffCommand {
			patience := events.MillisOf(ttl)
			return sagas.RequestHandoff{
				Handle: "dev", From: a.Self(), To: b.Self(), Reason: events.HandoffDrain, By: "ops", Lease: now,
				Patience: events.Patience{Warm: patience, Quiesce: patience, Flush: patience, Release: patience, Claim: patience, Establish: patience},
			}
		})
		must("request a handoff", err)
		if !moving.Open() {
			t.Errorf("the handoff is %+v", moving)
		}
		must("establish again", a.Established(t.Context(), first))
		if _, err := b.try(t.Context(), "dev"); kind(err) != "held" {
			t.Errorf("b's claim of a held seat: %v", err)
		}

		// Foreign messages keep on coming, and do not keep a dead holder's seat from others.
		f.Advance(lapses / 2)
		disturb(t, f, events.StreamFleet, 1)
		f.Advance(lapses/2 + lapses/4)
		second, err := b.try(t.Context(), "dev")
		must("claim a lapsed seat", err)
		if second.Epoch != first.Epoch+1 {
			t.Errorf("epoch %d after %d", second.Epoch, first.Epoch)
		}
		if err := a.Established(t.Context(), first); kind(err) != "ended" {
			t.Errorf("a former holder reports: %v", err)
		}
		if r := a.Renew(t.Context(), []commands.Tenure{renewed.Tenure})[0]; !r.Refused() {
			t.Errorf("a former holder renews: %v", r.Err)
		}
		must("release", b.Release(t.Context(), second, events.ReasonDrain, ""))
		if third := a.claim("dev"); third.Epoch != second.Epoch+1 {
			t.Errorf("epoch %d after %d", third.Epoch, second.Epoch)
		}
	})
}

// TestCursorReplaced proves what becomes of a mailbox whose cursor a foreign message
// replaced. Its holder writes the cursor again as it knew it; a successor begins at the
// oldest mail kept; and who lost the seat before writes nothing, although the record
// that fenced it is gone.
func TestCursorReplaced(t *testing.T) {
	setUp := func(t *testing.T) (f *seattest.Fleet, a, b *process, m commands.Mailboxes, told *[]commands.Replaced) {
		f = seattest.New(t, ttl)
		a, b, told = boot(t, f, "a"), boot(t, f, "b"), &[]commands.Replaced{}
		for _, p := range []*process{a, b} {
			p.cursors.Replaced = func(r commands.Replaced) { *told = append(*told, r) }
		}
		if err := a.cursors.Register(t.Context(), "dev", "agent-1"); err != nil {
			t.Fatal(err)
		}
		m = a.takeOver(a.claim("dev"))
		seqs := mail(t, f, "dev", 3)
		if err := a.cursors.Settle(t.Context(), m[events.Inbox], commands.Settlement{Ack: seqs[:2]}); err != nil {
			t.Fatal(err)
		}
		return f, a, b, m, told
	}
	settle := func(t *testing.T, p *process, m commands.Mailboxes) error {
		return p.cursors.Settle(t.Context(), m[events.Inbox], commands.Settlement{Ack: []uint64{m[events.Inbox].Cursor().Read + 1}})
	}
	t.Run("under its holder", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f, a, _, m, told := setUp(t)
			before := cursor(t, f, "dev")
			disturb(t, f, events.StreamCursor, 1)
			at := f.Conn.Stream(events.StreamCursor)
			replaced, err := at.Last(t.Context(), f.Subjects.Cursor("dev", events.Inbox))
			if err != nil {
				t.Fatal(err)
			}
			if err := settle(t, a, m); err != nil {
				t.Fatal(err)
			}
			if c := cursor(t, f, "dev"); c.Read != before.Read+1 || c.Epoch != before.Epoch || len(c.Open) > 0 || len(c.Foreign) != 1 || c.Foreign[0] != replaced.Seq {
				t.Errorf("the cursor is %+v, and was %+v", c, before)
			}
			if len(*told) != 1 || (*told)[0].Anew {
				t.Errorf("told of %+v", *told)
			}
		})
	})
	t.Run("before a takeover", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f, _, b, _, told := setUp(t)
			disturb(t, f, events.StreamCursor, 2)
			b.lapse()
			m := b.takeOver(b.claim("dev"))
			if c := cursor(t, f, "dev"); c.Read != 0 || c.Epoch != 2 || c.Owner != b.Self() || len(c.Foreign) != 1 {
				t.Errorf("the cursor is %+v, want one that has read nothing", c)
			}
			if len(*told) != 3 || !(*told)[0].Anew {
				t.Errorf("told of %+v, want of three cursors", *told)
			}
			if err := settle(t, b, m); err != nil {
				t.Error(err)
			}
		})
	})
	t.Run("after a takeover, under the former holder", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f, a, b, old, _ := setUp(t)
			b.lapse()
			m := b.takeOver(b.claim("dev"))
			disturb(t, f, events.StreamCursor, 1)
			if err := a.cursors.Attempt(t.Context(), old[events.Inbox], []uint64{old[events.Inbox].Cursor().Read + 1}); kind(err) != "fenced" {
				t.Errorf("the former holder starts a turn: %v", err)
			}
			if _, err := a.cursors.TakeOver(t.Context(), old[events.Inbox].Tenure); kind(err) != "fenced" {
				t.Errorf("the former holder takes the mailbox over: %v", err)
			}
			if err := settle(t, b, m); err != nil {
				t.Errorf("the holder: %v", err)
			}
		})
	})
}

// TestForeignMessageIsNoCompletion proves that a foreign message in WORK is not taken for
// a record, keeps none out, and is named by the one that took its place.
func TestForeignMessageIsNoCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a := boot(t, f, "a")
		held := a.claim("dev")
		work := f.Conn.Stream(events.StreamWork)
		subject := f.Subjects.Work("dev", "e1")
		seq, err := work.Append(t.Context(), events.Write{Subject: subject, Data: []byte("done")})
		if err != nil {
			t.Fatal(err)
		}
		if _, done, err := a.Completed(t.Context(), "dev", "e1"); done || err != nil {
			t.Errorf("before the turn: done %t, %v", done, err)
		}
		if err := a.Complete(t.Context(), held, turnOf(held, "e1", "e2")); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"e1", "e2"} {
			if _, done, err := a.Completed(t.Context(), "dev", id); !done || err != nil {
				t.Errorf("%s after the turn: done %t, %v", id, done, err)
			}
		}
		m, err := broker.FactsOf(f.Conn, events.StreamWork).Last(t.Context(), subject)
		if err != nil || m.Header.Get(events.HeaderForeign) == "" || m.Seq <= seq {
			t.Errorf("the record is %+v, %v", m, err)
		}
	})
}
