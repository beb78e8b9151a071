package identity_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/identity"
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
		"mail from ada":          {identity.OfHuman("ada"), "a", "a"},
		"mail from bob":          {identity.OfHuman("bob"), "", "a"},
		"a visitor called ada":   {identity.OfVisitor("ada"), "", ""},
		"an unproved admin":      {identity.Principal{Kind: identity.Token, ID: "ada", Role: identity.Admin}, "", ""},
		"nobody":                 {},
	} {
		for decider, want := range map[string]string{"ada": c.ada, "": c.anyone} {
			got := ""
			for i, act := range []identity.Act{identity.Answer, identity.Judge, identity.Manage} {
				if c.who.MayDecide(act, decider) {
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
	visitor := identity.OfVisitor("web:a")
	for _, c := range []struct {
		who        identity.Principal
		id         string
		send, read bool
	}{
		{visitor, visitor.MailID("1/2"), true, true},
		{visitor, identity.OfVisitor("web:ab").MailID("1"), false, false},
		{visitor, "web:a", false, false},
		{identity.OfVisitor("web:a/1"), "web:a/1/2", false, false},
		{identity.OfVisitor(""), "/1", false, false},
		{identity.OfHuman("ada"), "ada/1", false, false},
		{identity.OfToken("ada", identity.Read), "ada/1", false, true},
		{identity.OfToken("ada", identity.Operate), "web:a/1", true, true},
	} {
		if send, read := c.who.MaySend(c.id), c.who.MayRead(c.id); send != c.send || read != c.read {
			t.Errorf("%+v and %q: send %t, read %t", c.who, c.id, send, read)
		}
	}
}
