package erasure_test

import (
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/erasure"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
	"github.com/seat-tenure/tenure/internal/work/flags"
)

// A note can outlast the record of its turn, and is then all that names the customer.
func TestAFlagIsFoundByItself(t *testing.T) {
	subjects, err := events.NewSubjects("acme")
	if err != nil {
		t.Fatal(err)
	}
	key := erasure.Key("key")
	data, _ := json.Marshal(flags.Flag{Reply: flags.Reply{Seat: "desk", Conversation: "c", Mail: "m"}, Kind: flags.Noted, Senders: []string{"slack:U1"}})
	for _, c := range []struct {
		kind events.ErasureKind
		name string
		want int
	}{{events.EraseSender, "slack:U1", 1}, {events.EraseConversation, "c", 1}, {events.EraseSender, "slack:U2", 0}, {events.EraseConversation, "d", 0}} {
		set := erasure.NewSet(key, nil)
		trace, err := set.TraceOf(subjects, events.Message{Stream: streams.Chats, Seq: 1, Subject: "acme.chats.desk.flag.a.b.note", Data: data})
		if err != nil {
			t.Fatal(err)
		}
		search := erasure.NewSearch(set, c.kind, key.Digest(c.kind, c.name))
		search.Add(trace)
		search.Wanted()
		if _, found := search.Take(); found.Counts[streams.Flags] != c.want {
			t.Errorf("the erasure of %s finds %v, want %d flags", c.name, found.Counts, c.want)
		}
	}
}
