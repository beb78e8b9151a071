package graph_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/erasure/erased"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/work/conversation"
)

// unreadInChat returns what a node without an index of conversations knows of ann's conversation, in which mail waits.
func unreadInChat(t *testing.T, role, key string) (*world, graph.Deps) {
	t.Helper()
	w, deps := withPeople(t, role)
	hers := job.NewTaking("ada", events.RowKey("j"), key, job.Customer{}, "ann", "ops", start)
	m := events.Mail{Handle: "ada", ID: "m", Type: events.TaskAssigned, Conversation: key, Baggage: events.Baggage{ReplyTo: "web:boris"}}
	deps.Jobs = listedJob{soleJob{j: hers}}
	deps.Inboxes = mailroom{waiting: []graph.Waiting{{Mail: m, Message: events.Message{Seq: 1}}}}
	return w, deps
}

func TestAReplyTellsTheHolderOfUnreadMail(t *testing.T) {
	for _, role := range []string{"operate", "decide"} {
		w, deps := unreadInChat(t, role, "c")
		got := post(graph.New(deps), request(`mutation { `+inChatOfAda("replyTo", `text: "Hi"`)+outcome+` }`, nil))
		if len(w.ops) != 1 {
			t.Fatalf("as %s: %s", role, got.Raw)
		}
		if c := w.ops[0].(graph.Intervene).Customer; c == nil || c.Baggage.ReplyTo != "web:boris" || !c.Waits {
			t.Errorf("as %s, the holder is told of %+v", role, c)
		}
	}
}

func TestAReplyToTheOnlyCustomerReadsNoInbox(t *testing.T) {
	for _, key := range []string{"web:c", "email:c"} {
		w, deps := unreadInChat(t, "operate", key)
		got := post(graph.New(deps), request(`mutation { replyToConversation(handle: "ada", conversation: "`+key+`", text: "Hi")`+outcome+` }`, nil))
		if len(w.ops) != 1 || w.ops[0].(graph.Intervene).Customer != nil {
			t.Errorf("in %s: got %s; the holder got %+v", key, got.Raw, w.ops)
		}
	}
}

// Programs outside this module cannot set Deps.Conversations.
func TestConversationsAreListedWithoutAnIndex(t *testing.T) {
	_, deps := unreadInChat(t, "read", "c")
	got := post(graph.New(deps), request(`{ findConversations { edges { node { state } } } conversation(handle: "ada", conversation: "c") { state } }`, nil))
	if strings.Count(got.Raw, `"WAITING"`) != 2 {
		t.Errorf("got %s", got.Raw)
	}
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
	for key, delivery := range map[string]string{"web:zelda": `"UNKNOWN"`, "order-17": "null"} {
		atDesk(t, key, "operate", func(d *desk) {
			d.expired(key)
			d.want(`{ conversation(handle: "ada", conversation: "`+key+`") { state delivery } }`, `"DONE","delivery":`+delivery)
			d.want(`mutation { takeConversation(handle: "ada", conversation: "`+key+`")`+outcome+` }`, `takeConversation`)
			if c := d.w.ops[0].(graph.Intervene).Customer; c == nil || c.Sender != key {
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
		if asked || d.w.ops[0].(graph.Intervene).Customer == nil {
			d.t.Errorf("the index was asked: %t; the holder got %+v", asked, d.w.ops)
		}
	})
}
