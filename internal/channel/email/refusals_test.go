package email_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

// tooLarge returns a short message with too many files.
func tooLarge(from string, n int) string {
	header, _, _ := strings.Cut(letter(from, n), "\n\n")
	return header + "\nContent-Type: multipart/mixed; boundary=b\n\n" + strings.Repeat("--b\nContent-Type: image/png; name=a.png\n\na\n", 11)
}

// refusesAndDies has a node read messages while SMTP takes nothing, and kills it.
func (d *desk) refusesAndDies(messages ...string) {
	node, kill := context.WithCancel(d.t.Context())
	d.startOutbox(node)
	d.start(node)
	d.Fail(emailtest.Faults{Refuse: 450})
	d.deliver(messages...)
	advance(time.Second)
	kill()
	d.stop()
	advance(time.Second)
	d.startOutbox(d.t.Context())
}

func TestARefusalOutlivesItsNode(t *testing.T) {
	for kind, messages := range map[string][]string{
		channel.KindTooLarge: {letter("bob@b.example", 1), tooLarge(ada, 2)},
		channel.KindTooMany:  {letter(ada, 1), letter(ada, 2), letter(ada, 3)},
	} {
		atDesk(t, func(t *testing.T, d *desk) {
			d.refusesAndDies(messages...)
			d.expect("1")
			if strings.Contains(string(d.record), ada) {
				t.Errorf("the position, which no erasure reaches, names the sender: %s", d.record)
			}
			d.Fail(emailtest.Faults{})
			for range 2 {
				d.start(t.Context())
				advance(10 * time.Minute)
				d.expectNotices(kind, 1)
			}
			if left := d.position().Refused; len(left) > 0 {
				t.Errorf("%v is still listed", left)
			}
		}, "password:", "max_replies: 1, password:")
	}
}

func TestRefusalsAreBoundedAndHoldUpNothing(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		var flood []string
		for n := range 260 {
			flood = append(flood, tooLarge(fmt.Sprintf("eve%d@a.example", n), n))
		}
		d.refusesAndDies(flood...)
		if n := len(d.position().Refused); n != 256 {
			t.Errorf("the position lists %d refusals", n)
		}
		d.refusesAndDies(letter(ada, 1))
		d.expect("1")
		advance(24 * time.Hour)
		d.start(t.Context())
		if n := len(d.position().Refused); n != 0 {
			t.Errorf("after a day, the position lists %d refusals", n)
		}
	}, "imaps://"+emailtest.Host, "imap://localhost", "smtps://"+emailtest.Host, "smtp://localhost")
}

func TestARefusedMessageThatCannotBeReadBlocksNoOtherNotice(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.refusesAndDies(tooLarge("eve@a.example", 1), tooLarge(ada, 2))
		d.Fail(emailtest.Faults{Poison: 1, PoisonKills: true})
		d.start(t.Context())
		d.deliver(letter(ada, 3))
		advance(10 * time.Minute)
		d.expect("3")
		d.expectNotices(channel.KindTooLarge, 1)
	})
}

func TestARefusalDoesNotReachWhoHasItsUIDNow(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.refusesAndDies(tooLarge(ada, 1))
		d.Fail(emailtest.Faults{})
		d.Empty(account)
		d.deliver(letter("bob@b.example", 2))
		d.start(t.Context())
		advance(10 * time.Minute)
		d.expect("2")
		d.expectNotices(channel.KindTooLarge, 0)
	})
}
