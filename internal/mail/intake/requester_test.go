package intake_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
)

func TestOnlyASendTokenOrAChannelVouchesForAUser(t *testing.T) {
	claimed := events.Requester{Sender: visitor.ID, Channel: "web", User: "7", Issuer: "web:support"}
	ofShop := func(sender, user string) events.Requester {
		return events.Requester{Sender: "token:shop/" + sender, Channel: "api", User: user, Issuer: "token:shop"}
	}
	for name, c := range map[string]struct {
		who    identity.Principal
		sender string
		want   events.Requester
	}{
		"a user of a send token":  {shop, "chat:42", ofShop("chat:42", "42")},
		"another platform":        {shop, "sms:42", ofShop("sms:42", "sms:42")},
		"an id like that one":     {shop, "chat:sms:42", ofShop("chat:sms:42", "chat:sms:42")},
		"another token's user":    {shop, "token:crm/chat:42", ofShop("token:crm/chat:42", "token:crm/chat:42")},
		"a send token's own mail": {who: shop},
		"a platform without user": {who: shop, sender: "chat:"},
		"a wide token":            {who: operator, sender: "token:shop/chat:42"},
		"a person who only sends": {who: identity.OfPerson("shop", identity.Send), sender: "chat:42"},
		"a channel's user":        {visitor, "", claimed},
	} {
		in, w := newIntake(t)
		m := task("m")
		if m.Sender, m.Baggage.Requester = c.sender, claimed; c.who.Kind == identity.Visitor {
			m.ID = visitor.MailID("m")
		}
		if _, err := in.Submit(t.Context(), c.who, m); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := w.sent[0].Baggage.Requester; got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
