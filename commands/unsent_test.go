package commands_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestUnsentMailIsParkedOnceAndSentByAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a := boot(t, f, "a")
		held := a.claim("dev")
		for _, id := range []string{"e1", "e1", "e2"} {
			m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Sender: "ada", Data: []byte(`"hi"`)}
			if err := a.ParkUnsent(t.Context(), held, m, "r"); err != nil {
				t.Fatal(err)
			}
		}
		var dead []events.Recorded
		for _, r := range f.History(events.StreamDead) {
			if _, is := r.Event.(events.MailParked); is {
				dead = append(dead, r)
			}
		}
		if len(dead) != 2 || len(mailOf(f, t)) != 0 {
			t.Fatalf("%d are parked, and %d sent", len(dead), len(mailOf(f, t)))
		}
		if _, err := a.Replay(t.Context(), dead[1], "unanswered", "ann"); err != nil {
			t.Fatal(err)
		}
		if m, err := events.DecodeMail(f.Subjects, mailOf(f, t)[0]); err != nil || m.ID != "e2" || m.Sender != "ada" || string(m.Data) != `"hi"` {
			t.Errorf("the seat gets %+v, %v", m, err)
		}
	})
}

func TestMailIsScreenedBeforeItIsSentOrParked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a, unscreened := boot(t, f, "a"), errors.New("cannot be screened")
		a.ScreenMail(func(context.Context, *events.Mail) error { return unscreened })
		m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`"hi"`)}
		if _, err := a.Send(t.Context(), m); !errors.Is(err, unscreened) {
			t.Errorf("sending: %v", err)
		}
		if err := a.ParkUnsent(t.Context(), a.claim("dev"), m, "r"); !errors.Is(err, unscreened) {
			t.Errorf("parking: %v", err)
		}
	})
}
