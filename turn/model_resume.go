package turn

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/openai"
	"github.com/seat-tenure/tenure/tool"
)

// maxConversation is how much of a conversation is stored for a resume, in bytes.
const maxConversation = 8 << 20

// opening returns what the model reads first: its task, its earlier messages if it resumes, and the turn.
func (m Model) opening(req Request) ([]openai.ChatMessage, error) {
	said := []openai.ChatMessage{{Role: openai.System, Content: m.Task}}
	if instructions := tool.Instructions(req.Tools); instructions != "" {
		said[0].Content += "\n\n" + instructions
	}
	var earlier []openai.ChatMessage
	if req.Resume != nil && json.Unmarshal(req.Resume.Messages, &earlier) == nil && len(earlier) > 0 {
		// Some chat templates refuse a user's message directly after a tool's.
		waiting := openai.ChatMessage{Role: openai.Assistant, Content: "Waiting for the result."}
		said, req.Resume = append(slices.Concat(said, earlier), waiting), nil
	}
	line, err := encodeTurn(req)
	return append(said, openai.ChatMessage{Role: openai.User, Content: string(line)}), err
}

// storedMessages encodes a conversation for a resume, without the task. It returns nil if that cannot be made to fit.
func storedMessages(said []openai.ChatMessage) json.RawMessage {
	for range maxShrinks {
		if stored, err := json.Marshal(said[1:]); err != nil || len(stored) <= maxConversation {
			return stored
		}
		if !halveImages(said) && !shrink(said) {
			break
		}
	}
	return nil
}
