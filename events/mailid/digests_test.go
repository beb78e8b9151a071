package mailid_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

func TestWhichDataIsTheSame(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{`{"a":1,"b":{"c":[1,2],"d":"<é>"}}`, ` { "b": {"d": "\u003c\u00e9>", "c": [1, 2]}, "a": 1 }` + "\n", true},
		{`{"a":[1,2]}`, `{"a":[2,1]}`, false},
		{`9007199254740993`, `9007199254740992`, false},
		{`0.10000000000000000001`, `0.10000000000000000002`, false},
		{`"a b"`, `"ab"`, false},
		{`{"a":1,"a":2}`, `{"a":1,"a":2}`, true},
		{`{"a":1,"a":2}`, `{"a":2,"a":1}`, false},
		{`"\ud800"`, `"\ud801"`, false},
	} {
		a := []byte(c.a)
		if same := mailid.ContentOf(a, nil) == mailid.ContentOf([]byte(c.b), nil); same != c.same || string(a) != c.a {
			t.Errorf("%s and %s are the same: %t, want %t; the first is now %s", c.a, c.b, same, c.same, a)
		}
	}

	with := func(digest string) string {
		return mailid.ContentOf([]byte("{}"), []events.Attachment{{Digest: digest}})
	}
	if with("a") == with("b") || with("a") == mailid.ContentOf([]byte("{}"), nil) {
		t.Error("the files do not count")
	}
}

func TestWhichMailMustBeRepeatedExactly(t *testing.T) {
	const node = "node:0000000a"
	for name, c := range map[string]struct {
		mail         events.Mail
		exact, clash bool
	}{
		"the API":          {events.Mail{ID: "7", Source: node, Actor: "shop"}, true, true},
		"NATS":             {events.Mail{ID: "7"}, true, true},
		"a CloudEvent":     {events.Mail{ID: "7", Source: "/shop"}, true, true},
		"a web chat":       {events.Mail{ID: "web:0a/7", Source: node}, true, true},
		"a webhook":        {events.Mail{ID: "hook:orders:7", Source: node}, false, true},
		"a channel":        {events.Mail{ID: "email:0a", Source: node}, false, false},
		"a turn, repeated": {events.Mail{ID: "7", Source: "store", Baggage: events.Baggage{Hops: 1}}, false, false},
	} {
		if exact, clash := mailid.Of(c.mail).Exact, mailid.MayClash(c.mail); exact != c.exact || clash != c.clash {
			t.Errorf("%s: exact is %t and it may clash: %t, want %t and %t", name, exact, clash, c.exact, c.clash)
		}
	}
}

func TestWhatTheDigestsOfARecordSay(t *testing.T) {
	key := mailid.Key("a key")
	ship := mailid.Owner{Sender: "app:ann", Conversation: "c", Content: "ship", Exact: true}
	cancel, hook, ben := ship, ship, ship
	cancel.Content = "cancel"
	hook.Content, hook.Exact = "cancel", false
	ben.Sender = "app:ben"

	whole := events.TurnCompleted{Handle: "desk", EventID: "7", Digests: key.Digests("desk", "7", ship)}
	erased := events.TurnCompleted{Handle: "desk", EventID: "7", Digests: events.MailDigests{Owner: whole.Digests.Owner}, Erased: true}
	older := events.TurnCompleted{Handle: "desk", EventID: "7", Origins: map[string]events.MailOrigin{"7": {Sender: "app:ann"}}}

	for name, c := range map[string]struct {
		record events.TurnCompleted
		mail   mailid.Owner
		want   mailid.Verdict
	}{
		"a repeat":                 {whole, ship, mailid.Own},
		"other data":               {whole, cancel, mailid.Altered},
		"a webhook's other data":   {whole, hook, mailid.Own},
		"another sender":           {whole, ben, mailid.Taken},
		"names that run together":  {whole, mailid.Owner{Sender: "app:annc"}, mailid.Taken},
		"erased, and hers":         {erased, ship, mailid.Unproven},
		"erased, and her webhook":  {erased, hook, mailid.Own},
		"erased, and another's":    {erased, ben, mailid.Taken},
		"no digests":               {older, ship, mailid.Unproven},
		"no digests, and another":  {older, ben, mailid.Taken},
		"no digests, and her hook": {older, hook, mailid.Own},
	} {
		if got := c.mail.AgainstRecord(key, c.record); got != c.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, c.want)
		}
	}
}

// An export has the digests, but must not show which mails had one sender, or let anybody check a guess.
func TestDigestsLinkNoMails(t *testing.T) {
	ann := mailid.Owner{Sender: "app:ann", Content: "ship"}
	first := mailid.Key("a key").Digests("desk", "7", ann)
	for name, other := range map[string]events.MailDigests{
		"id":   mailid.Key("a key").Digests("desk", "8", ann),
		"seat": mailid.Key("a key").Digests("store", "7", ann),
		"key":  mailid.Key("another").Digests("desk", "7", ann),
	} {
		if other.Owner == first.Owner || other.Data == first.Data {
			t.Errorf("another %s has the same digests", name)
		}
	}
}
