package flags

import (
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// Whatever is stored on the subject of a mark, it is read as a mark of that reply or not at all.
func FuzzDecode(f *testing.F) {
	prefix, reply := subjects("acme"), Reply{Seat: "desk", Conversation: "c", Mail: "m"}
	for _, kind := range []Kind{Bad, Noted, "odd"} {
		data, _ := json.Marshal(Flag{Reply: reply, Kind: kind})
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, ok := prefix.decode(events.Message{Subject: prefix.slot(reply, markSlot), Data: data})
		if ok && (got.Reply != reply || got.Kind != Good && got.Kind != Bad) {
			t.Errorf("%q is read as %+v", data, got)
		}
	})
}
