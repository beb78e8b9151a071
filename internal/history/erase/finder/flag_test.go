package finder_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

// A note can outlast the record of its turn, and is then all that names the customer.
func TestAFlagIsFoundByItself(t *testing.T) {
	subjects, err := events.NewSubjects("acme")
	if err != nil {
		t.Fatal(err)
	}
	key := finder.Key("key")
	data, _ := json.Marshal(flags.Flag{Reply: flags.Reply{Seat: "desk", Conversation: "c", Mail: "m"}, Kind: flags.Noted, Senders: []string{"slack:U1"}})
	for _, c := range []struct {
		kind events.ErasureKind
		name string
		want int
	}{{events.EraseSender, "slack:U1", 1}, {events.EraseConversation, "c", 1}, {events.EraseSender, "slack:U2", 0}, {events.EraseConversation, "d", 0}} {
		set := finder.NewSet(key, nil)
		trace, err := set.TraceOf(subjects, events.Message{Stream: streams.Chats, Seq: 1, Subject: "acme.chats.desk.flag.a.b.note", Data: data})
		if err != nil {
			t.Fatal(err)
		}
		search := finder.NewSearch(set, c.kind, key.Digest(c.kind, c.name))
		search.Add(trace)
		search.Wanted()
		if _, found := search.Take(); found.Counts[streams.Flags] != c.want {
			t.Errorf("the erasure of %s finds %v, want %d flags", c.name, found.Counts, c.want)
		}
	}
}

func (s *store) flag(whose, conversation, mail string, senders ...string) {
	data, err := json.Marshal(flags.Flag{Reply: flags.Reply{Seat: "desk", Conversation: conversation, Mail: mail}, Kind: flags.Noted, Senders: senders})
	s.put(whose, streams.Chats, events.Write{Subject: "acme.chats.desk.flag.a.b.note", Data: data}, err)
}

func TestAFlagThatDoesNotNameHerIsFoundThroughHerTurn(t *testing.T) {
	const kim, lee = "slack:U1", "slack:U2"
	s := newStore()
	s.turn(kim, "desk", "k", kim, "c", "", "hers")
	s.flag(kim, "", "k")
	s.flag(kim, "", "k", lee) // a turn on the mail of both
	s.flag(kim, "c", "expired")
	s.flag(lee, "d", "l", lee)
	s.flag(lee, "", "l", lee)
	_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, kim)
	s.expect(t, found, kim)
}

func TestOfTheChatsOnlyFlagsAreRead(t *testing.T) {
	if got := finder.Filter(searchSubjects, streams.Chats); !slices.Equal(got, []string{"acme.chats.*.flag.>"}) {
		t.Errorf("the filter is %q", got)
	}
	junk := events.Message{Stream: streams.Chats, Subject: "acme.chats.desk.flag.a.b.note", Data: []byte("junk")}
	if _, err := finder.NewSet(searchKey, nil).TraceOf(searchSubjects, junk); err == nil {
		t.Error("a flag that cannot be read is passed over")
	}
}
