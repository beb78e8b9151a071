package mailid_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

func TestWhoseARecordIs(t *testing.T) {
	type (
		owner  = mailid.Owner
		detail = events.TurnDetail
	)
	record := func(o *events.MailOrigin, d *detail, batch ...string) events.TurnCompleted {
		c := events.TurnCompleted{EventID: "7", EventIDs: append(batch, "7"), Detail: d}
		if o != nil {
			c.Origins = map[string]events.MailOrigin{"7": *o}
		}

		return c
	}

	ann := owner{Sender: "app:ann", Conversation: "c"}
	anns := record(&events.MailOrigin{Sender: "app:ann", Actor: "shop"}, &detail{Conversation: "c", From: []string{"app:ben", "app:ann"}}, "6")
	erased := anns
	erased.Erased = true

	byToken := record(&events.MailOrigin{Actor: "shop"}, &detail{From: []string{"shop"}})
	bySource := record(&events.MailOrigin{Source: "/shop"}, &detail{From: []string{"/shop"}})
	person := &detail{Conversation: "c", From: []string{"app:ann"}}
	job := events.JobRecorded{Key: events.RowKey("a")}.ID()

	for name, c := range map[string]struct {
		first   events.TurnCompleted
		repeat  owner
		another bool
	}{
		"a repeat":                              {anns, ann, false},
		"a repeat from another source":          {anns, owner{Sender: "app:ann", Conversation: "c", Source: "/crm"}, false},
		"another sender of the same batch":      {anns, owner{Sender: "app:ben", Conversation: "c"}, true},
		"another conversation":                  {anns, owner{Sender: "app:ann", Conversation: "d"}, true},
		"no conversation":                       {anns, owner{Sender: "app:ann"}, true},
		"no sender":                             {anns, owner{Conversation: "c"}, true},
		"an erased record":                      {erased, owner{Sender: "app:ben"}, false},
		"a token's mail, by any token":          {byToken, owner{}, false},
		"a token's mail, over NATS":             {byToken, owner{Source: "/shop"}, false},
		"a token's mail, for a customer":        {byToken, ann, true},
		"the same source":                       {bySource, owner{Source: "/shop"}, false},
		"another source":                        {bySource, owner{Source: "/crm"}, true},
		"a record of the first release":         {record(nil, nil), ann, false},
		"a record that names nobody":            {record(nil, &detail{}), ann, false},
		"a record with only the origin":         {record(&events.MailOrigin{Sender: "app:ann"}, nil), ann, false},
		"the same, and another sender":          {record(&events.MailOrigin{Sender: "app:ben"}, nil), ann, true},
		"mail that a person has answered":       {record(nil, person), ann, false},
		"the same, from another sender":         {record(nil, person), owner{Sender: "app:ben", Conversation: "c"}, true},
		"a batch that its job has recorded":     {record(nil, person, "6"), owner{Sender: "app:ben", Conversation: "c"}, false},
		"the same, in another conversation":     {record(nil, person, "6"), owner{Sender: "app:ben", Conversation: "d"}, true},
		"mail whose turn began a job":           {record(&events.MailOrigin{}, &detail{Conversation: job}), owner{}, false},
		"mail whose turn asked a seat":          {record(&events.MailOrigin{}, &detail{Conversation: events.Digest("q")}), owner{}, false},
		"the same, with a conversation of mine": {record(&events.MailOrigin{}, &detail{Conversation: job}), owner{Conversation: "c"}, true},
	} {
		if got := c.repeat.DiffersFrom(c.first); got != c.another {
			t.Errorf("%s: the record is another's: %t, want %t", name, got, c.another)
		}
	}
}

func TestAnIDIsClaimedUntilAllItsOwnersMailIsSettled(t *testing.T) {
	var claims mailid.Claims
	ann := mailid.Owner{Sender: "app:ann"}
	ben := mailid.Owner{Sender: "app:ben"}
	add := func(o mailid.Owner, want bool) {
		t.Helper()
		if got := claims.Add("7", o) == mailid.Own; got != want {
			t.Errorf("%s may use the id: %t, want %t", o.Sender, got, want)
		}
	}

	add(ann, true)
	add(ben, false)
	add(ann, true)

	claims.Remove("7")
	add(ben, false)

	claims.Remove("7")
	add(ben, true)
	add(ann, false)
}
