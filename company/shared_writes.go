package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company/strictyaml"
	"github.com/seat-tenure/tenure/events"
)

// warnOfSharedWrites warns of seats that strangers reach, and whose agent can write what other conversations read. A
// stranger can talk it into storing instructions there, or another customer's details.
func warnOfSharedWrites(root strictyaml.Place, c Company) {
	hooked := map[string]bool{}
	for _, h := range c.Hooks {
		hooked[h.To] = true
	}
	root.EachText(func(n strictyaml.Place, handle string) {
		if _, key, _ := strings.Cut(n.Path(), "."); key != "handle" {
			return
		}
		role, _ := c.Role(handle)
		exposed := hooked[handle] || reachable(role) || role.Web != nil
		if !exposed || !role.Runner.Traits().Tools {
			return
		}
		if tools := c.estateWriters(role); len(tools) > 0 {
			names := strings.Join(tools, " and ")
			n.Warn("strangers can reach "+handle+", and have it write shared pages or files, which every seat reads",
				"list the tools that it needs in seat_tools, without "+names+", such as seat_tools: [ask, remember, recall]")
		}
		divided := role.MemoryScope == events.ScopeSender || role.MemoryScope == events.ScopeConversation
		if !divided && c.Offers(role, "skill") {
			n.Warn("strangers can reach "+handle+", and have it write skills, which it follows in every conversation",
				"write memory: {scope: conversation} or {scope: sender}, or list its tools in seat_tools, without skill")
		}
	})
}

// estateWriters returns the tools with which the role's agent can write pages and files.
func (c Company) estateWriters(r Role) []string {
	if c.Estate == nil {
		return nil
	}
	return slices.DeleteFunc([]string{"write_page", "put_file"}, func(tool string) bool { return !c.Offers(r, tool) })
}
