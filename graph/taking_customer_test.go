package graph_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/job"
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
