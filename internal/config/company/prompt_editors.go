package company

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxPromptEditors = 100

// readPromptEditors needs all roles to have been read.
func (c Company) readPromptEditors(seat *Role, fields keys) {
	n, ok := fields["prompt_editors"]
	if !ok {
		return
	}
	if len(seat.Runner.Models()) == 0 {
		// Other agents run programs and read files on the nodes, so their prompts are for admins.
		n.Refuse("is only for a seat with a model runner and its prompt", "remove prompt_editors, or write runner: {model: {prompt: what to do}}")
		return
	}
	for _, one := range oneOrMore(n, maxPromptEditors) {
		handle, ok := one.Text()
		if ok && !slices.Contains(seat.PromptEditors, handle) {
			c.checkPromptEditor(one, handle, seat.Handle)
			seat.PromptEditors = append(seat.PromptEditors, handle)
		}
	}
}

func (c Company) checkPromptEditor(n strictyaml.Place, handle, seat string) {
	switch person, _ := c.Role(handle); {
	case person.Kind != Human:
		n.Refuse("the company has no human role "+strictyaml.Quote(handle), c.suggest(handle, Human, "name a role with kind: human"))
	case person.Seats != nil && !slices.Contains(person.Seats, seat):
		n.Refuse("the seats of "+handle+" do not include "+seat, "add "+seat+" to that role's seats")
	case person.Access == "":
		n.Warn(handle+" has no access, and so needs a token to edit the prompt", "write access: decide in that role")
	case person.Access == identity.Read.String():
		n.Warn(handle+" can only read after signing in, and so cannot edit the prompt", "write access: decide or operate in that role")
	}
}
