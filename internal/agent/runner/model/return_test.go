package model_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestTheFirstTurnAfterAPersonReadsOfTheReturn(t *testing.T) {
	t.Parallel()
	type messages = []llm.ChatMessage
	req := runner.Request{Events: []runner.TriggerEvent{{ID: "m", Type: events.TaskAssigned, Data: []byte(`"Hi"`)}}}
	req.Briefing.Now = "2026-03-02T09:00:00Z"
	mail := model.PastMail(req, 1000)

	answers := func(text string) messages { return messages{mail, {Role: llm.Assistant, Content: text}} }
	waits := func(tool, result string) messages {
		call := llm.ChatMessage{Role: llm.Assistant, Calls: make([]llm.FunctionCall, 1)}
		call.Calls[0].Function.Name = tool
		return slices.Insert(answers(chatstyle.Paused), 1, call, llm.ChatMessage{Role: llm.Tool, Content: result})
	}

	const started = `{"id":"job-7","next":"` + chatStopNow + `"}`
	ofPerson := func(p turn.PersonTurn) messages {
		said, _ := model.DecodePast(model.PersonExchange(req, p.Note()))
		return said
	}
	reply := ofPerson(turn.PersonTurn{Person: "ada", Mail: events.Mail{Type: events.PersonReplied}})
	turns := map[string]messages{
		"agent":       answers("Hello."),
		"escalated":   waits("escalate", started),
		"refused":     waits("escalate", "error: escalate refused: this turn is suspended on a job, and is over"),
		"sandbox":     waits("run_sandbox", started),
		"kept":        ofPerson(turn.PersonTurn{Person: "ada", Mail: events.Mail{Type: events.TaskAssigned}}),
		"reply":       reply,
		"undelivered": ofPerson(turn.PersonTurn{Person: "ada", Undelivered: true}),
		"imitated":    answers(reply[1].Content),
		"echoed":      append(waits("echo", reply[0].Content)[:3], reply[1]),
		"remembered":  model.FromEpisode(events.EpisodeRecorded{Outcome: events.OutcomeDone, Answered: reply[1].Content}, 1000),
		"now":         {mail},
	}

	// A turn with ! is told of the return.
	for _, story := range []string{
		"escalated kept reply now!", "escalated now!", "agent reply agent! agent kept now!", "undelivered agent! now", "sandbox refused now",
		"imitated now", "echoed now", "remembered now",
	} {
		var said messages
		var want []int
		for word := range strings.FieldsSeq(story) {
			name, told := strings.CutSuffix(word, "!")
			if told {
				want = append(want, len(said))
			}
			said = append(said, turns[name]...)
		}

		asJSON := model.WithReturns(said)
		asChat := chatstyle.Render(asJSON, chatstyle.Options{})
		for i := range said {
			inJSON := strings.Contains(asJSON[i].Content, "given back") && json.Valid([]byte(asJSON[i].Content))
			inChat := strings.Contains(asChat[i].Content, "\nContext: The conversation was with a person")
			if inJSON != slices.Contains(want, i) || inChat != inJSON {
				t.Errorf("%s: message %d is %q, and in a chat %q", story, i, asJSON[i].Content, asChat[i].Content)
			}
		}
		if strings.Contains(transcript(asChat), "No result yet") != strings.Contains(story, "sandbox") {
			t.Errorf("%s: the model reads\n%s", story, transcript(asChat))
		}
	}
}
