package email_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
)

const (
	site      = "noreply@shop.example"
	withForms = `forms: [` + site + `, form@shop.example, ` + account + `, "@forms.example"], password:`
)

func filledIn(from, replyTo string, n int) string {
	return "Reply-To: " + replyTo + "\n" + letter(from, n)
}

// answer returns the Message-ID of the reply that the seat sends to a mail.
func (d *desk) answer(m events.Mail) string {
	d.t.Helper()
	id, err := d.mailer().Send(d.t.Context(), channel.Post{Seat: m.Handle, ID: m.ID, To: m.Baggage.ReplyTo, Text: "Noted.", Role: d.role(), Since: time.Now()})
	if err != nil {
		d.t.Fatal(err)
	}
	return id
}

func TestAFormWritesForItsCustomer(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		const marks = "Auto-Submitted: auto-generated\nPrecedence: bulk\nAuthentication-Results: mx; dmarc=pass header.from=shop.example\n"
		d.deliver(marks+filledIn(site, "Lovelace, Ada <Ada@A.example>", 1), marks+filledIn(site, "bob@b.example", 1))
		mail := d.expect("1", "1")
		if m := mail[0]; m.Sender != "email:"+ada || m.SenderName != "Lovelace, Ada" || m.ID == mail[1].ID || m.Conversation == mail[1].Conversation {
			t.Errorf("two customers' mail is %+v", mail)
		}
		var data struct {
			From, Caution  string
			Authentication *email.Verdict
			Form           json.RawMessage
		}
		json.Unmarshal(mail[0].Data, &data)
		if data.From != ada || data.Authentication != nil || !strings.Contains(data.Caution, "Nobody has verified") ||
			string(data.Form) != `{"address":"`+site+`","authentication":{"server":"mx","dmarc":"pass"}}` {
			t.Errorf("the agent reads %s", mail[0].Data)
		}

		d.deliver("In-Reply-To: <" + d.answer(mail[0]) + ">\n" + letter(ada, 2))
		if to, next := d.Sent()[0].To, d.expect("2")[0]; fmt.Sprint(to) != "["+ada+"]" || next.Conversation != mail[0].Conversation {
			t.Errorf("the reply went to %s, and her answer is in %s, not in %s", to, next.Conversation, mail[0].Conversation)
		}
	}, "password:", withForms)
}

func TestWhomAFormsMessageIsFrom(t *testing.T) {
	ownID := "Message-ID: <" + strings.Repeat("a", 24) + "." + strings.Repeat("b", 24) + ".tenure@shop.example>\n"
	for name, c := range map[string]struct{ message, sender, skipped string }{
		"a stranger":              {message: filledIn("eve@a.example", ada, 1), sender: "eve@a.example"},
		"the seat's own address":  {message: filledIn(account, ada, 1), sender: ada},
		"a listed domain":         {message: filledIn("x@forms.example", "x@forms.example, "+ada, 1), sender: ada},
		"a person of that domain": {message: letter("x@forms.example", 1), sender: "x@forms.example"},
		"beside the form":         {message: filledIn(site, site+"; "+ada+"; "+ada, 1), sender: ada},
		"no Reply-To":             {message: letter("form@shop.example", 1), skipped: "form_without_customer"},
		"no address":              {message: filledIn(site, "Ada <ada>", 1), skipped: "form_without_customer"},
		"two addresses":           {message: filledIn(site, ada+", bob@a.example", 1), skipped: "form_without_customer"},
		"two fields":              {message: "Reply-To: bob@a.example\n" + filledIn(site, ada, 1), skipped: "form_without_customer"},
		"the seat":                {message: filledIn(site, account, 1), skipped: "form_without_customer"},
		"another form":            {message: filledIn(site, "form@shop.example", 1), skipped: "form_without_customer"},
		"a robot":                 {message: filledIn(site, "noreply@a.example", 1), skipped: "automatic"},
		"outside allow":           {message: filledIn(site, "bob@b.example", 1), skipped: "not_allowed"},
		"a bounce":                {message: "Return-Path: <>\n" + letter(site, 1), skipped: "bounce"},
		"a report":                {message: "X-Failed-Recipients: b@a.example\n" + filledIn(site, ada, 1), skipped: "bounce"},
		"no return path":          {message: "Return-Path: <>\n" + filledIn(site, ada, 1), sender: ada},
		"a seat's reply":          {message: ownID + filledIn(site, ada, 1), skipped: "automatic"},
		"a forged form":           {message: "Authentication-Results: mx; dmarc=fail\n" + filledIn(site, ada, 1), skipped: "form_forged"},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(t *testing.T, d *desk) {
				d.start(t.Context())
				d.deliver(c.message)
				if c.skipped != "" {
					d.expect()
					if warned := d.log.Count("email_form_unverified") > 0; warned != (c.skipped == "form_forged") {
						t.Errorf("warned is %t:\n%s", warned, d.log.String())
					}
					if !strings.Contains(d.log.String(), c.skipped) {
						t.Errorf("the log lacks %s:\n%s", c.skipped, d.log.String())
					}
				} else if m := d.expect("1")[0]; m.Sender != "email:"+c.sender || !strings.HasPrefix(m.Baggage.ReplyTo, "mailto:"+c.sender+" ") {
					t.Errorf("the mail is from %s, and is answered to %s", m.Sender, m.Baggage.ReplyTo)
				}
			}, "password:", withForms, `["*"]`, `["@a.example", "@forms.example"]`)
		})
	}
}

func TestLimitsCountAFormsCustomer(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(letter(ada, 1), filledIn(site, ada, 2))
		d.expect("1")
		d.expectNotices(channel.KindTooMany, 1)
		d.start(t.Context()) // which reads the refused message again
		if d.log.Count("email_refusal_untold") > 0 {
			t.Error(d.log.String())
		}
		for n := range 3 {
			d.deliver(filledIn(site, fmt.Sprintf("c%d@a.example", n), 3))
			d.expect("3")
		}
	}, "password:", "max_replies: 1, "+withForms)
}

func TestListingAFormAnswersNothingAgain(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(filledIn("form@shop.example", ada, 1))
		d.expect("1")
		d.apply("password:", withForms)
		d.deliver(filledIn("form@shop.example", ada, 1))
		d.expect()
		d.deliver(filledIn(site, ada, 2), filledIn(site, ada, 2))
		d.expect("2")
	})
}

func TestTheSeatIsNoCustomerOfItsForm(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(filledIn(site, account+", "+ada, 1))
		if m := d.expect("1")[0]; m.Sender != "email:"+ada {
			t.Errorf("the mail is from %s", m.Sender)
		}
	}, "password:", "forms: "+site+", password:")
}

func TestNamesAndSubjectsAreOneShortLine(t *testing.T) {
	long := "=?utf-8?Q?Ada=0D=0A" + strings.Repeat("a", 2000) + "?="
	short := func(n int) string { return "Ada " + strings.Repeat("a", n-len("Ada ")) }
	message := "From: " + long + " <" + ada + ">\nSubject: " + long + "\n\n"
	if h, _ := parse(message); h.Name != short(200) || h.Subject != short(1000) {
		t.Errorf("%q writes about %q", h.Name, h.Subject)
	}
	if file := lastFile(t, forward(message)); !strings.Contains(file, "Subject: "+short(1000)+"\n") {
		t.Errorf("it is forwarded as %q", file)
	}
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(filledIn(site, long+" <"+ada+">", 1))
		if m := d.expect("1")[0]; m.SenderName != short(200) {
			t.Errorf("a form's customer is %q", m.SenderName)
		}
	}, "password:", withForms)
}
