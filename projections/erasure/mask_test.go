package erasure_test

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

func TestMaskedMessages(t *testing.T) {
	const owner, secret = "a:00000001", "ada@example.org"
	erasedAt := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	subjects, _ := events.NewSubjects("crewlet")
	marks := erasure.Marks{}
	marks.Add(events.Recorded{Seq: 50, At: erasedAt, Event: events.ErasureFound{
		Mail: []string{events.MailToken("desk", "m")}, WorkUpTo: 20, Chains: []string{events.ChainToken("c")},
		Waiting: []uint64{7}, Parked: []uint64{3}, Seats: []string{"desk"},
	}})
	if mask := marks.Mask(); !mask.EverNamed("desk", "m") || mask.EverNamed("clerk", "m") {
		t.Error("EverNamed disagrees with the erasure")
	}
	turn := func(handle, id, chain string) events.TurnCompleted {
		return events.TurnCompleted{
			Handle: handle, EventID: id, EventIDs: []string{id}, WorkKey: "w", Epoch: 2, Owner: owner, Outcome: events.OutcomeFailed, Attempts: 2, Next: "n",
			Reply: []byte(`"` + secret + `"`), Why: secret, Origins: map[string]events.MailOrigin{id: {Sender: secret}},
			Digests: events.MailDigests{Owner: "0a", Data: secret},
			Kept:    events.Kept{Unknown: events.Fields{"later": []byte(`"` + secret + `"`)}},
			Detail: &events.TurnDetail{
				Chains: []string{chain}, Conversation: secret, From: []string{secret}, Name: secret, Began: erasedAt,
				Usage: events.Usage{MicroUSD: 9}, Retries: []events.Tried{{Count: 1, Why: secret}},
			},
		}
	}
	step := events.ReplyBody{Handle: "desk", Key: "1", EventID: "m", To: secret}
	skip := events.TriggerSkipped{Handle: "desk", Epoch: 2, Owner: owner, EventID: "m", Why: events.SkipPanicked, Detail: secret}
	decided := func(id string, dead uint64) events.ParkedBody {
		return events.ParkedBody{Handle: "desk", Key: events.Digest(id), DeadSeq: dead, EventID: id, By: "ops", Reason: secret}
	}
	cursor := func(handle string, seq uint64, at time.Time) events.CursorBody {
		b := events.CursorBody{Handle: handle, Mailbox: events.Inbox}
		b.Epoch, b.Owner, b.Failed = 2, owner, events.FailedAttempt{Seqs: []uint64{seq}, Why: secret, At: at}
		if b.Read = 9; seq > 6 {
			b.Open = []events.OpenMail{{Seq: seq}}
			b.Tried = []events.Tried{{Seq: seq, Why: secret}}
		}
		return b
	}
	waiting := cursor("desk", 7, erasedAt.Add(time.Hour))
	for i, c := range []struct {
		e      events.Event
		seq    uint64
		masked bool
	}{
		{turn("desk", "m", "x"), 20, true},
		{turn("desk", "m", "x"), 21, false}, // the id was used again
		{turn("clerk", "m", "x"), 20, false},
		{turn("clerk", "other", "c"), 99, true},
		{events.ReplyAttempted{ReplyBody: step}, 20, true},
		{events.ReplyAttempted{ReplyBody: step}, 21, true}, // it has arrived late
		{events.ReplyPosted{ReplyBody: step, Message: secret, Why: secret}, 20, true},
		{skip, 49, true},
		{skip, 51, false},
		{events.MailDropped{ParkedBody: decided("m", 1)}, 49, true},
		{events.MailReplayed{ParkedBody: decided("", 3)}, 49, true},
		{events.MailReturned{ParkedBody: decided("m", 1), MailSeq: 8}, 49, true},
		{events.MailDropped{ParkedBody: decided("other", 4)}, 49, false},
		{events.CursorOpened{CursorBody: waiting}, 1, true},
		{events.CursorAttempted{CursorBody: waiting}, 1, true},
		{events.CursorSettled{CursorBody: waiting}, 1, true},
		{events.CursorHeld{CursorBody: waiting}, 1, true},
		{events.CursorFreed{CursorBody: waiting}, 1, true},
		{events.CursorRetired{CursorBody: waiting}, 1, true},
		{events.CursorSettled{CursorBody: cursor("desk", 8, erasedAt)}, 1, false},
		{events.CursorSettled{CursorBody: cursor("desk", 0, erasedAt)}, 1, true},
		{events.CursorSettled{CursorBody: cursor("desk", 6, erasedAt)}, 1, true}, // settled, with its position
		{events.CursorSettled{CursorBody: cursor("desk", 0, erasedAt.Add(time.Second))}, 1, false},
		{events.CursorSettled{CursorBody: cursor("clerk", 0, time.Time{})}, 1, false},
	} {
		meta := events.Meta{ID: "id", Source: owner, Command: "c", Time: erasedAt}
		if _, is := c.e.(events.ParkedEvent); is {
			meta.Reason = secret
		}
		w, err := events.Encode(subjects, meta, c.e)
		if err != nil {
			t.Fatal(i, err)
		}
		stored := events.Message{Stream: events.StreamOf(events.Name(c.e)), Seq: c.seq, Subject: w.Subject, Header: w.Header, Data: w.Data}
		before := fmt.Sprintf("%v %s", stored.Header, stored.Data)
		got, err := marks.Mask().Message(subjects, stored)
		r, undecodable := events.Decode(subjects, got)
		switch text := fmt.Sprintf("%v %s", got.Header, got.Data); {
		case err != nil || undecodable != nil || events.Name(r.Event) != events.Name(c.e):
			t.Errorf("case %d: %v, %v", i, err, undecodable)
		case c.masked && strings.Contains(text, secret), !c.masked && text != before:
			t.Errorf("case %d: got %s, want it masked: %t", i, text, c.masked)
		case fmt.Sprintf("%v %s", stored.Header, stored.Data) != before:
			t.Errorf("case %d: the stored message was changed", i)
		}
		if again, _ := marks.Mask().Message(subjects, got); !bytes.Equal(again.Data, got.Data) {
			t.Errorf("case %d: masking twice gives %s", i, again.Data)
		}
	}

	want := events.TurnCompleted{
		Handle: "desk", EventID: "m", EventIDs: []string{"m"}, WorkKey: "w", Epoch: 2, Owner: owner, Outcome: events.OutcomeFailed, Attempts: 2, Next: "n", Erased: true,
		Digests: events.MailDigests{Owner: "0a"},
		Detail:  &events.TurnDetail{Chains: []string{"c"}, Began: erasedAt, Usage: events.Usage{MicroUSD: 9}, Retries: []events.Tried{{Count: 1}}},
	}
	if got := erasure.Bare(turn("desk", "m", "c")); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
