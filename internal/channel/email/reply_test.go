package email_test

import (
	"bytes"
	"context"
	"fmt"
	"mime"
	"net/mail"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

var replyFields = []string{
	"Date", "From", "To", "Subject", "Message-Id", "In-Reply-To", "References", "Auto-Submitted", "X-Auto-Response-Suppress",
	"Mime-Version", "Content-Type", "Content-Disposition", "Content-Transfer-Encoding",
}

// checkReply reads a reply with the standard library. The sender must have changed nothing but the subject's text.
func checkReply(t *testing.T, h email.Heading, address string) mail.Header {
	t.Helper()
	raw, err := email.ComposeReply(address, "text\r\n.\r\nBcc: eve@e.example")
	if err != nil {
		t.Fatalf("%q: %v", address, err)
	}
	reply, err := mail.ReadMessage(bytes.NewReader(raw))
	if err != nil {
		t.Fatalf("%v: %s", err, raw)
	}
	for name, values := range reply.Header {
		if !slices.Contains(replyFields, name) || len(values) != 1 {
			t.Fatalf("the reply has %s: %q", name, values)
		}
	}
	if to, err := reply.Header.AddressList("To"); err != nil || len(to) != 1 || to[0].Address != h.From {
		t.Fatalf("the reply to %q goes to %q: %v", h.From, reply.Header.Get("To"), err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(reply.Header.Get("Subject"))
	if squeeze := func(s string) string { return strings.ReplaceAll(s, " ", "") }; !strings.HasPrefix(squeeze("Re:"+h.Subject), squeeze(subject)) &&
		!strings.HasPrefix(squeeze(h.Subject), squeeze(subject)) {
		t.Fatalf("the reply to %q has the subject %q", h.Subject, subject)
	}
	return reply.Header
}

func TestRepliesStayInTheThread(t *testing.T) {
	const message = "From: ada@a.example\nReply-To: eve@e.example\nCc: bob@b.example\nMessage-ID: <2@a>\nReferences: <0@a> <1@shop>\nSubject: %s\n\nHi"
	for subject, want := range map[string]string{
		"Order 7":     "Re: Order 7",
		"RE: Order 7": "RE: Order 7",
		"":            "Re:",
		"=?utf-8?Q?=C3=A4=0D=0ABcc:_eve@e.example?=": "Re: ä Bcc: eve@e.example",
		"=?utf-8?Q?=3D=3Futf-8=3FQ=3F=3D0A=3F=3D?=":  "Re: =?utf-8?Q?=0A?=",
	} {
		h, c := parse(fmt.Sprintf(message, subject))
		m := email.MailOf("support", h, c)
		reply := checkReply(t, h, m.Baggage.ReplyTo)
		if got, _ := new(mime.WordDecoder).DecodeHeader(reply.Get("Subject")); got != want {
			t.Errorf("the subject is %q, want %q", got, want)
		}
		if reply.Get("In-Reply-To") != "<2@a>" || reply.Get("References") != "<0@a> <2@a>" || reply.Get("Auto-Submitted") != "auto-replied" {
			t.Errorf("the header is %v", reply)
		}
		next := "\nMessage-ID: <3@a>\nIn-Reply-To: " + reply.Get("Message-Id") + "\n\nMore"
		if mailOf("From: ada@a.example"+next).Conversation != m.Conversation || mailOf("From: eve@e.example"+next).Conversation == m.Conversation {
			t.Error("an answer that names only the reply must join the conversation if it is the sender's, and only then")
		}
	}
}

func TestTheTextOfAReplyCannotEndItsPart(t *testing.T) {
	h, _ := parse(letter(ada, 1))
	address := mailOf(letter(ada, 1)).Baggage.ReplyTo
	_, params, _ := mime.ParseMediaType(checkReply(t, h, address).Get("Content-Type"))
	text := "Grüße\n--" + params["boundary"] + "\n\nAda "
	raw, err := email.ComposeReply(address, text+"\xff")
	isUTF8 := bytes.Count(raw, []byte("charset=utf-8")) == 2 && !bytes.Contains(raw, []byte("=FF"))
	if _, c := parse(string(raw)); err != nil || c.Text != text+"\ufffd" || !isUTF8 {
		t.Errorf("%v: %q is read from\n%s", err, c.Text, raw)
	}
}

func TestContract(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		d := newDesk(t)
		return channeltest.Subject{
			Role: d.role(),
			Start: func(ctx context.Context, store func(context.Context, events.Mail) (uint64, error)) channel.Channel {
				d.store = store
				d.start(ctx)
				return d.mailer()
			},
			Say: func(n int) bool {
				uid := d.deliver(letter("ada@a.example", n))
				advance(2 * time.Minute)
				return d.position().UID >= uid && len(d.position().Deferred) == 0
			},
			Received: func() (texts []string) {
				for _, s := range d.Sent() {
					_, c := parse(string(s.Raw))
					texts = append(texts, c.Text)
				}
				return texts
			},
			Lose: func(l channeltest.Loss) {
				d.Fail(emailtest.Faults{LoseMessage: l == channeltest.LoseRequest, LoseAnswer: l == channeltest.LoseResponse})
			},
		}
	})
}

func TestSending(t *testing.T) {
	for name, c := range map[string]struct {
		faults emailtest.Faults
		to     string
		copies int
		failed string
	}{
		"a lost response repeats the very message": {faults: emailtest.Faults{LoseAnswer: true}, copies: 2},
		"an outage is waited out":                  {faults: emailtest.Faults{Down: true}, copies: 1},
		"so is greylisting":                        {faults: emailtest.Faults{Refuse: 451}, copies: 1},
		"an unknown recipient is given up":         {faults: emailtest.Faults{Refuse: 550}, failed: "550"},
		"a report goes to its person":              {to: "mailto:boss", copies: 1},
		"a bare address is nobody's":               {to: "mailto:eve@e.example"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDesk(t)
				d.Fail(c.faults)
				time.AfterFunc(time.Hour, func() { d.Fail(emailtest.Faults{}) })
				p, want := channel.Post{Seat: "support", ID: "1", To: c.to, Text: "# Sales\r\nBcc: eve@e.example"}, "boss@shop.example"
				if c.to == "" {
					p.To, want = mailOf(letter("ada@a.example", 1)).Baggage.ReplyTo, "ada@a.example"
				}
				again, err := d.router.Post(t.Context(), p)
				for ; !again.IsZero(); again, err = d.router.Post(t.Context(), p) {
					advance(time.Minute)
				}
				sent := d.Sent()
				if len(sent) != c.copies || (err == nil) != (c.failed == "") || !strings.Contains(fmt.Sprint(err), c.failed) {
					t.Fatalf("%d messages, %v", len(sent), err)
				}
				for _, s := range sent {
					h, _ := parse(string(s.Raw))
					if !bytes.Equal(s.Raw, sent[0].Raw) || s.From != account || !slices.Equal(s.To, []string{want}) || h.Automatic == "" ||
						c.to != "" && h.Subject != "support: Sales" {
						t.Errorf("from %s to %s:\n%s", s.From, s.To, s.Raw)
					}
				}
			})
		})
	}
}

func TestPasswordsTravelEncrypted(t *testing.T) {
	for _, c := range []struct {
		suffix, host      string
		noStartTLS, works bool
	}{
		{"s", emailtest.Host, false, true},
		{"", emailtest.Host, false, true},
		{"", emailtest.Host, true, false},
		{"s", "other.example", false, false}, // not the certificate's name
		{"", "other.example", false, false},
		{"", "localhost", true, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDesk(t, "imaps://"+emailtest.Host, "imap"+c.suffix+"://"+c.host, "smtps://"+emailtest.Host, "smtp"+c.suffix+"://"+c.host)
			d.Fail(emailtest.Faults{NoStartTLS: c.noStartTLS})
			d.start(t.Context())
			_, err := d.mailer().Send(t.Context(), channel.Post{Role: d.role(), To: "mailto:boss", Text: "Hi"})
			if read := d.position().Account != ""; read != c.works || (err == nil) != c.works {
				t.Errorf("%+v: reading works: %t; sending: %v", c, read, err)
			}
			wire := d.Wire()
			if local := c.host == "localhost"; strings.Contains(wire, emailtest.Password) != local || strings.Contains(wire, "AUTH PLAIN") != local {
				t.Errorf("%+v: an eavesdropper reads %q", c, wire)
			}
		})
	}
}
