package email_test

import (
	"context"
	"errors"
	"io"
	"net"
	"reflect"
	"strings"
	"testing"

	"github.com/emersion/go-smtp"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// scriptedServer is a connection that takes every command, and has its responses ready.
type scriptedServer struct {
	net.Conn
	responses io.Reader
}

func (s scriptedServer) Read(p []byte) (int, error) { return s.responses.Read(p) }
func (scriptedServer) Write(p []byte) (int, error)  { return len(p), nil }
func (scriptedServer) RemoteAddr() net.Addr         { return &net.TCPAddr{IP: net.IPv6loopback} }

// sendAgainst makes one attempt to send a reply to a server with these responses.
func sendAgainst(ctx context.Context, responses string) error {
	mailer := email.Mailer{Company: func() company.Company { return company.Company{} }}
	mailer.Secret = func(context.Context, string) (string, error) { return "password", nil }
	mailer.Dial = func(context.Context, string, string) (net.Conn, error) {
		conn, _ := net.Pipe()
		return scriptedServer{conn, strings.NewReader(responses)}, nil
	}

	role := company.Role{EmailAccount: &company.EmailAccount{Address: "desk@shop.example"}}
	to := mailOf(letter("ida@a.example", 1)).Baggage.ReplyTo
	_, err := mailer.Send(ctx, channel.Post{Seat: "desk", Role: role, ID: "1", To: to, Text: "Hello"})

	return err
}

func TestQuotasOfTheAccountAreRetried(t *testing.T) {
	const toRecipient = "220 hello\r\n250 ok\r\n250 ok\r\n"

	for response, want := range map[string]bool{
		"554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException; no":     true,
		"554-5.2.2 full\r\n554 5.2.2 STOREDRV.Submission.Exception:QuotaExceededException": true,
		"550 5.2.251 throttled":                                         true,
		"550 5.4.5 enough for today":                                    true,
		"554 5.2.0 STOREDRV.Submission.Exception:OutboundSpamException": false,
		"554 5.2.2 STOREDRV.Deliver.Exception:QuotaExceededException":   false,
		"552 5.2.2 the recipient is over quota":                         false,
	} {
		for step, before := range map[string]string{"recipient": toRecipient, "message": toRecipient + "250 ok\r\n354 go on\r\n"} {
			err := sendAgainst(t.Context(), before+response+"\r\n")

			// Any further mark would give the reply up, or blame its recipient.
			refusal, ok := errors.AsType[*smtp.SMTPError](err)
			if !ok || reflect.DeepEqual(errors.Unwrap(err), channel.NotSent(refusal)) != want {
				t.Errorf("%q to the %s: got %#v", response, step, err)
			}
		}
	}
}
