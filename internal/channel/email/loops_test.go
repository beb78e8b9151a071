package email_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// taken waits for a second, and returns the mail that has been stored and parked since it was last called.
func (d *desk) taken() (mail, parked []events.Mail) {
	advance(time.Second)
	d.mu.Lock()
	defer d.mu.Unlock()
	mail, parked, d.mail, d.parked = d.mail, d.parked, nil, nil
	return mail, parked
}

// nth fills in a message: # is its number, % is a word of its own, and REPLY is the id of the reply before it.
func nth(message string, n int, reply string) string {
	word := strings.Repeat("x", n+1)
	return strings.NewReplacer("#", fmt.Sprint(n), "%", word, "REPLY", "<"+reply+">").Replace("Message-ID: <#@mail.example>\n" + message)
}

// Each message comes after the reply to the one before, and max_replies is 3.
func TestWhoIsAnsweredHowOften(t *testing.T) {
	const all = 35
	for name, c := range map[string]struct {
		message string
		want    int
	}{
		"a robot in the thread":       {"From: %@%.example\nReferences: <0@mail.example> REPLY\nSubject: %\n\n%", 4},
		"one that names the reply":    {"From: %@gmail.com\nIn-Reply-To: REPLY\n\n%?", 4},
		"one that names the first":    {"From: Office <%@t.example>\nReferences: <r@t>\n\n%", 3},
		"one that keeps the subject":  {"From: %@t.example\nSubject: Auto #: Re: Order 7\n\n%", 3},
		"one that keeps its text":     {"From: %@%.t.example\nSubject: %\n\nClosed until 5 May.", 3},
		"one without text":            {"From: %@t.example\nSubject: Closed\n\n", 3},
		"one that numbers tickets":    {"From: Desk <%@t.example>\nSubject: %\n\nYour ticket is #.", 3},
		"a nameless one with tickets": {"From: %@t.example\nSubject: Re: Order 7\n\nYour ticket is #.", 3},
		"a named one that says Re":    {"From: Desk <%@t.example>\nSubject: Re: Order 7\n\n%", 3},
		"people who only say Re":      {"From: %@t.example\nSubject: Re: Your order\n\n%", 30},
		"people with one subject":     {"From: %@t.example\nSubject: Order\n\n%", all},
		"people with order numbers":   {"From: %@t.example\nSubject: Order\n\nCancel order #.", all},
		"people with numbered names":  {"From: Branch # <%@t.example>\n\nCancel order #.", all},
		"people with only a number":   {"From: Shop <%@t.example>\n\n#", all},
		"people with their own names": {"From: % <%@t.example>\nSubject: Re: Offer\nReferences: <r@t>\n\nYes", all},
		"people of many domains":      {"From: a@%.example\nSubject: Re: Offer\n\nYes", all},
		"many domains in one thread":  {"From: a@%.example\nReferences: <r@t>\n\nYes", all},
		"namesakes in one thread":     {"From: Office <a@%.example>\nReferences: <r@t>\n\nYes", all},
		"namesakes who say Re":        {"From: Office <a@%.example>\nSubject: Re: Offer\n\nYes", all},
		"colleagues who say Re":       {"From: % <%@t.example>\nSubject: Re: Offer\n\nYes", all},
		"people of a large provider":  {"From: %@yahoo.co.uk\nSubject: Re: Offer\n\nYes", 30},
		"people who ask":              {"From: %@t.example\n\nWhen do you open?", 30},
		"people with an announcement": {"From: %@t.example\nSubject: Re: Offer\nReferences: <r@t>\n\n%", 30},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(t *testing.T, d *desk) {
				d.start(t.Context())
				answered, reply := 0, ""
				for ; answered < all; answered++ {
					if answered == 2 {
						d.start(t.Context())
					}
					d.deliver(nth(c.message, answered, reply))
					mail, parked := d.taken()
					if len(mail)+len(parked) != 1 {
						t.Fatalf("message %d is lost\n%s", answered, d.log.String())
					}
					if len(mail) == 0 {
						break
					}
					reply = d.answer(mail[0])
				}
				if answered != c.want || len(d.Sent()) != answered {
					t.Errorf("%d messages were answered, want %d; %d were sent", answered, c.want, len(d.Sent()))
				}
			}, "password:", "max_replies: 3, password:")
		})
	}
}

func TestMessagesThatWaitTogetherAreNoLoop(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.stop()
		for n := range 20 {
			d.deliver(nth("From: %@t.example\n\nYes", n, ""))
		}
		d.start(t.Context())
		if mail, _ := d.taken(); len(mail) != 20 {
			t.Errorf("%d of 20 are answered", len(mail))
		}
	}, "password:", "max_replies: 3, password:")
}

func TestPeopleInOneThreadMayWriteBack(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		for n := range 8 {
			d.deliver(nth("From: %@t.example\nReferences: <r@t>\n\n#", n, ""))
			reply := d.answer(d.expect(fmt.Sprint(n))[0])
			d.deliver("Message-ID: <again@t>\n" + nth("From: %@t.example\nReferences: <r@t> <#@mail.example> REPLY\nIn-Reply-To: REPLY\n\nThanks", n, reply))
			d.expect("Thanks")
			d.deliver("Message-ID: <more@t>\n" + nth("From: %@t.example\nReferences: <r@t> <#@mail.example> REPLY <again@t>\n\nP.S.", n, reply))
			d.expect("P.S.")
		}
	}, "password:", "max_replies: 3, password:")
}

func TestNoticesKeepNoLoopGoing(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		for n := range 6 {
			d.deliver(tooLarge(fmt.Sprintf("r%d@t.example", n), 1))
			d.expect()
		}
		if len(d.Sent()) != 3 {
			t.Errorf("%d notices were sent", len(d.Sent()))
		}
	}, "password:", "max_replies: 3, password:")
}
