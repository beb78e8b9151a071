package finder_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestATakingIsFoundByEachMessageAndGivesAwayOnlyHers(t *testing.T) {
	const kim, lee = "email:kim@c.example", "email:lee@c.example"
	reply := "job-" + events.RowKey("j") + ".2.reply"
	messages := []events.JobMessage{
		{N: 1, Seq: 1, ID: "k", Sender: kim, Chain: "k"},
		{N: 2, ID: reply, Chain: "k"},
		{N: 3, Seq: 2, ID: "colleague", Chain: "elsewhere"},
		{N: 4, Seq: 3, ID: "l", Sender: lee, Chain: "l"},
	}
	for _, c := range []struct {
		kind         events.ErasureKind
		name         string
		chains, mail []string
	}{
		{events.EraseSender, kim, []string{"k"}, []string{"k", reply}},
		{events.EraseSender, lee, []string{"l"}, []string{"l"}},
		{events.EraseSender, "email:eve@c.example", []string{"elsewhere"}, []string{"colleague"}},
		{events.EraseConversation, "thread", []string{"k", "l"}, []string{"k", reply, "colleague", "l"}},
	} {
		s := newStore()
		s.turn("", "books", "e", "email:eve@c.example", "e", "", "elsewhere")
		s.add("", events.StreamMemories, events.JobRecorded{
			Handle: "desk", Key: events.RowKey("j"), Change: "c", Epoch: 1, Owner: "a:00000000", Kind: events.JobConversation, State: events.JobWaiting, To: "ada",
			Conversation: "thread", Sender: lee, Baggage: events.Baggage{Chain: "l", Scope: "sender:" + lee}, Taking: &events.JobTaking{Count: 4, Messages: messages},
		})
		s.add("", events.StreamWork, events.ReplyPosted{ReplyBody: events.ReplyBody{Handle: "desk", Key: "1", EventID: reply, Kind: "person", To: "callback:desk"}})
		_, _, e := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, c.kind, c.name)
		if e.Counts["jobs"] != 1 {
			t.Errorf("%s: found %v, want the taking", c.name, e.Counts)
		}
		for _, m := range messages {
			if got := slices.Contains(e.Chains, events.ChainToken(m.Chain)); got != slices.Contains(c.chains, m.Chain) {
				t.Errorf("%s: erasing the chain %s is %t", c.name, m.Chain, got)
			}
			if got := slices.Contains(e.Mail, events.MailToken("desk", m.ID)); got != slices.Contains(c.mail, m.ID) {
				t.Errorf("%s: erasing the mail %s is %t", c.name, m.ID, got)
			}
		}
	}
}
