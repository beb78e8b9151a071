package turn_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// positions lists the positions of dev's mail in MAIL.
func positions(t *testing.T, d *desk) (all []uint64) {
	t.Helper()
	for from := uint64(1); ; from = all[len(all)-1] + 1 {
		msg, err := d.mail.Next(t.Context(), "dev", events.Inbox, from)
		if err != nil {
			return all
		}
		all = append(all, msg.Seq)
	}
}

// TestDropWaitingMail: mail that a person drops from the inbox is set aside with who and why, and no
// turn runs on it; the mail before and behind it is run. Where one does not wait, none is dropped.
func TestDropWaitingMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		p := personAt(sit(t, f, a))
		p.tells(events.SeatPaused{Handle: "dev"})
		send(t, f, "e1", "e2", "e3")
		at, epoch := positions(t, p.desk), p.tenure.Epoch
		if _, err := p.inboxes.Drop(t.Context(), "dev", epoch, []uint64{at[1], at[2] + 1}, "r"); !errcode.Is(err, errcode.UnknownMail) {
			t.Errorf("a drop of mail that is not there: %v", err)
		}
		dropped, err := p.inboxes.Drop(t.Context(), "dev", epoch, at[1:2], "dropped by ops: a test")
		if err != nil || len(dropped) != 1 || dropped[0].EventID != "e2" || dropped[0].Reason != "dropped by ops: a test" {
			t.Errorf("dropped %+v, %v", dropped, err)
		}
		if _, err := p.inboxes.Drop(t.Context(), "dev", epoch, at[1:2], "r"); !errcode.Is(err, errcode.UnknownMail) {
			t.Errorf("a second drop of it: %v", err)
		}
		parked := 0
		for _, r := range f.History(events.StreamDead) {
			if _, is := r.Event.(events.MailParked); is {
				parked++
			}
		}
		if parked != 1 {
			t.Errorf("%d records of set aside mail, want 1", parked)
		}
		p.tells(events.SeatResumed{Handle: "dev"})
		f.Advance(time.Second)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "e3"}) {
			t.Errorf("it ran %q", got)
		}
	})
}

// TestDropBehindTooMuchMail: the mail before it would stay open, and the cursor has no room for that.
func TestDropBehindTooMuchMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		p := personAt(sit(t, f, &agent{}))
		p.tells(events.SeatPaused{Handle: "dev"})
		for i := range aggregates.MaxOpenMail + 1 {
			send(t, f, fmt.Sprint("e", i))
		}
		at := positions(t, p.desk)
		var full *aggregates.FullError
		if _, err := p.inboxes.Drop(t.Context(), "dev", p.tenure.Epoch, at[len(at)-1:], "r"); !errors.As(err, &full) {
			t.Errorf("a drop behind %d messages: %v", len(at)-1, err)
		}
		if dropped, err := p.inboxes.Drop(t.Context(), "dev", p.tenure.Epoch, at[len(at)-2:len(at)-1], "r"); err != nil || len(dropped) != 1 {
			t.Errorf("a drop behind %d messages: %v, %v", len(at)-2, dropped, err)
		}
	})
}

// TestDropWaitsForTheTurn: an inbox at work drops nothing, and says so after a while.
func TestDropWaitsForTheTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(absorbed)
		d := sit(t, f, a)
		send(t, f, "e1", "e2")
		f.Advance(time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := d.inboxes.Drop(ctx, "dev", d.tenure.Epoch, positions(t, d)[1:], "r"); !errcode.Is(err, errcode.TurnRunning) {
			t.Errorf("a drop beside a turn: %v", err)
		}
		if _, err := d.inboxes.Drop(ctx, "dev", 99, positions(t, d)[1:], "r"); !errcode.Is(err, errcode.NotHeld) {
			t.Errorf("a drop under another tenure: %v", err)
		}
	})
}

// TestDropGivesWayToTheRelease: a drop whose record the log does not take holds up no release of the seat.
func TestDropGivesWayToTheRelease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		p := personAt(sit(t, f, &agent{}))
		p.tells(events.SeatPaused{Handle: "dev"})
		send(t, f, "e1")
		p.conn.Faults.Refuse(events.StreamCursor, ">", 1e6, events.ErrUnavailable)
		dropped := make(chan error, 1)
		go func() {
			_, err := p.inboxes.Drop(t.Context(), "dev", p.tenure.Epoch, positions(t, p.desk), "r")
			dropped <- err
		}()
		f.Advance(time.Second)
		began := time.Now()
		p.detach(false)
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the release took %v", took)
		}
		if err := <-dropped; !errors.Is(err, events.ErrUnknown) { // it is set aside
			t.Errorf("the drop says %v", err)
		}
	})
}
