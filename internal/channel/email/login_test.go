package email_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

func withOAuth(more string) []string {
	return []string{"password: p", `oauth: {token_url: "https://login.example", client_id: c, client_secret: "${secret:s}"` + more + "}"}
}

func TestOneTokenServesBothServersUntilItExpires(t *testing.T) {
	for grant, keys := range map[string]string{"client_credentials": "", "refresh_token": `, refresh_token: "${secret:r}"`} {
		synctest.Test(t, func(t *testing.T) {
			d := newFilingDesk(t, withOAuth(keys)...)
			for range 3 {
				d.send(channel.KindReply)
				advance(40 * time.Minute)
			}
			if len(d.Copies()) != 3 || !slices.Equal(d.Grants(), []string{grant, grant}) {
				t.Errorf("%d copies with the grants %q\n%s", len(d.Copies()), d.Grants(), d.log.String())
			}
		})
	}
}

func TestARefusedTokenIsMaskedAndReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, withOAuth("")...)
		d.send(channel.KindDirect)
		d.Revoke()
		_, err := d.sender.Send(t.Context(), d.post(channel.KindDirect))
		if err == nil || !strings.Contains(err.Error(), `{"status":"401"}`) || strings.Count(err.Error(), "[secret]") != 2 {
			t.Errorf("the refusal is %v", err)
		}
		d.send(channel.KindDirect)
	})
}

func TestFilingLogsInAgainAfterARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, withOAuth("")...)
		d.Fail(emailtest.Faults{HangAppend: true})
		d.send(channel.KindReply)
		d.send(channel.KindReply) // its copy waits behind the first
		synctest.Wait()
		d.Fail(emailtest.Faults{})
		d.Revoke()
		advance(2 * time.Minute)
		if len(d.Copies()) != 1 || len(d.Grants()) != 2 {
			t.Errorf("%d copies, %d tokens\n%s", len(d.Copies()), len(d.Grants()), d.log.String())
		}
	})
}

func TestLoginsWithOAuthThatFail(t *testing.T) {
	for want, spoil := range map[string]func(*filingDesk){
		"takes no access token by XOAUTH2, only PLAIN": func(d *filingDesk) { d.Fail(emailtest.Faults{NoOAuth: true}) },
		"no access token from https://login.example": func(d *filingDesk) {
			d.sender.Secret = func(context.Context, string) (string, error) { return "another secret", nil }
		},
		"no such secret": func(d *filingDesk) {
			d.sender.Secret = func(context.Context, string) (string, error) { return "", errors.New("no such secret") }
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newFilingDesk(t, withOAuth("")...)
			d.send(channel.KindDirect)
			spoil(d)
			if _, err := d.sender.Send(t.Context(), d.post(channel.KindDirect)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		})
	}
}

// countedRequests counts the requests to a token endpoint.
type countedRequests struct {
	http.RoundTripper
	n int
}

func (c *countedRequests) RoundTrip(r *http.Request) (*http.Response, error) {
	c.n++
	return c.RoundTripper.RoundTrip(r)
}

func TestARefusedClientPausesUntilItsSecretChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, withOAuth("")...)
		requests, right := &countedRequests{RoundTripper: d.Provider}, d.sender.Secret
		d.sender.Tokens.Transport = requests
		d.sender.Secret = func(context.Context, string) (string, error) { return "an expired secret", nil }
		for range 20 {
			d.sender.Send(t.Context(), d.post(channel.KindDirect))
		}
		if requests.n != 2 { // the secret is tried in the header and in the form
			t.Errorf("%d requests", requests.n)
		}
		d.sender.Secret = right
		d.send(channel.KindDirect)
	})
}

func TestTokensTravelEncrypted(t *testing.T) {
	for _, noStartTLS := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			d := newFilingDesk(t, append(withOAuth(""), "imaps:", "imap:", "smtps:", "smtp:")...)
			d.Fail(emailtest.Faults{NoStartTLS: noStartTLS})
			_, err := d.sender.Send(t.Context(), d.post(channel.KindReply))
			advance(time.Minute)
			if (err != nil) != noStartTLS || (len(d.Copies()) == 0) != noStartTLS || strings.Contains(d.Wire(), "XOAUTH2") {
				t.Errorf("without STARTTLS %t: %v; an eavesdropper reads %q", noStartTLS, err, d.Wire())
			}
		})
	}
}

func TestAccountsKeepTheirOwnTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, withOAuth("")...)
		for range 2 {
			d.send(channel.KindDirect)
			d.sendAsSales(channel.KindDirect)
		}
		if len(d.Grants()) != 2 {
			t.Errorf("two accounts took %d tokens", len(d.Grants()))
		}
	})
}
