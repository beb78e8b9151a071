package email_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

func TestAfterARestoreEarlierMessagesAreParked(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		backup := d.position()
		for n := range 3 { // one a day, as max_replies allows
			d.deliver(letter(ada, n))
			advance(24 * time.Hour)
		}
		d.deliver(tooLarge(ada, 3))
		d.expect("0", "1", "2")
		d.stop()
		d.deliver(letter("bob@b.example", 4)) // while no fleet runs
		advance(time.Hour)

		backup.LostUntil = time.Now().Unix()
		d.record, _ = json.Marshal(backup)
		d.journal = channeltest.Journal{}
		d.deliver(letter("cy@c.example", 5))
		d.start(t.Context())
		d.expect("5")
		d.expectNotices(channel.KindTooLarge, 1)
		for _, m := range d.parked {
			if !m.Restored {
				t.Errorf("a second delivery of %s would run", m.ID)
			}
		}
		d.mail, d.parked = d.parked, nil
		d.expect("0", "1", "2", "4")

		d.DeliverAt(account, letter("di@d.example", 6), time.Now().Add(-2*time.Hour)) // a person moves it out of the spam
		d.expect("6")
	}, "password:", "max_replies: 1, password:")
}

// restore stops the seat, and puts its position back.
func (d *desk) restore(backup events.EmailRead) {
	d.stop()
	advance(time.Minute)
	backup.LostUntil = time.Now().Unix()
	d.record, _ = json.Marshal(backup)
}

func TestTheEndOfARestoreIsRecordedOnce(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.restore(d.position())
		d.start(t.Context())
		if d.position().LostUntil != 0 {
			t.Error("the next holder would park a message that a person moves into the folder")
		}
		d.mu.Lock()
		d.record = nil
		d.mu.Unlock()
		if advance(time.Hour); d.position().Account != "" {
			t.Error("the position is stored again while nothing arrives")
		}
	})
}

func TestAfterARestoreAMessageThatIsReadLateIsParkedToo(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		backup := d.position()
		d.deliver(letter(ada, 1))
		d.expect("1")
		d.restore(backup)
		d.Fail(emailtest.Faults{Poison: 1})
		d.start(t.Context())
		advance(10 * time.Minute)
		d.Fail(emailtest.Faults{})
		advance(10 * time.Minute)
		d.expect()
		d.mail, d.parked = d.parked, nil
		d.expect("1")
	})
}
