package identity_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
)

func TestWhoMayDecide(t *testing.T) {
	for name, c := range map[string]struct {
		who         identity.Principal
		ada, anyone string // the acts that it may do to a job for ada, and to one for any operator
	}{
		"an admin":               {identity.OfToken("bob", identity.Admin), "ajm", "ajm"},
		"ada's token":            {identity.OfToken("ada", identity.Operate), "ajm", "ajm"},
		"another operator":       {identity.OfToken("bob", identity.Operate), "m", "ajm"},
		"ada's token that reads": {identity.OfToken("ada", identity.Read), "", ""},
		"ada's token to decide":  {identity.OfToken("ada", identity.Decide), "aj", ""},
		"bob's token to decide":  {identity.OfToken("bob", identity.Decide), "", ""},
		"ada's token to send":    {identity.OfToken("ada", identity.Send), "", ""},
		"ada, signed in":         {identity.OfPerson("ada", identity.Decide), "aj", ""},
		"ada, for this seat":     {identity.OfPerson("ada", identity.Operate).LimitedTo("b", "a"), "ajm", "ajm"},
		"ada, for other seats":   {identity.OfPerson("ada", identity.Operate).LimitedTo("ab", "b"), "", ""},
		"ada, for no seat":       {identity.OfPerson("ada", identity.Operate).LimitedTo(), "", ""},
		"mail from ada":          {identity.OfHuman("ada"), "a", "a"},
		"mail from bob":          {identity.OfHuman("bob"), "", "a"},
		"a visitor called ada":   {identity.OfVisitor("ada"), "", ""},
		"an unproved admin":      {identity.Principal{Kind: identity.Token, ID: "ada", Role: identity.Admin}, "", ""},
		"nobody":                 {},
	} {
		for decider, want := range map[string]string{"ada": c.ada, "": c.anyone} {
			got := ""
			for i, act := range []identity.Act{identity.Answer, identity.Judge, identity.Manage} {
				if c.who.MayDecide(act, identity.Job{Seat: "a", Decider: decider}) {
					got += "ajm"[i : i+1]
				}
			}
			if got != want {
				t.Errorf("%s may do %q to a job for %q, want %q", name, got, decider, want)
			}
		}
	}
}

func TestWhoMaySendAndRead(t *testing.T) {
	visitor, web := identity.OfVisitor("web:a"), identity.OfToken("web", identity.Send)
	for _, c := range []struct {
		who        identity.Principal
		id         string
		send, read bool
	}{
		{visitor, visitor.MailID("1/2"), true, true},
		{visitor, identity.OfVisitor("web:ab").MailID("1"), false, false},
		{web, web.MailID("1"), true, true},
		{web, "1", false, false},
		{web, "web/1", false, false},
		{web, identity.OfToken("web2", identity.Send).MailID("1"), false, false},
		{web, identity.OfToken("app", identity.Send).MailID(web.MailID("1")), false, false},
		{web.LimitedTo("b"), web.MailID("1"), false, false},
		{identity.OfToken("web", identity.Decide), web.MailID("1"), false, false},
		{identity.OfToken("ada", identity.Operate).LimitedTo("b"), "1", false, false},
		{visitor, "web:a", false, false},
		{identity.OfVisitor("web:a/1"), "web:a/1/2", false, false},
		{identity.OfVisitor(""), "/1", false, false},
		{identity.OfHuman("ada"), "ada/1", false, false},
		{identity.OfToken("ada", identity.Read), "ada/1", false, true},
		{identity.OfToken("ada", identity.Operate), "web:a/1", true, true},
	} {
		if send, read := c.who.MaySend("a", c.id), c.who.MayRead("a", c.id); send != c.send || read != c.read {
			t.Errorf("%+v and %q: send %t, read %t", c.who, c.id, send, read)
		}
	}
}

func TestWhoMaySeeAJob(t *testing.T) {
	j := identity.Job{Seat: "a", Decider: "ada", Deputies: []string{"bob"}}
	for who, want := range map[identity.Principal]bool{
		identity.OfToken("ada", identity.Decide):                true,
		identity.OfPerson("bob", identity.Decide):               true,
		identity.OfPerson("eve", identity.Decide):               false,
		identity.OfToken("ada", identity.Send):                  false,
		identity.OfToken("ada", identity.Decide).LimitedTo("b"): false,
		identity.OfHuman("ada"):                                 false,
	} {
		if sees, decides := who.MaySee(j), who.MayDecide(identity.Judge, j); sees != want || decides != want {
			t.Errorf("%+v: sees %t, decides %t", who, sees, decides)
		}
	}
}

func TestRecipient(t *testing.T) {
	for address, want := range map[string]string{
		"mailto:ada@example.com":        "email:ada@example.com",
		"mailto:ada@example.com thread": "email:ada@example.com",
		"mailto:staff":                  "mailto:staff",
		"slack:ada@example.com":         "slack:ada@example.com",
		"visitor:42":                    "visitor:42",
	} {
		if got := identity.Recipient(address); got != want {
			t.Errorf("Recipient(%q) = %q, want %q", address, got, want)
		}
	}
}
