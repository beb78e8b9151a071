package model

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// maxConversation is how much of a conversation is stored for a resume, in bytes.
const maxConversation = 8 << 20

// open sets what the model reads first: its task, its history, its earlier messages if it continues work, and the turn.
func (r *modelRun) open(ctx context.Context) error {
	req := r.req
	_, task := r.Instructions(req)
	r.said = []llm.ChatMessage{{Role: llm.System, Content: task}}
	var earlier []llm.ChatMessage
	continues := req.Resume != nil && json.Unmarshal(req.Resume.Messages, &earlier) == nil && len(earlier) > 0
	r.past = r.history(ctx, req, continues) // first, since the memory leaves out what this has
	if continues {
		// Some chat templates refuse a user's message directly after a tool's.
		waiting := llm.ChatMessage{Role: llm.Assistant, Content: waitingForResult}
		r.said, req.Resume = append(slices.Concat(r.said, earlier), waiting), nil
	}
	if r.ChatStyle {
		req = forChat(req)
	}
	line, err := runner.EncodeTurn(req)
	if err != nil {
		return err
	}
	r.at, r.said = len(r.said), append(r.said, llm.ChatMessage{Role: llm.User, Content: string(line)})
	return addFiles(ctx, r.req, r.said)
}

// forChat returns the request without what a chat shows by itself: that an answer goes to whoever wrote, and the approved
// call, whose result the model reads as that of its own.
func forChat(r runner.Request) runner.Request {
	if r.AnswersWriter {
		r.Briefing.Readers = ""
	}
	return withoutApprovedCall(r)
}

// withoutApprovedCall leaves out the call that the event of a resumed job reports.
func withoutApprovedCall(r runner.Request) runner.Request {
	r.Before = slices.DeleteFunc(slices.Clone(r.Before), func(p tool.Past) bool { return p.Approved })
	return r
}

func offers(r runner.Request, name string) bool {
	return slices.ContainsFunc(r.Tools, func(t tool.Tool) bool { return t.Name == name })
}

// prompted returns what the endpoint gets for said.
func (r *modelRun) prompted(said []llm.ChatMessage) []llm.ChatMessage {
	if r.reviewing {
		return said
	}
	all := withReturns(r.past.around(said, r.at))
	if !r.ChatStyle {
		return all
	}
	o := chatstyle.Options{JobIDs: offers(r.req, "withdraw"), NoSkills: !offers(r.req, "skill")}
	if r.past != nil && r.past.workEnds > 0 {
		o.Repeats = len(all) - len(said[1:])
	}
	return chatstyle.Render(all, o)
}

// continued returns the last request with the round that answered it, so that a chat's history is rendered once for all
// rounds. It returns nil if prompted is needed: images may have left the earlier messages to make room.
func (r *modelRun) continued(round []llm.ChatMessage) []llm.ChatMessage {
	if images, _ := countImages(r.sent); !r.ChatStyle || images > 0 {
		return nil
	}
	return slices.Concat(r.sent, chatstyle.Render(round, chatstyle.Options{}))
}

// shrink shortens a request that overflowed the model's context: the history while that is the longer part.
func (r *modelRun) shrink(said []llm.ChatMessage) bool {
	return !r.reviewing && r.past.halve(textSize(said[1:])) || shrink(said) || !r.reviewing && r.past.halve(0)
}

// storedMessages encodes a conversation for a resume, without the task. It returns nil if that cannot be made to fit.
func storedMessages(said []llm.ChatMessage) json.RawMessage {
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
