package events_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestUnreadMailIsStoredAsGaps(t *testing.T) {
	body := cursorFull()
	body.Unread = []uint64{121, 161}
	body.Gone = 121

	w, err := events.Encode(fleet, fullMeta, events.CursorSettled{CursorBody: body})
	if err != nil || !strings.Contains(string(w.Data), `"gone":121,"unread_gaps":[1,40]`) {
		t.Fatalf("it is stored as %s: %v", w.Data, err)
	}

	msg := events.Message{Stream: events.StreamCursor, Seq: 1, Subject: w.Subject, Header: w.Header, Data: w.Data}
	r, err := events.Decode(fleet, msg)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Event.(events.CursorSettled); !slices.Equal(got.Unread, body.Unread) || got.Gone != 121 {
		t.Errorf("it is read as %+v", got)
	}

	msg.Data = []byte(strings.Replace(string(w.Data), "[1,40]", "[1,0]", 1))
	if _, err := events.Decode(fleet, msg); err == nil {
		t.Error("a position is listed twice")
	}
}
