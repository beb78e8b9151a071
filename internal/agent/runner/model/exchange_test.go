package model_test

import (
	"io"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestTheHistoryHasTheCallsOfEarlierAttempts(t *testing.T) {
	for _, chat := range []bool{false, true} {
		model := modeltest.New("", func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Done."} })
		p := newChatPlay(t, 1, func(chatPlace) string { return "text" })
		p.lossy = false

		first := p.request()
		first.Events = append(first.Events[:0], p.mail(1))
		own := first.Events[0].ID
		first.Before = []tool.Past{
			{Tool: "shop__refund", Args: []byte(`{"order":"A-17"}`), Outcome: events.CallUnknown, Mail: []string{own}},
			{Tool: "shop__ship", Args: []byte(`{"to":"Kim's street"}`), Outcome: events.CallMade, Mail: []string{"of-kim", own}},
		}
		p.run(first, model.Chat("m"), chat)

		later := p.request()
		later.Events = append(later.Events[:0], p.mail(2))
		later.WorkKey += "-later"
		p.run(later, model.Chat("m"), chat)

		read := string(plainJSON(model.Requests()[1].Messages))
		for text, want := range map[string]bool{"shop__refund": true, "A-17": true, "shop__ship": true, "street": false} {
			if strings.Contains(read, text) != want {
				t.Errorf("a later turn reads %s: %t\n%s", text, !want, read)
			}
		}
	}
}

func TestADeclinedRunIsNotKept(t *testing.T) {
	if model.KeepsExchange(llm.ErrDeclined) || !model.KeepsExchange(io.EOF) {
		t.Error("the history is to have the messages of a failed run, unless it was declined")
	}
}
