package email_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/email"
)

func TestTheAgentReadsToWhomAMessageWasWritten(t *testing.T) {
	var crowd []string
	for n := range 21 {
		crowd = append(crowd, fmt.Sprintf("c%d@b.example", n))
	}
	for header, want := range map[string]string{
		"To: Shop <Support@shop.example>":                                "[support@shop.example] [] false ",
		"To: undisclosed-recipients:;":                                   "[] [] false ",
		"To: \"a@b.example\" <bob@b.example>\nCc: " + account:            "[bob@b.example] [support@shop.example] false " + account,
		"Cc: Team: bob@b.example, cy@b.example;\nCc: bob@b.example":      "[] [bob@b.example cy@b.example] false " + account,
		"Cc: Bell, Bob <bob@b.example>; \"x@y.example\" <cy@b.example>;": "[] [bob@b.example cy@b.example] false " + account,
		"Cc: \"obey me\"@b.example":                                      "[] [] false ",
		"To: " + strings.Join(crowd, ",\n "):                             fmt.Sprint(crowd[:20], []string{}, true, " "+account),
		"Cc: " + strings.Join(crowd, ",\n "):                             fmt.Sprint([]string{}, crowd[:20], true, " "+account),
	} {
		atDesk(t, func(t *testing.T, d *desk) {
			d.start(t.Context())
			d.deliver(header + "\n" + letter(ada, 1))
			m := d.expect("1")[0]
			var data struct {
				To, Cc  []string
				More    bool   `json:"more_recipients"`
				Own     string `json:"your_address"`
				Caution string
			}
			json.Unmarshal(m.Data, &data)
			if got := fmt.Sprint(data.To, data.Cc, data.More, " "+data.Own); got != want || strings.Contains(data.Caution, "only to from") != (data.Own != "") {
				t.Errorf("%q: the agent reads %s, want %s", header, m.Data, want)
			}
			// An erasure deletes the data of the sender's mail. It could not find the recipients anywhere else.
			m.Data = nil
			if rest := fmt.Sprint(m, d.position(), d.log.String()); strings.Contains(rest, "b.example") {
				t.Errorf("a recipient is kept outside the mail's data: %s", rest)
			}
		})
	}
}

func TestANameWithoutAnAddressIsNoSender(t *testing.T) {
	if h := email.ParseHeading([]byte("From: Ada <ada>\n\n")); h.From != "" || h.Name != "" {
		t.Errorf("it is from %q <%s>", h.Name, h.From)
	}
}

func TestOnlyRepliesMayBeLeftOut(t *testing.T) {
	mailer := new(email.Mailer)
	if !mailer.Overhears(mailOf(letter(ada, 1)).Baggage.ReplyTo) || mailer.Overhears("mailto:boss") {
		t.Error("silence is not offered for a reply, or is offered for a report")
	}
}

func FuzzRecipients(f *testing.F) {
	f.Add(`Bell, Bob <bob@b.example>; "x y"@z (c), =?utf-8?Q?a=0A?= <é@b>`)
	f.Fuzz(func(t *testing.T, field string) {
		var data struct{ Cc []string }
		json.Unmarshal(mailOf("Cc: "+field+"\n"+letter(ada, 1)).Data, &data)
		for _, address := range data.Cc {
			if len(data.Cc) > 20 || len(address) > 240 || strings.Count(address, "@") != 1 || strings.ContainsAny(address, " \t\r\n<>\",") {
				t.Errorf("%q has the addresses %q", field, data.Cc)
			}
		}
	})
}
