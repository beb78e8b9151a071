package llm

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
)

const anthropicVersion = "2023-06-01"

// Defaults of max_tokens, which the protocol requires. Thinking counts towards it.
const (
	defaultMaxTokens = 16384
	lowMaxTokens     = 4096 // which every model allows
)

// An anthropicMessage is all that one side says before the other speaks.
type anthropicMessage struct {
	Role    string   `json:"role"`
	Content []object `json:"content"`
}

// encodeAnthropic writes a request of the Messages API.
func encodeAnthropic(r request) object {
	messages := anthropicMessages(r.messages)
	body := object{"messages": messages, "max_tokens": maxTokens(r)}
	var tools []object
	for _, f := range r.functions {
		tools = append(tools, object{"name": f.Name, "description": f.Description, "input_schema": f.Parameters})
	}
	// The cache is keyed by prefix: tools, system, messages. The first mark serves all turns of a seat.
	marked := tools[max(0, len(tools)-1):]
	if system := textBlocks(r.instructions()); system != nil {
		body["system"], marked = system, system
	}
	if tools != nil {
		body["tools"] = tools
	}
	if tools != nil || len(messages) > 1 { // else nothing may follow, and a write would only cost more
		marked = slices.Concat(marked, lastUserBlocks(messages))
	}
	mark, set := r.options["cache_control"]
	if !set {
		mark = object{"type": "ephemeral"}
	}
	if mark != nil && !isNull(mark) && !r.noExtras {
		for _, block := range marked {
			block["cache_control"] = mark
		}
	}
	return body
}

// lastUserBlocks returns where this request ends, which the next round reads from the cache, and where the last one
// did: the endpoint looks back only 20 blocks from a mark, and a round of many calls has more.
func lastUserBlocks(messages []anthropicMessage) (blocks []object) {
	for _, m := range slices.Backward(messages) {
		if m.Role == User && len(blocks) < 2 {
			blocks = append(blocks, m.Content[len(m.Content)-1])
		}
	}
	return blocks
}

// thinkingBudget returns the tokens that the options give the model to think, or 0 if the model decides.
func thinkingBudget(options map[string]any) int {
	var thinking struct {
		Budget int `json:"budget_tokens"`
	}
	option, _ := json.Marshal(options["thinking"]) // the endpoint says what is wrong with it
	_ = json.Unmarshal(option, &thinking)

	return thinking.Budget
}

// bindsThinking reports whether an answer has thinking that the endpoint would refuse behind other messages. With a budget
// for thinking, it is the other way round: the endpoint demands the thinking before a call.
func (c *Chat) bindsThinking(m ChatMessage) bool {
	isThinking := func(block json.RawMessage) bool {
		return strings.HasSuffix(stringOf(objectIn(block)["type"]), "thinking")
	}
	return c.API == Anthropic && slices.ContainsFunc(m.items, isThinking) && thinkingBudget(c.Options) == 0
}

// maxTokens returns the default of max_tokens, which must exceed a budget for thinking.
func maxTokens(r request) int {
	if r.shortAnswer {
		return thinkingBudget(r.options) + lowMaxTokens
	}
	return thinkingBudget(r.options) + defaultMaxTokens
}

func anthropicMessages(said []ChatMessage) (messages []anthropicMessage) {
	for _, m := range said {
		next := anthropicMessage{Role: User}
		switch m.Role {
		case System:
		case Assistant:
			next = anthropicMessage{Assistant, answerBlocks(m)}
		case Tool:
			result := object{"type": "tool_result", "tool_use_id": m.CallID}
			if len(m.Images) > 0 {
				result["content"] = contentBlocks(m)
			} else if !blank(m.Content) {
				result["content"] = m.Content
			}
			next.Content = []object{result}
		default:
			next.Content = contentBlocks(m)
		}
		if n := len(messages); n > 0 && messages[n-1].Role == next.Role {
			messages[n-1].Content = append(messages[n-1].Content, next.Content...)
		} else if len(next.Content) > 0 {
			messages = append(messages, next)
		}
	}
	return messages
}

// textBlocks returns a block with the text, or none: the endpoint refuses a blank one.
func textBlocks(text string) []object {
	if blank(text) {
		return nil
	}
	return []object{{"type": "text", "text": text}}
}

func contentBlocks(m ChatMessage) []object {
	blocks := textBlocks(m.Content)
	for _, image := range m.Images {
		blocks = append(blocks, object{"type": "image", "source": object{"type": "base64", "media_type": image.MediaType, "data": image.Data}})
	}
	return withParts(blocks, m.Files, File.anthropicBlock)
}

// answerBlocks returns an earlier answer. Its thinking stays as it was written, and in its place.
func answerBlocks(m ChatMessage) (blocks []object) {
	if blank(m.Content) && len(m.Calls) == 0 {
		return nil
	}
	written, _ := readBlocks(m.items) // they were read before
	unedited, calls := m.unedited(written), m.Calls
	for _, raw := range m.items {
		switch block := objectIn(raw); {
		case block["type"] != "text" && block["type"] != "tool_use":
			blocks = append(blocks, block)
		case unedited && block["type"] == "text":
			blocks = append(blocks, textBlocks(stringOf(block["text"]))...)
		case unedited && len(calls) > 0:
			blocks, calls = append(blocks, toolUse(calls[0])), calls[1:]
		}
	}
	if !unedited {
		blocks = append(blocks, textBlocks(m.Content)...)
	}
	for _, call := range calls {
		blocks = append(blocks, toolUse(call))
	}
	return blocks
}

func toolUse(call FunctionCall) object {
	input := json.RawMessage(strings.TrimSpace(call.Function.Arguments))
	if !json.Valid(input) || input[0] != '{' {
		input = json.RawMessage("{}")
	}
	return object{"type": "tool_use", "id": call.ID, "name": call.Function.Name, "input": input}
}

// readBlocks returns the answer in a message's content.
func readBlocks(blocks []json.RawMessage) (m ChatMessage, err error) {
	var text strings.Builder
	for _, raw := range blocks {
		var block struct {
			Type, Text, ID, Name string
			Input                json.RawMessage
			Streamed             string `json:"partial_json"` // by anthropicStream; it need not be JSON
		}
		if err := json.Unmarshal(raw, &block); err != nil {
			return m, err
		}
		switch block.Type {
		case "text":
			text.WriteString(block.Text)
		case "tool_use":
			m.Calls = append(m.Calls, newCall(block.ID, block.Name, cmp.Or(block.Streamed, string(block.Input))))
		}
	}
	m.Content, m.items = text.String(), blocks
	return m, nil
}

func decodeAnthropic(body []byte) (reply, error) {
	var message struct {
		Content []json.RawMessage
		Ended   string                                 `json:"stop_reason"`
		Details struct{ Category, Explanation string } `json:"stop_details"`
		Error   *failure
	}
	if err := json.Unmarshal(body, &message); err != nil || message.Error.ifStated() != nil || message.Content == nil && message.Ended == "" {
		return reply{failed: message.Error.ifStated()}, err
	}
	m, err := readBlocks(message.Content)
	r := reply{message: &m, ended: message.Ended}
	if r.ended == "refusal" {
		r.refusal, r.final = message.Details.Explanation, message.Details.Category == finalCategory
	}
	return r, err
}

// An anthropicStream assembles a message from its events.
type anthropicStream struct {
	progress
	text           textSink
	message, usage object
	blocks         []object
	byIndex        map[int]object
	stopped        bool
}

func newAnthropicStream(text textSink, _ int) assembler {
	return &anthropicStream{text: text, message: object{}, usage: object{}, byIndex: map[int]object{}}
}

var errNoBlock = errors.New("an event is about a block that has not begun")

func (s *anthropicStream) add(data []byte) (bool, error) {
	var event struct {
		Type         string
		Index        int
		Message      struct{ Usage json.RawMessage }
		Block        json.RawMessage `json:"content_block"`
		Delta, Usage json.RawMessage
	}
	piece := newPieceReader()
	defer piece.release()
	delta := piece.delta
	if index, ok := piece.blockDelta(data); ok {
		event.Type, event.Index = "content_block_delta", index
		piece.teach(&s.frame, data)
	} else if err := json.Unmarshal(data, &event); err != nil {
		return false, err
	} else {
		delta = objectIn(event.Delta)
	}
	s.note(hasWriting(delta), event.Type, event.Index)
	switch event.Type {
	case "message_start":
		if len(s.blocks) > 0 {
			return false, errors.New("it began again")
		}
		addDelta(s.usage, objectIn(event.Message.Usage))
	case "content_block_start":
		block := objectIn(event.Block)
		if block == nil {
			return false, errNoBlock
		}
		s.blocks, s.byIndex[event.Index] = append(s.blocks, block), block
		if block["type"] == "text" {
			s.text(stringOf(block["text"]))
		}
	case "content_block_delta":
		block := s.byIndex[event.Index]
		if block == nil {
			return false, errNoBlock
		}
		if block["type"] == "text" {
			s.text(stringOf(delta["text"]))
		}
		for _, key := range []string{"text", "thinking", "signature", "partial_json"} {
			if piece, is := delta[key].(string); is {
				extend(block, key, piece)
			}
		}
	case "message_delta":
		addDelta(s.message, delta)
		addDelta(s.usage, objectIn(event.Usage)) // totals, which replace those of the start
	case "message_stop":
		s.stopped = true
	}
	return s.stopped, nil
}

func (s *anthropicStream) soFar() object { return object{"content": s.blocks} }

func (s *anthropicStream) whole() object {
	if !s.stopped || stringOf(s.message["stop_reason"]) == "" {
		return nil
	}
	s.message["content"], s.message["usage"] = s.blocks, s.usage
	return s.message
}
