package modeltest

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

func refuse(format string, args ...any) error { return fmt.Errorf(format, args...) }

var toolName = regexp.MustCompile(`^[a-zA-Z0-9_-]{1,64}$`)

// checkConversation has the rules that all protocols share: each call is answered at once, and nothing else is.
func (s *Server) checkConversation(r Request) error {
	if len(r.Messages) == 0 {
		return refuse("the conversation is empty")
	}
	var open []string
	for i, m := range r.Messages {
		at := slices.Index(open, m.CallID)
		switch {
		case s.NoImages && len(m.Images) > 0:
			return refuse("message %d: this model does not support image input", i)
		case m.Role == llm.Tool && at < 0:
			return refuse("message %d answers the call %q, which the message before has not made", i, m.CallID)
		case m.Role == llm.Tool:
			open = slices.Delete(open, at, at+1)
		case len(open) > 0:
			return refuse("the call %q has no result", open[0])
		}
		for _, call := range m.Calls {
			if open = append(open, call.ID); !toolName.MatchString(call.Function.Name) {
				return refuse("message %d: the name of a call must match %s", i, toolName)
			}
		}
	}
	if len(open) > 0 {
		return refuse("the call %q has no result", open[0])
	}
	if len(r.Tools) == 0 && (r.Body["tool_choice"] != nil || r.Body["parallel_tool_calls"] != nil) {
		return refuse("tool_choice and parallel_tool_calls are allowed only with tools")
	}
	return nil
}

// addTool checks the definition of a tool, which is at where in the request.
func (r *Request) addTool(where string, name, schema any) error {
	s := members(schema)
	switch {
	case !toolName.MatchString(text(name)) || slices.Contains(r.Tools, text(name)):
		return refuse("%s: a name must be unique and match %s", where, toolName)
	case s["type"] != "object":
		return refuse("%s: the schema must have the type object", where)
	case s["anyOf"] != nil || s["oneOf"] != nil || s["allOf"] != nil:
		return refuse("%s: the schema may not have anyOf, oneOf or allOf at the top level", where)
	}
	r.Tools = append(r.Tools, text(name))
	return nil
}

// takeBack checks reasoning that has come back with its signature.
func (s *Server) takeBack(r *Request, signature string) (thinking string, ok bool) {
	thinking, ok = s.thoughts[signature]
	r.Thinking = append(r.Thinking, thinking)
	return thinking, ok && strings.HasPrefix(signature, r.Model+"/")
}

// only refuses an object with other keys than these, which are separated by spaces.
func only(where string, o object, keys string) error {
	for key := range o {
		if !slices.Contains(strings.Fields(keys), key) {
			return refuse("%s.%s: unknown parameter", where, key)
		}
	}
	return nil
}

// none refuses a request with any of these keys, which belong to other protocols.
func none(body object, keys string) error {
	for _, key := range strings.Fields(keys) {
		if _, has := body[key]; has {
			return refuse("%s: unknown parameter", key)
		}
	}
	return nil
}

var dataURL = regexp.MustCompile(`^data:(image/(?:png|jpeg|gif|webp));base64,(.+)$`)

// addImage adds the image in a data URL to m.
func addImage(m *llm.ChatMessage, url any) error {
	match := dataURL.FindStringSubmatch(text(url))
	if match == nil {
		return refuse("an image must be PNG, JPEG, GIF or WebP, in base64")
	}
	m.Images = append(m.Images, llm.Image{MediaType: match[1], Data: match[2]})
	return nil
}

func call(id, name any, arguments string) (c llm.FunctionCall) {
	c.ID, c.Type, c.Function.Name, c.Function.Arguments = text(id), "function", text(name), arguments
	return c
}

func text(value any) string {
	s, _ := value.(string)
	return s
}

func members(value any) object {
	o, _ := value.(object)
	return o
}

func objects(value any) (all []object) {
	list, _ := value.([]any)
	for _, element := range list {
		all = append(all, members(element))
	}
	return all
}

func encode(value any) string {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err) // a script's arguments are no JSON
	}
	return string(encoded)
}

// pieces cuts a text as a stream does.
func pieces(s string) (all []string) {
	for piece := range slices.Chunk([]rune(s), 5) {
		all = append(all, string(piece))
	}
	return all
}
