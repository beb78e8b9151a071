package events_test

import (
	"reflect"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// The fixtures of call-attested are older than its origins.
func TestOriginsOnTheWire(t *testing.T) {
	f := readFixture(t, "call-attested.v1.min.json")
	f.Data = append(f.Data[:len(f.Data)-1], `,"origins":["0a1b","2c3d"]}`...)
	want := examples["call-attested"].min.(events.CallAttested)
	want.Origins = []string{"0a1b", "2c3d"}

	rec, err := events.Decode(fleet, f.message())
	if err != nil || !reflect.DeepEqual(rec.Event, want) {
		t.Fatalf("decoded %+v, %v; want %+v", rec.Event, err, want)
	}

	w, err := events.Encode(fleet, rec.Meta, want)
	if err != nil || string(w.Data) != string(f.Data) {
		t.Errorf("encoded %s, %v; want %s", w.Data, err, f.Data)
	}
}
