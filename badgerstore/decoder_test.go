package badgerstore_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/rowstest"
)

// fastRows are decoded as a store's are.
type fastRows struct{ rowstest.Memory }

func (fastRows) Unmarshal(data []byte, row any) error {
	return badgerstore.Decoder{}.Unmarshal(data, row)
}

// FuzzDecoder compares the store's decoder with the standard library's, on the row that has the most of users' text.
func FuzzDecoder(f *testing.F) {
	for _, reply := range []string{`null`, `""`, `1e999`, `-0.10`, `{"a":[{}],"a":"\ud800\u0000<\\\""}`, "\"\xff\u2028\"", ` [ 12345678901234567890123 ] `} {
		f.Add(reply, "why \xff\x00\u2028\\\"😀", uint64(1<<64-1))
	}
	f.Fuzz(func(t *testing.T, reply, text string, epoch uint64) {
		if !json.Valid([]byte(reply)) {
			t.Skip()
		}
		r := record(events.StreamWork, 1, events.TurnCompleted{
			Handle: "dev", EventID: text, EventIDs: []string{text}, Epoch: epoch, Reply: json.RawMessage(reply), Why: text,
		})
		rows := rowstest.Memory{}
		if err := projections.Apply(rows, r); err != nil {
			t.Fatal(err)
		}
		want, _, err := projections.NewView(rows).Completion("dev", text)
		got, found, fastErr := projections.NewView(fastRows{rows}).Completion("dev", text)
		if diff := cmp.Diff(want, got); diff != "" || !found {
			t.Fatalf("%v (-want +got):\n%s", errors.Join(err, fastErr), diff)
		}
	})
}
