package program

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// maxOpenUses bounds the uses of tools whose result is awaited.
const maxOpenUses = 256

// agentWords is what a line of an agent's output adds to its reply.
type agentWords struct {
	begins bool // a new answer of the model's, whose text follows in pieces
	text   string
	whole  bool // the text is not a piece, and may have come in pieces before
}

// ownUse is the beginning of a use of the agent's own tool, its end, or both.
type ownUse struct {
	id, tool     string // tool is "" in an end alone
	args, result json.RawMessage
	failure      string
	over         bool
	began        time.Time
}

// agentWatch shows what an agent writes, and records what it does with its own tools.
type agentWatch struct {
	streamed bool // the answer has come in pieces
	open     []ownUse
}

func (w *agentWatch) take(ctx context.Context, e agentEvent) {
	to := preview.From(ctx)
	if said := e.words; said != nil {
		if said.begins || said.whole && !w.streamed { // only the last answer is the reply
			w.streamed = false
			to.Remark()
		}
		if w.streamed = w.streamed || !said.whole && said.text != ""; !said.whole || !w.streamed {
			to.Text(said.text)
		}
	}
	for _, use := range e.uses {
		i := slices.IndexFunc(w.open, func(u ownUse) bool { return u.id == use.id })
		switch {
		case i < 0 && use.tool == "": // of one of the seat's tools
			continue
		case i < 0:
			use.began = time.Now()
			to.Step(runner.Clip(use.tool, runner.MaxToolName))
		default:
			begun := w.open[i]
			w.open = slices.Delete(w.open, i, i+1)
			if use.began = begun.began; use.tool == "" {
				use.tool, use.args = begun.tool, begun.args
			}
		}
		if use.over {
			steps.From(ctx).Used(steps.Use{Tool: use.tool, Args: use.args, Result: use.result, Error: use.failure, Began: use.began, Ended: time.Now()})
		} else if w.open = append(w.open, use); len(w.open) > maxOpenUses {
			w.end(ctx)
		}
	}
}

// end records the uses of which the agent has told no result.
func (w *agentWatch) end(ctx context.Context) {
	for _, use := range w.open {
		steps.From(ctx).Add(events.TurnStep{Kind: events.StepOwnTool, At: use.began, Tool: use.tool, Input: use.args, Outcome: string(events.CallUnknown)})
	}
	w.open = nil
}

// claudeBlock is a part of a message of Claude Code's.
type claudeBlock struct {
	Type, Name, Text, ID string
	Input, Content       json.RawMessage
	Use                  string `json:"tool_use_id"`
	Failed               bool   `json:"is_error"`
}

// claudeUses returns the uses of Claude Code's own tools that a message begins or ends.
func claudeUses(blocks []claudeBlock) (uses []ownUse) {
	for _, b := range blocks {
		switch {
		case b.Type == "tool_use" && !strings.HasPrefix(b.Name, "mcp__seat__"):
			uses = append(uses, ownUse{id: b.ID, tool: b.Name, args: b.Input})
		case b.Type == "tool_result" && b.Failed:
			failure := string(b.Content)
			_ = json.Unmarshal(b.Content, &failure) // else it is a list of blocks
			uses = append(uses, ownUse{id: b.Use, failure: cmp.Or(failure, "it failed"), over: true})
		case b.Type == "tool_result":
			uses = append(uses, ownUse{id: b.Use, result: b.Content, over: true})
		}
	}
	return uses
}

// claudePiece reads an event of the model's stream, which Claude Code passes on. Thinking has deltas of its own type.
func claudePiece(event json.RawMessage) *agentWords {
	var e struct {
		Type  string
		Delta struct{ Type, Text string }
	}
	switch err := json.Unmarshal(event, &e); {
	case err == nil && e.Type == "message_start":
		return &agentWords{begins: true}
	case err == nil && e.Delta.Type == "text_delta":
		return &agentWords{text: e.Delta.Text}
	}
	return nil
}

// codexItem reads a line about an item of Codex, which writes each message only when it is whole.
func codexItem(line []byte, over bool) (*agentWords, []ownUse) {
	var l struct{ Item map[string]json.RawMessage }
	_ = json.Unmarshal(line, &l) // the caller has read it
	take := func(key string) (text string) {
		_ = json.Unmarshal(l.Item[key], &text)
		delete(l.Item, key)
		return text
	}
	use := ownUse{id: take("id"), tool: take("type"), over: over}
	switch use.tool {
	case "agent_message":
		if !over {
			return nil, nil
		}
		return &agentWords{text: take("text"), whole: true}, nil
	case "reasoning", "error":
		return nil, nil
	case "mcp_tool_call":
		server := take("server")
		if use.tool = "mcp__" + server + "__" + take("tool"); server == "seat" {
			return nil, nil
		}
	}
	var failed struct{ Message string }
	_ = json.Unmarshal(l.Item["error"], &failed)
	if status := take("status"); status == "failed" || status == "declined" {
		use.failure = cmp.Or(failed.Message, status)
	}
	delete(l.Item, "error")
	result := map[string]json.RawMessage{}
	for _, key := range []string{"aggregated_output", "exit_code", "result"} {
		if value, has := l.Item[key]; has {
			result[key] = value
			delete(l.Item, key)
		}
	}
	if use.args, _ = json.Marshal(l.Item); len(result) > 0 { // both were JSON
		use.result, _ = json.Marshal(result)
	}
	return nil, []ownUse{use}
}
