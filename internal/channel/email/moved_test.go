package email_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

func TestOldMessagesThatAreMovedIntoTheFolder(t *testing.T) {
	const year, answered, parked, skipped = 365 * 24 * time.Hour, "1 0 0", "0 1 0", "0 0 1"
	for name, c := range map[string]struct {
		age    time.Duration // by the server, at the first connection
		header string        // that is a year old
		dated  bool          // today, by its sender
		want   string
	}{
		"from the archive":          {age: year, want: skipped},
		"copied from another":       {header: "Received: by mx;", want: skipped},
		"from the hours before":     {age: 3 * time.Hour, want: parked},
		"a server's clock is slow":  {age: time.Minute, want: answered},
		"a sender's clock is wrong": {header: "Date:", want: answered},
		"all clocks say it is old":  {age: year, header: "Date:", want: skipped},
		"a server's clock is wrong": {age: year, dated: true, want: parked},
		"a relay's clock is wrong":  {header: "Received: by mx;", dated: true, want: parked},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(t *testing.T, d *desk) {
				advance(2 * year) // fake time begins in 2000
				d.start(t.Context())
				message := letter(ada, 1)
				if c.header != "" {
					message = c.header + " " + time.Now().Add(-year).Format(time.RFC1123Z) + "\n" + message
				}
				if c.dated {
					message = "Date: " + time.Now().Format(time.RFC1123Z) + "\n" + message
				}
				d.DeliverAt(account, message, time.Now().Add(-c.age))
				mail, held := d.taken()
				if got := fmt.Sprint(len(mail), len(held), d.log.Count("email_skipped")); got != c.want {
					t.Errorf("answered, parked and skipped: %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestASlowClockParksNothingAfterALargeBacklog(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.stop()
		p := d.position()
		p.Horizon = p.Began // as when the first connection finds more messages than it stamps
		d.record, _ = json.Marshal(p)
		d.start(t.Context())
		d.DeliverAt(account, letter(ada, 1), time.Now().Add(-time.Minute))
		d.expect("1")
	})
}

func TestTheServersTimeCountsBeforeTheSenders(t *testing.T) {
	const date = "Date: 1 Jan 2026 10:00 +0000\n\n"
	for header, day := range map[string]int{date: 1, "Received: by mx; 2 Jan 2026 10:00 +0000\n" + date: 2} {
		if h, _ := parse(header); h.Stamped.IsZero() || h.Stamped.Day() != day {
			t.Errorf("%q is stamped %v", header, h.Stamped)
		}
	}
}

func TestAClockThatWasAheadAtFirstLosesNoMessages(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.stop()
		p := d.position()
		p.Began = time.Now().AddDate(1, 0, 0).Unix()
		d.record, _ = json.Marshal(p)
		d.start(t.Context())
		d.deliver(letter(ada, 1))
		d.expect("1")
	})
}

func TestAMessageThatThePositionHasForgottenIsParked(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		first := time.Now()
		d.deliver(letter(ada, 1))
		d.expect("1")
		d.stop()
		d.Fail(emailtest.Faults{Poison: d.deliver(letter("bob@b.example", 2))})
		for n := range 300 { // in a long outage
			advance(time.Hour)
			d.deliver(letter(fmt.Sprintf("c%d@a.example", n), n))
		}
		d.start(t.Context())
		advance(time.Minute)
		if mail, parked := d.taken(); len(mail) != 300 || len(parked) > 0 {
			t.Fatalf("after the outage, %d are answered and %d parked", len(mail), len(parked))
		}
		d.Fail(emailtest.Faults{})
		advance(10 * time.Minute)
		d.expect("2")

		d.DeliverAt(account, letter(ada, 1), first)
		d.DeliverAt(account, tooLarge(ada, 3), first)
		if mail, parked := d.taken(); len(mail) > 0 || len(parked) != 1 || len(d.Sent()) > 0 || !strings.Contains(d.log.String(), "was moved") {
			t.Errorf("%d are answered, %d parked, and %d notices sent", len(mail), len(parked), len(d.Sent()))
		}
		d.deliver(letter(ada, 400)) // those did not count
		d.expect("400")

		d.stop()
		d.Empty(account) // a migration moves all messages, and leaves an operator nothing to decide
		d.Deliver(account, "Received: by mx; "+first.Format(time.RFC1123Z)+"\n"+letter("bob@b.example", 2))
		d.Deliver(account, "Received: by mx; "+first.Add(time.Hour).Format(time.RFC1123Z)+"\n"+letter("c0@a.example", 0))
		d.start(t.Context())
		if mail, parked := d.taken(); len(mail)+len(parked) > 0 {
			t.Errorf("after a renumbering, %d are answered and %d parked", len(mail), len(parked))
		}
	}, "password:", "max_replies: 1, password:", "imaps://"+emailtest.Host, "imap://localhost")
}
