package graph_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/history/erase/erased"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
)

// Programs outside this module cannot set Deps.Conversations.
func TestConversationsAreListedWithoutAnIndex(t *testing.T) {
	atDesk(t, "", "read", func(d *desk) {
		d.deps.Conversations = nil
		d.complete(mailIn("c", "m"), "yes")
		d.want(`{ findConversations { edges { node { state } } } }`, "DONE")
		d.want(ofC("state"), "DONE")
	})
}

// expired stores the record of a turn whose completion is gone, so that only the index knows its conversation.
func (d *desk) expired(key string) {
	d.t.Helper()
	store := d.fleet.Conn
	leveltest.Raise(d.t, store)
	mail := fmt.Appendf(nil, `{"id":"m","type":%q,"sender":%q,"data":"Hello"}`, events.TaskAssigned, key)
	w, err := d.fleet.Op.TurnWrite(events.TurnRecorded{
		Handle: "ada", Thread: events.TurnToken(key), Work: events.TurnToken("w"), Part: events.PartEnded,
		TurnAttempt: events.TurnAttempt{Run: "r", Attempt: 1, Epoch: 1, Owner: "n1:00000001", WorkKey: "w", EventIDs: []string{"m"}, Conversation: key, Sender: key},
		Steps:       []events.TurnStep{{Number: 1, Kind: events.StepMail, Input: mail}, {Number: 2, Kind: events.StepEnded, Outcome: "completed"}},
	})
	if err == nil {
		_, err = store.Stream(events.StreamTurns).Append(d.t.Context(), w)
	}
	if err != nil {
		d.t.Fatal(err)
	}
	d.deps.Conversations = conversation.NewIndex(conversation.Options{
		Store: store, Erasures: &erased.Turns{Store: store}, Log: d.deps.Log, Records: func() (time.Duration, bool) { return time.Hour, true },
	})
}

func TestAConversationThatOnlyTheIndexKnows(t *testing.T) {
	for _, key := range []string{"web:zelda", "ticket-7"} { // a callback may have failed too
		atDesk(t, key, "operate", func(d *desk) {
			d.expired(key)
			d.want(`{ conversation(handle: "ada", conversation: "`+key+`") { state delivery } }`, `"DONE","delivery":"UNKNOWN"`)
			d.want(`mutation { takeConversation(handle: "ada", conversation: "`+key+`")`+outcome+` }`, `takeConversation`)
			if c := d.w.ops[0].(operation.Intervene).Customer; c == nil || c.Sender != key {
				d.t.Errorf("the holder is told of %+v", c)
			}
		})
	}
}

func TestTakingDoesNotWaitForTheIndex(t *testing.T) {
	atDesk(t, "", "operate", func(d *desk) {
		d.complete(mailIn("c", "m"), "yes")
		asked := false
		d.deps.Conversations = conversation.NewIndex(conversation.Options{
			Store: d.fleet.Conn, Erasures: &erased.Turns{Store: d.fleet.Conn}, Records: func() (time.Duration, bool) { asked = true; return 0, false },
		})
		d.want(`mutation { `+inChatOfAda("take", "")+outcome+` }`, `takeConversation`)
		if asked || d.w.ops[0].(operation.Intervene).Customer == nil {
			d.t.Errorf("the index was asked: %t; the holder got %+v", asked, d.w.ops)
		}
	})
}
