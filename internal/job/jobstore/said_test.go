package jobstore_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// What DecodeSaid accepts is sent to the inbox again, so it must be mail for that seat's inbox.
func FuzzDecodeSaid(f *testing.F) {
	subjects, err := events.NewSubjects("acme")
	if err != nil {
		f.Fatal(err)
	}
	w, err := events.EncodeMail(subjects, events.Mail{
		Handle: "other", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Time: time.Unix(1e9, 0), Conversation: "c", Data: []byte(`{"text":"Hi"}`),
	}, "kept")
	if err != nil {
		f.Fatal(err)
	}
	whole, _ := json.Marshal(map[string]any{"header": w.Header, "data": string(w.Data), "requester": events.Requester{Sender: "kim"}})
	if m, err := jobstore.DecodeSaid(subjects, "dev", whole); err != nil || string(m.Data) != `{"text":"Hi"}` || m.Baggage.Requester.Sender != "kim" {
		f.Fatalf("got %+v, %v", m, err)
	}
	for _, seed := range [][]byte{whole, whole[:len(whole)/2], []byte(`{}`), []byte(`null`), []byte(`{"header":{"a":[]},"data":"{"}`)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if m, err := jobstore.DecodeSaid(subjects, "dev", data); err == nil && (m.Handle != "dev" || m.Mailbox != events.Inbox || m.ID == "") {
			t.Errorf("got %+v", m)
		}
	})
}
