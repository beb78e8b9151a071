package turn_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/turn"
)

// forgetful reports no mail while it is told to, as a broker does that cannot read its disk.
type forgetful struct {
	turn.Mail
	forgets *atomic.Bool
}

func (m forgetful) Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error) {
	if m.forgets.Load() {
		return events.Message{}, events.ErrNotFound
	}
	return m.Mail.Next(ctx, handle, box, from)
}

// doubtful takes MAIL for another stream that many times, as it does while the stream's marker cannot be read.
type doubtful struct {
	turn.Cursors
	doubts *atomic.Int64
}

func (c doubtful) Check(ctx context.Context, m *commands.Mailbox) error {
	if c.doubts.Add(-1) >= 0 {
		return events.ErrSwapped
	}
	return c.Cursors.Check(ctx, m)
}

// TestOpenMailThatIsMissingForAWhile: given mail whose turn failed, when the broker says for some minutes that there is
// none, and at first that the stream's marker is gone, then an alarm is raised, the seat's other mail runs, and this runs again within a
// minute after it is back.
func TestOpenMailThatIsMissingForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, forgets := fleetOf(t), &agent{}, &atomic.Bool{}
		doubts := &atomic.Int64{}
		a.set(failFor("bad", 1))
		d := &desk{f: f, conn: f.Conn.Peer()}
		d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a, func(w *turn.Worker) { w.Cursors = doubtful{w.Cursors, doubts} })
		d.reads(forgetful{broker.NewMailboxes(d.conn), forgets})
		d.hold()
		d.attach()
		defer d.kill()
		d.admit(nil)
		send(t, f, "bad")
		synctest.Wait()
		forgets.Store(true)
		doubts.Store(2) // of the message's own check, and of the one that would raise the alarm
		f.Advance(5 * time.Second)
		send(t, f, "good")
		f.Advance(5 * time.Minute)
		if got := a.ids(); !slices.Equal(got, []string{"bad", "good"}) {
			t.Errorf("meanwhile it ran %q", got)
		}
		forgets.Store(false)
		f.Advance(time.Minute + time.Second)
		if got := a.ids(); !slices.Equal(got, []string{"bad", "good", "bad"}) || d.log.Count("mail_gone") != 1 || d.swaps() > 0 {
			t.Errorf("in the end it has run %q; log:\n%s", got, d.log)
		}
		if n := d.log.Count("mail_not_read"); n != 2 { // one is of the marker
			t.Errorf("%d lines say that the mail was not read; log:\n%s", n, d.log)
		}
	})
}

// Only the inbox counts its mail. Another mailbox cannot tell whether a message is lost, and gives it up after an hour.
func TestMissingMailOfAnotherMailboxIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		a := &agent{}
		a.set(failFor("bad", 100))
		d := reflective(t, f, a)
		due(t, f, "bad")
		for len(a.ids()) == 0 {
			d.beats(1)
		}

		if err := f.Conn.Stream(events.StreamMail).Purge(t.Context(), f.Subjects.Mail("dev", events.Reflect), 100); err != nil {
			t.Fatal(err)
		}
		d.beats(int(50 * time.Minute / (deskTTL / 3)))
		if d.log.Count("mail_gone") != 0 {
			t.Fatalf("it was given up early; log:\n%s", d.log)
		}

		d.beats(int(time.Hour / (deskTTL / 3)))
		if d.log.Count("mail_gone") != 1 {
			t.Errorf("it was not given up once; log:\n%s", d.log)
		}
	})
}
