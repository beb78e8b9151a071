package events_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// FuzzOpenGroups decodes any groups, and stores again what it accepts.
func FuzzOpenGroups(f *testing.F) {
	for _, groups := range []string{
		`[{"seq":3,"gaps":[1,1,40]},{"seq":1,"attempts":1,"running":true,"ran_at":2,"gaps":[6]}]`, `[]`, `[{"seq":3,"gaps":[0]}]`,
		`[{"seq":3},{"seq":3,"run":"job"}]`, `[{"seq":3,"gaps":[18446744073709551615]}]`, `[{"seq":3}],"open":[{"seq":1}]`,
	} {
		f.Add(groups)
	}
	f.Fuzz(func(t *testing.T, groups string) {
		body, err := decodeGroups(t, groups)
		if err != nil {
			return
		}
		subjects, w := encodeCursor(t, body)
		again, err := events.Decode(subjects, events.Message{Stream: events.StreamCursor, Subject: w.Subject, Header: w.Header, Data: w.Data})
		if err != nil || !slices.Equal(again.Event.(events.CursorSettled).Open, body.Open) {
			t.Errorf("%s came back as %+v, %v", w.Data, again.Event, err)
		}
	})
}

func encodeCursor(t *testing.T, body events.CursorBody) (events.Subjects, events.Write) {
	t.Helper()
	subjects, _ := events.NewSubjects("crewlet")
	w, err := events.Encode(subjects, events.Meta{ID: "id", Source: "n:00000001", Time: time.Unix(1e9, 0)}, events.CursorSettled{CursorBody: body})
	if err != nil {
		t.Fatal(err)
	}
	return subjects, w
}

func decodeGroups(t *testing.T, groups string) (events.CursorBody, error) {
	t.Helper()
	subjects, w := encodeCursor(t, events.CursorBody{Handle: "dev", Mailbox: events.Inbox, CursorSnapshot: events.CursorSnapshot{Epoch: 2, Owner: "n:00000001", Read: 50}})
	data := append(bytes.TrimSuffix(w.Data, []byte("}")), `,"open_groups":`+groups+`}`...)
	r, err := events.Decode(subjects, events.Message{Stream: events.StreamCursor, Subject: w.Subject, Header: w.Header, Data: data})
	if err != nil {
		return events.CursorBody{}, err
	}
	return r.Event.(events.CursorSettled).CursorBody, nil
}

// TestOpenGroups pins the stored form.
func TestOpenGroups(t *testing.T) {
	const groups = `[{"seq":1,"attempts":1,"running":true,"ran_at":2,"gaps":[6]},{"seq":3,"gaps":[1,40]}]`
	running := func(seq uint64) events.OpenMail {
		return events.OpenMail{Seq: seq, Attempts: 1, Running: true, RanAt: 2}
	}
	body, err := decodeGroups(t, groups)
	if want := []events.OpenMail{running(1), {Seq: 3}, {Seq: 4}, running(7), {Seq: 44}}; err != nil || !slices.Equal(body.Open, want) {
		t.Fatalf("got %+v, %v", body.Open, err)
	}
	if _, w := encodeCursor(t, body); !bytes.HasSuffix(w.Data, []byte(`"read":50,"open_groups":`+groups+`}`)) {
		t.Errorf("stored as %s", w.Data)
	}
	for _, bad := range []string{`[{"seq":3,"gaps":[0]}]`, `[{"seq":3,"gaps":[48]}]`, `[{"seq":3,"gaps":[18446744073709551615]}]`, `[{"seq":3}],"open":[{"seq":1}]`} {
		if _, err := decodeGroups(t, bad); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
