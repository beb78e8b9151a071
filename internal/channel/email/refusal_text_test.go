package email_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/emersion/go-smtp"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

func TestResponsesNameNoRecipient(t *testing.T) {
	for said, want := range map[string]string{
		"<Kim@mail.example>: Recipient address rejected": "<[address]>: Recipient address rejected",
		"k.lee@alias.example is over quota":              "[address] is over quota",
		"KIM... User unknown":                            "[address]... User unknown",
		`subject "Re: My (rash)" looks like spam`:        `subject "Re: [subject]" looks like spam`,
		"skimming is not allowed":                        "skimming is not allowed",
	} {
		response := &smtp.SMTPError{Code: 550, Message: said}
		err := email.WithoutRecipient(response, "kim@mail.example", "Re: My (rash)")
		if got, want := err.Error(), (&smtp.SMTPError{Code: 550, Message: want}).Error(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnEmptySubjectMatchesNothing(t *testing.T) {
	const said = "Rejected (spam)."
	if err := email.WithoutRecipient(&smtp.SMTPError{Code: 550, Message: said}, "kim@mail.example", "Re:"); !strings.Contains(err.Error(), said) {
		t.Errorf("got %q", err)
	}
}

func TestSendReturnsNoRecipient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		d.Fail(emailtest.Faults{Refuse: 550}) // it says "not this recipient"
		_, err := d.mailer().Send(t.Context(), channel.Post{Role: d.role(), To: mailOf(letter("recipient@a.example", 1)).Baggage.ReplyTo, Text: "Hi"})
		if !strings.Contains(fmt.Sprint(err), "not this [address]") {
			t.Errorf("got %v", err)
		}
	})
}
