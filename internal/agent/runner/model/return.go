package model

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// returnedNotice is the member that ends the line of the agent's first turn after a person had the conversation.
const returnedNotice = `,"notice":"The conversation was with a person of your company, and has been given back. It is yours to answer again."}`

// withReturns tells the model where a conversation came back from a person. It does not change said.
//
// A history has no record of a return. But no agent runs while a person has the conversation, so the agent's next turn
// proves it. That turn gets the same notice in every later request, which keeps the history cacheable.
func withReturns(said []llm.ChatMessage) []llm.ChatMessage {
	told := slices.Clone(said)
	for i, m := range said {
		if m.Role != llm.User || i == 0 {
			continue
		}

		wasWithPerson := endsWithPerson(said[:i]) || endsByEscalating(said[:i])
		isWithPerson := i+1 < len(said) && isPersonsNote(said[i+1])
		members, closed := strings.CutSuffix(strings.TrimSpace(m.Content), "}")
		isLine := closed && strings.HasPrefix(members, "{") // and no remark of the node
		if wasWithPerson && !isWithPerson && isLine {
			told[i].Content = members + returnedNotice + "\n"
		}
	}

	return told
}

// endsWithPerson reports whether the last turn of said is a turn.PersonTurn. Its note does not prove that, since a customer can
// have a model repeat any text. Its line does: an agent's line has the time before the mail, and an episode's mail has no id.
func endsWithPerson(said []llm.ChatMessage) bool {
	end := len(said) - 1
	if end == 0 || !isPersonsNote(said[end]) {
		return false
	}
	line := said[end-1]

	return line.Role == llm.User && strings.HasPrefix(line.Content, `{"type":"turn","events":[{"id":`)
}

// isPersonsNote reports whether m has the words of a turn.PersonTurn's note.
func isPersonsNote(m llm.ChatMessage) bool {
	return m.Role == llm.Assistant && strings.HasPrefix(m.Content, "(") && strings.Contains(m.Content, ", a person of the company, ")
}

// endsByEscalating reports whether the last turn of said has passed the conversation to a person.
func endsByEscalating(said []llm.ChatMessage) bool {
	end := len(said) - 1
	if said[end].Content != waitingForResult || end == 0 {
		return false
	}

	answer := end - 1
	for answer > 0 && said[answer].Role == llm.Tool {
		answer--
	}

	results := said[answer+1 : end]
	for i, call := range said[answer].Calls {
		if i < len(results) && chatstyle.Escalated(call, results[i].Content) {
			return true
		}
	}

	return false
}

// PersonExchange returns a turn that a person had as a model's later turns read it. note stands in place of the agent's
// answer. The turn has the calls that a stopped one made for the mail.
func PersonExchange(req runner.Request, note string) json.RawMessage {
	mail := req.WithoutLocations().Events
	mail[0].Data = shortJSON(mail[0].Data, maxPastText)
	line := userLine(struct {
		Type   string                `json:"type"`
		Events []runner.TriggerEvent `json:"events"`
		Before []tool.Past           `json:"before,omitempty"`
	}{"turn", mail, pastCalls(req, maxPastText)})
	return encodePast([]llm.ChatMessage{line, pastAnswer(note)})
}
