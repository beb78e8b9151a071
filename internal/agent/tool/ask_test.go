package tool_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// TestAsk: a question takes along what its seat was asked itself, stays in the conversation of the turn or
// begins one, and has the same id whenever the work runs.
func TestAsk(t *testing.T) {
	owed := []events.OpenQuestion{{ID: "q1", From: "editor"}}
	for name, c := range map[string]struct {
		run  tool.Run
		want events.Mail
	}{
		"of a turn that was asked": {
			tool.Run{Seat: "writer", WorkKey: "k1", Conversation: "launch", Questions: events.Questions{Asked: 2, Owed: owed}},
			events.Mail{Conversation: "launch", Questions: events.Questions{Asked: 3, Owed: owed}},
		},
		"of mail without a conversation": {
			tool.Run{Seat: "writer", WorkKey: "k2"},
			events.Mail{Questions: events.Questions{Asked: 1}},
		},
	} {
		o := &outbox{}
		for _, id := range []string{"run-1", "run-2"} {
			value := mustCall(t, kit(t, c.run, id, o), "ask", `{"to":"cto","question":"Which day?"}`)
			if !strings.HasPrefix(value, `{"id":"`+o.sent[0].ID+`"`) {
				t.Errorf("%s: %s answered %s for %+v", name, id, value, o.sent)
			}
		}
		got, want := o.sent[1], c.want
		want.Handle, want.Mailbox, want.Type, want.Source, want.Data = "cto", events.Inbox, events.A2ARequest, "writer", []byte(`{"question":"Which day?"}`)
		want.ID, want.Time = o.sent[0].ID, got.Time
		if want.Conversation == "" {
			want.Conversation = want.ID
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: sent %+v, want %+v", name, got, want)
		}
	}
}

// TestQuestionsEnd: agents that answer each question with another one are stopped.
func TestQuestionsEnd(t *testing.T) {
	o, run := &outbox{}, request()
	for ; run.Questions.Asked < 1000; run.Questions.Asked++ {
		calls := kit(t, run, "", o)
		if _, err := calls.Call(t.Context(), "ask", json.RawMessage(`{"to":"cto","question":"Why?"}`)); err != nil {
			if errcode.Of(err) == nil || calls.Reached() || len(o.sent) != 50 {
				t.Errorf("after %d questions: %v", len(o.sent), err)
			}
			return
		}
	}
	t.Error("there is no end of questions")
}
