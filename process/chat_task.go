package process

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/model/chatstyle"
	"github.com/seat-tenure/tenure/knowledge"
)

// toolAdvice is what a model with style: chat is told of a built-in tool, beyond the tool's own description.
var toolAdvice = [][2]string{
	{"ask", "If you need to know something from a colleague before you can answer, call ask."},
	{"send", "To tell another agent something, call send."},
	{"withdraw", "If an open job is no longer wanted, call withdraw."},
}

// toolsWithHandles are the built-in tools whose arguments or results name colleagues.
var toolsWithHandles = []string{"ask", "send", "seat_status", "add_task", "update_task", "list_tasks"}

// chatTask returns the instructions of a model with style: chat. They name only tools that the role has, since a small
// model tries whatever it reads of. They change only with the company, so endpoints can cache them.
func chatTask(c company.Company, role company.Role) string {
	place, _ := placeIn(c, role.Handle)
	sentences := []string{"You work for " + c.Name + "."}
	if role.Title != "" {
		sentences = append(sentences, "Your title is "+role.Title+".")
	}
	if slices.ContainsFunc(toolsWithHandles, func(name string) bool { return c.Offers(role, name) }) {
		sentences = append(sentences, "Your handle is "+role.Handle+".")
		if len(place.Colleagues) > 0 {
			sentences = append(sentences, "Your colleagues have these handles: "+colleagues(place)+".")
		}
	}
	for _, advice := range toolAdvice {
		if c.Offers(role, advice[0]) {
			sentences = append(sentences, advice[1])
		}
	}
	return strings.TrimSpace(role.Runner.Model.Prompt) + "\n\n" + strings.Join(append(sentences, chatstyle.Instructions), " ")
}

func colleagues(place knowledge.Job) string {
	var all []string
	for _, c := range place.Colleagues {
		what := "an agent"
		if c.Human {
			what = "a person"
		}
		if c.Title != "" {
			what = c.Title + ", " + what
		}
		all = append(all, fmt.Sprintf("%s (%s)", c.Handle, what))
	}
	if place.Others > 0 {
		all = append(all, fmt.Sprintf("and %d more", place.Others))
	}
	return strings.Join(all, ", ")
}
