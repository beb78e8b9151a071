package company

import "github.com/seat-tenure/tenure/company/strictyaml"

// The values of ModelSpec.Style.
const (
	StyleJSON = "json" // the model reads each turn as the line that a program gets
	StyleChat = "chat" // the model reads a person's message as her words
)

func readStyle(n strictyaml.Place) string {
	style, ok := n.Word(StyleJSON, StyleChat)
	if ok && style != StyleJSON && style != StyleChat {
		n.Refuse(strictyaml.Quote(style)+" is not a form in which a model reads its mail", "write chat or json; the tone of its answers belongs into prompt")
	}
	return style
}
