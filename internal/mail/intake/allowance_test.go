package intake_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestOnlyListedTokensAreParties(t *testing.T) {
	in, w := newIntake(t)
	c, err := company.Parse("company.yaml", []byte(strings.Replace(acme, "handle: support,", "handle: support, allowance: {api_tokens: {shop: {}}},", 1)))
	if err != nil {
		t.Fatal(err)
	}
	w.company = c
	for i, c := range []struct {
		who               identity.Principal
		seat, named, want string
	}{
		{shop, "support", "", "token:support:shop"},
		{shop, "books", "", ""},
		{operator, "support", "", ""},
		{identity.OfPerson("shop", identity.Operate), "support", "", ""},
		{visitor, "support", "address:support:a", "address:support:a"},
	} {
		mail := task(c.who.MailID("m"))
		mail.Handle, mail.Baggage.Party = c.seat, c.named
		if _, err := in.Submit(t.Context(), c.who, mail); err != nil {
			t.Fatal(err)
		}
		if got := w.sent[i].Baggage.Party; got != c.want {
			t.Errorf("the mail of %s to %s is for %q, want %q", c.who.ID, c.seat, got, c.want)
		}
	}
}
