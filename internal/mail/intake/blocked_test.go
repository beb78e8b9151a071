package intake_test

import (
	"context"
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

func TestMailOfABlockedSenderIsRefused(t *testing.T) {
	in, w := newIntake(t)
	in.Blocked = func(_ context.Context, sender string) (bool, error) {
		if sender == "site:unknown" {
			return false, events.ErrUnavailable
		}
		return sender == "site:spam" || sender == shop.Qualify("site:eve") || sender == operator.ID, nil
	}
	for _, c := range []struct {
		who    identity.Principal
		sender string
		want   error
	}{
		{operator, "site:spam", intake.ErrBlocked},
		{operator, "", intake.ErrBlocked}, // conversations show the token's name
		{shop, "site:eve", intake.ErrBlocked},
		{operator, "site:unknown", events.ErrUnavailable},
		{operator, "site:eve", nil},
	} {
		mail := task(c.who.MailID("m"))
		mail.Sender = c.sender
		before := len(w.sent)
		if _, err := in.Submit(t.Context(), c.who, mail); !errors.Is(err, c.want) || (len(w.sent) > before) != (c.want == nil) {
			t.Errorf("%s sends for %q: got %v and %d mails, want %v", c.who.ID, c.sender, err, len(w.sent)-before, c.want)
		}
	}
}
