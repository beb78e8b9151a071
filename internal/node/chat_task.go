package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// The built-in tools that take a colleague's handle, and those that also take or return the seat's own.
var (
	toolsWithHandles   = []string{"ask", "ask_all", "send", "seat_status"}
	toolsWithOwnHandle = []string{"add_task", "get_task", "update_task", "list_tasks"}
)

// chatTask returns the instructions of a model with style: chat. They leave it to each tool to describe itself, since a
// small model tries whatever it reads of. They change only with the company, so endpoints can cache them.
func chatTask(c company.Company, role company.Role) string {
	offersAny := func(tools []string) bool {
		return slices.ContainsFunc(tools, func(name string) bool { return c.Offers(role, name) })
	}
	sentences := []string{"Company: " + c.Name + "."}
	hasTasks := offersAny(toolsWithOwnHandle)
	if hasTasks {
		sentences = append(sentences, "Handle: "+role.Handle+".")
	}
	if place, _ := placeIn(c, role.Handle); len(place.Colleagues) > 0 && (hasTasks || offersAny(toolsWithHandles)) {
		sentences = append(sentences, "Colleagues: "+colleagues(place)+".")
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
