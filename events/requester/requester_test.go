package requester_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
)

func TestOf(t *testing.T) {
	const node = "a:00000001"
	for name, c := range map[string]struct {
		mail                   events.Mail
		chain, sender, channel string
	}{
		"a visitor":              {events.Mail{Source: node, Sender: "web:s:visitor:1", Conversation: "web:s:visitor:1"}, "", "web:s:visitor:1", "web"},
		"an e-mail":              {events.Mail{Source: node, Sender: "email:kim@c.example", Conversation: "email:1"}, "", "email:kim@c.example", "email"},
		"Slack":                  {events.Mail{Source: node, Sender: "slack:U1", Conversation: "slack:C1"}, "", "slack:U1", "slack"},
		"a failed check":         {events.Mail{Source: node, ID: "repository:1", Conversation: "a/b#1"}, "", "", "repository"},
		"a token as a forge":     {events.Mail{Source: node, ID: "repository:1", Sender: "repository:ada", Actor: "ops"}, "", "repository:ada", "api"},
		"a webhook names a chat": {events.Mail{Source: node, ID: "hook:h:1", Conversation: "slack:C1"}, "", "", "webhook"},
		"a schedule":             {events.Mail{Source: node, ID: events.ScheduleMailID("daily", "1")}, "", "", "schedule"},
		"a token names a chat":   {events.Mail{Source: node, Actor: "ops", Conversation: "web:s:user:1"}, "", "ops", "api"},
		"a NATS sender":          {events.Mail{Source: "/shop"}, "", "/shop", "api"},
		"an unknown scheme":      {events.Mail{Source: "/shop", Conversation: "order:1"}, "", "/shop", "api"},
		"a channel's bare name":  {events.Mail{Source: "/shop", Conversation: "web"}, "", "/shop", "api"},
		"a chain with a sender":  {events.Mail{Source: node, Sender: "kim"}, "c", "kim", "api"},
		"a task":                 {events.Mail{Source: node, ID: "t1.assigned.1"}, "", "", ""},
		"mail from its turn":     {events.Mail{Source: "billing", Conversation: "slack:C1"}, "c", "", ""},
		"an answer to its turn":  {events.Mail{Source: "billing", Questions: events.Questions{Asked: 1}}, "", "", ""},
	} {
		got := requester.Of(c.mail, events.Header{events.HeaderChain: {c.chain}})
		if got != (events.Requester{Sender: c.sender, Channel: c.channel}) {
			t.Errorf("%s: got %+v", name, got)
		}
		if got.Channel != "" && !slices.Contains(conversation.Channels, got.Channel) {
			t.Errorf("%s: no conversation has the channel %s", name, got.Channel)
		}
	}
}

func TestAProofHoldsForOneMail(t *testing.T) {
	key := []byte("a key")
	proved := events.Message{Subject: "acme.agent.support.inbox", Data: []byte(`"hello"`), Header: events.Header{events.HeaderID: {"1"}}}
	requester.Write(proved.Header, events.Requester{User: "42", Issuer: "web:support"})
	proved.Header.Set(requester.HeaderProof, requester.Proof(key, proved.Subject, proved.Header, proved.Data))
	with := func(header string) events.Message {
		m := proved
		m.Header = maps.Clone(m.Header)
		m.Header.Set(header, "other")
		return m
	}
	for _, header := range []string{
		"requester", "requester-proof", "ce-id", "ce-type", "ce-time", "ce-source", "ce-subject", "actor", "conversation", "sender", "sender-name",
		"questions", "attachments", "scope", "reply-to", "reply-for", "Conversation", "Ce-Subject",
	} {
		if requester.Proved(key, with(header)) {
			t.Errorf("the proof holds with another %s", header)
		}
	}
	for _, header := range []string{"replay-of", "Nats-Msg-Id"} {
		if !requester.Proved(key, with(header)) {
			t.Errorf("the proof does not survive the header %s of a replay", header)
		}
	}
	moved := proved
	if moved.Subject = "other.agent.support.inbox"; !requester.Proved(key, moved) {
		t.Error("the proof depends on the fleet's prefix")
	}
	seat, text := proved, proved
	seat.Subject, text.Data = "acme.agent.billing.inbox", []byte(`"refund"`)
	if requester.Proved(key, seat) || requester.Proved(key, text) || requester.Proved([]byte("another"), proved) {
		t.Error("the proof holds for another seat, text or fleet")
	}
}

func TestAMalformedClaimNamesNobody(t *testing.T) {
	for name, c := range map[string]struct {
		header string
		found  bool
	}{
		"a claim":       {`{"sender":"kim","user":"42"}`, true},
		"no header":     {"", false},
		"a wrong type":  {`{"sender":"kim","user":42}`, false},
		"a long header": {`{"user":"` + strings.Repeat("x", 8<<10) + `"}`, false},
		"a long sender": {`{"sender":"` + strings.Repeat("x", events.MaxMailText+1) + `"}`, false},
	} {
		if got, found := requester.Claimed(events.Header{requester.Header: {c.header}}); found != c.found || found == (got == events.Requester{}) {
			t.Errorf("%s: got %.80v, %t", name, got, found)
		}
	}
}

func TestAnUnverifiedRequesterHasNoUserOrIssuer(t *testing.T) {
	got := requester.Unverified(events.Requester{Sender: "kim", Channel: "web", User: "42", Issuer: "web:support"})
	if got != (events.Requester{Sender: "kim", Channel: "web"}) {
		t.Errorf("got %+v", got)
	}
}
