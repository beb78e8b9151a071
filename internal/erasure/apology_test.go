package erasure_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

func TestWhichRepliesAreOwedAnApology(t *testing.T) {
	t.Parallel()
	step := func(kind string) events.ReplyBody {
		return events.ReplyBody{Handle: "dev", Key: "1", EventID: "kim", Kind: kind, To: "slack:C1"}
	}
	posted := func(kind string) events.Event { return events.ReplyPosted{ReplyBody: step(kind)} }
	attempted := func(kind string) events.Event { return events.ReplyAttempted{ReplyBody: step(kind)} }
	second := channel.Post{Part: 1}.Label()

	for name, c := range map[string]struct {
		reply string
		steps []events.Event
		want  int
		to    string
	}{
		"held":            {`"Hi"`, nil, 1, "slack:C1"},
		"only a notice":   {`"Hi"`, []events.Event{posted(channel.KindDelayed)}, 1, "slack:C1"},
		"apologized":      {`"Hi"`, []events.Event{posted(channel.KindApology)}, 0, "slack:C1"},
		"half delivered":  {`"Hi"`, []events.Event{posted(""), attempted(second)}, 1, "slack:C1"},
		"delivered":       {`"Hi"`, []events.Event{attempted(""), posted(""), attempted(second), posted(second)}, 0, "slack:C1"},
		"silent":          {events.SilentReply, nil, 0, "slack:C1"},
		"her own address": {`"Hi"`, nil, 0, "slack:kim"},
	} {
		s := newStore()
		mail := events.Mail{
			Handle: "dev", Mailbox: events.Inbox, ID: "kim", Type: events.TaskAssigned, Sender: "slack:kim", Data: []byte("{}"),
			Baggage: events.Baggage{ReplyTo: c.to},
		}
		w, err := events.EncodeMail(searchSubjects, mail, "1")
		s.put("", events.StreamMail, w, err)
		s.add("", events.StreamWork, events.TurnCompleted{
			Handle: "dev", EventID: "kim", EventIDs: []string{"kim", "lee"}, WorkKey: "w", Epoch: 1, Owner: "a:00000000", Outcome: "done",
			Reply: []byte(c.reply), Detail: &events.TurnDetail{From: []string{"slack:kim", "slack:lee"}, Chains: []string{mail.ChainAt(1), "his"}},
		})
		for _, e := range c.steps {
			s.add("", events.StreamWork, e)
		}

		search, _, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, "slack:kim")
		if got := search.Apologies(func(string) bool { return false }); len(got) != c.want {
			t.Errorf("%s: got %+v, want %d", name, got, c.want)
		}
	}
}
