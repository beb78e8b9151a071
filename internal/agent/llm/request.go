package llm

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A request is what a protocol encodes. Its messages have nothing that another model wrote for itself.
type request struct {
	messages  []ChatMessage
	functions []Function
	options   map[string]any
	stream    bool
	mark      any // see Chat.cacheMark
	workarounds
}

// reserved are the fields that options cannot set: each protocol's names for the model, the conversation and the tools.
var reserved = []string{"model", "messages", "input", "system", "instructions", "tools", "stream"}

// aboutTools are the options that endpoints refuse in a request without tools.
var aboutTools = []string{"tool_choice", "parallel_tool_calls"}

// encode returns the body of a request.
func (c *Chat) encode(said []ChatMessage, functions []Function, w workarounds) ([]byte, error) {
	r := request{messages: c.portable(said, w), functions: w.offer(functions, c.API), options: c.Options, stream: c.streams(w), workarounds: w}
	if !w.noMarks {
		r.mark = c.cacheMark()
	}

	body := protocols[c.API].encode(r)
	if body["model"] = c.Model; r.stream {
		body["stream"] = true
	}
	for name, value := range c.Options {
		switch {
		case slices.Contains(reserved, name), name == normalEndsOption, len(r.functions) == 0 && slices.Contains(aboutTools, name):
		case name == markField, name == "thinking" && w.noThinking, name == "stream_options" && !r.stream:
		case value == nil || isNull(value):
			delete(body, name)
		default:
			body[name] = value
		}
	}
	return json.Marshal(body)
}

// isNull reports whether an option is JSON's null in encoded form.
func isNull(value any) bool {
	raw, is := value.(json.RawMessage)
	return is && string(raw) == "null"
}

func (c *Chat) streams(w workarounds) bool { return (c.API != "" || c.Stream) && !w.noStream }

// identity tells the models apart that may take turns in a conversation.
func (c *Chat) identity() string {
	address, _, _ := strings.Cut(c.Address(), "?")
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q%q%q", c.API, address, c.Model)))
}

// origin marks c's answers. It is "" without an API, so that builds that know no such mark can resume the conversation.
func (c *Chat) origin() string {
	if c.API == "" {
		return ""
	}
	return c.identity()
}

// What every protocol accepts.
var (
	portableID  = lazy.Regexp(`^[\w-]{1,40}$`)
	notInAName  = lazy.Regexp(`[^\w-]`)
	imageFormat = []string{"image/png", "image/jpeg", "image/gif", "image/webp"}
)

// portable returns a copy of a conversation for c's model. Reasoning is signed or encrypted for the model that wrote it,
// so other models' answers keep only their text and calls. So do answers whose thinking was bound to another position.
func (c *Chat) portable(said []ChatMessage, w workarounds) []ChatMessage {
	said = slices.Clone(said)
	origin, seen := c.origin(), map[string]bool{}
	unanswered := map[string][]string{} // the ids that calls have now, by the ones that they had
	for i := range said {
		m := &said[i]
		foreign := m.origin != origin
		moved := m.position != 0 && m.position != i && !w.keepMoved
		if foreign || moved || w.plain || i < w.reasoningFrom {
			m.written, m.items = nil, nil
		}
		m.keepImages(i >= w.imagesFrom, w.refusedImages)
		m.keepFiles(c.API, i >= w.imagesFrom, !w.noPDFs, w.refusedImages)
		if ids := unanswered[m.CallID]; m.Role == Tool && len(ids) > 0 {
			unanswered[m.CallID], m.CallID = ids[1:], ids[0]
		}
		m.Calls = slices.Clone(m.Calls)
		for j := range m.Calls {
			call := &m.Calls[j]
			id := call.ID
			if foreign {
				if w.plain || seen[id] || !portableID.MatchString(id) {
					call.ID = fmt.Sprintf("c%05d%03d", i, j) // Mistral takes nine letters or digits, and nothing else
				}
				call.Function.Name = fmt.Sprintf("%.64s", notInAName.ReplaceAllString(call.Function.Name, "_")) // a model may invent any
			}
			call.Type, seen[call.ID] = "function", true
			unanswered[id] = append(unanswered[id], call.ID)
		}
	}
	return said
}

// keepImages leaves m the images that a model takes, and tells it of the others.
func (m *ChatMessage) keepImages(takesImages bool, refused []string) {
	all := len(m.Images)
	m.Images = slices.DeleteFunc(slices.Clone(m.Images), func(i Image) bool {
		return !takesImages || m.Role != Tool && m.Role != User || !slices.Contains(imageFormat, i.MediaType) || slices.Contains(refused, i.Data)
	})
	if n := all - len(m.Images); n > 0 {
		m.Content += fmt.Sprintf("\n[%d of %d images left out: you cannot see them]", n, all)
	}
}

// instructions returns the system messages as one text.
func (r request) instructions() string {
	var texts []string
	for _, m := range r.messages {
		if m.Role == System && !blank(m.Content) {
			texts = append(texts, m.Content)
		}
	}
	return strings.Join(texts, "\n\n")
}

func blank(s string) bool { return strings.TrimSpace(s) == "" }

// unedited reports whether m still has the text and as many calls as the endpoint wrote.
func (m ChatMessage) unedited(written ChatMessage) bool {
	return m.Content == written.Content && len(m.Calls) == len(written.Calls)
}
