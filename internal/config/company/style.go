package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The values of ModelSpec.Style.
const (
	StyleJSON = "json" // the model reads each turn as the line that a program gets
	StyleChat = "chat" // the model reads a person's message as her words
)

func readStyle(n strictyaml.Place) string {
	style, ok := n.Word(StyleJSON, StyleChat)
	if ok && style != StyleJSON && style != StyleChat {
		n.Refuse(strictyaml.Quote(style)+" is not a form in which a model reads its mail", "write chat or json; the tone of its answers belongs in prompt")
	}
	return style
}

// chats reports whether the role is a model with the style chat.
func (r *Role) chats() bool { return r.Runner.Model.Style == StyleChat }

// hearsPeople reports whether the file shows that people write to the seat. Only a seat with customers escalates.
func (r *Role) hearsPeople() bool { return r.Web != nil || reachable(*r) || r.EscalateTo != "" }

// suggestChat warns of models that people write to, and whose role has not chosen a style.
func suggestChat(root strictyaml.Place, c Company) {
	root.EachText(func(n strictyaml.Place, handle string) {
		if _, key, _ := strings.Cut(n.Path(), "."); key != "handle" {
			return
		}
		if role, _ := c.Role(handle); len(role.Runner.Models()) > 0 && role.Runner.Model.Style == "" && role.hearsPeople() {
			n.Warn("people write to "+handle+", and its model reads their words inside JSON, which costs tokens and confuses small models",
				"write style: chat beside its prompt, or style: json if the prompt names keys such as events or data")
		}
	})
}
