package finder_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// Kim's mail waits under an id that has a completion. The id is hers unless that record says otherwise.
func TestTheIDOfWaitingMailIsFollowedUnlessItIsAnothers(t *testing.T) {
	lees := map[string]events.MailOrigin{"7": {Sender: "app:lee"}}
	for name, c := range map[string]struct {
		origins map[string]events.MailOrigin
		detail  *events.TurnDetail
		hers    bool
	}{
		"a record that names nobody":     {hers: true},
		"that of a job which she joined": {detail: &events.TurnDetail{Conversation: "c", From: []string{"app:lee"}}, hers: true},
		"another conversation's":         {detail: &events.TurnDetail{Conversation: "d"}},
		"another sender's":               {origins: lees, detail: &events.TurnDetail{Conversation: "c", From: []string{"app:lee"}}},
	} {
		s := newStore()
		s.add("", events.StreamWork, events.TurnCompleted{
			Handle: "desk", EventID: "7", EventIDs: []string{"6", "7"}, Epoch: 1, Owner: "a:00000000", Outcome: "done", Origins: c.origins, Detail: c.detail,
		})
		w, err := events.EncodeMail(searchSubjects, events.Mail{
			Handle: "desk", Mailbox: events.Inbox, ID: "7", Type: events.TaskAssigned, Sender: "app:kim", Conversation: "c", Data: []byte("1"),
		}, "once")
		s.put("kim", events.StreamMail, w, err)

		_, _, found := s.search(t, rand.New(rand.NewPCG(1, 2)), nil, events.EraseSender, "app:kim")
		if named := slices.Contains(found.Mail, events.MailToken("desk", "7")); named != c.hers || len(found.Waiting) != 1 {
			t.Errorf("%s: the erasure names the id: %t, want %t; and the mail at %v", name, named, c.hers, found.Waiting)
		}
	}
}
