package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The built-in tools of the estate, and those that change the memory in the turn's scope.
var (
	estateReaders = []string{"get_task", "list_tasks", "read_page", "get_file", "list_paths", "search"}
	estateWriters = []string{"add_task", "update_task", "claim_task", "write_page", "put_file"}
	memoryWriters = []string{"remember", "forget", "person", "skill"}
)

func ofEstate(tool string) bool {
	return slices.Contains(estateReaders, tool) || slices.Contains(estateWriters, tool)
}

// writesShared reports whether a built-in tool can change what other seats, or other senders' turns, read. In a divided
// memory no tool reaches a row outside the turn's scope: not even a skill that an operator taught to all.
func (r *Role) writesShared(tool string) bool {
	return slices.Contains(estateWriters, tool) || r.MemoryScope == events.ScopeSeat && slices.Contains(memoryWriters, tool)
}

// exposes reports whether strangers can reach the seat, through a channel or a hook.
func (c Company) exposes(r Role) bool {
	if r.Web != nil || reachable(r) {
		return true
	}
	for _, h := range c.Hooks {
		if h.To == r.Handle {
			return true
		}
	}
	return false
}

// warnOfSharedWrites warns of seats that strangers reach, and whose agent can write what other conversations read. A
// stranger can talk it into storing instructions there, or another customer's details.
func warnOfSharedWrites(root strictyaml.Place, c Company) {
	relay := c.relayForStrangers()

	root.EachText(func(n strictyaml.Place, handle string) {
		if _, key, _ := strings.Cut(n.Path(), "."); key != "handle" {
			return
		}
		role, _ := c.Role(handle)
		if role.Kind != Agent || !role.Runner.Traits().Tools || !c.exposes(role) && relay == "" {
			return
		}

		reach := "strangers can reach " + handle
		if !c.exposes(role) {
			reach += " through " + relay
		}

		if tools := c.pageWriters(role); len(tools) > 0 {
			names := strings.Join(tools, " and ")
			n.Warn(reach+", and have it write shared pages or files, which every seat reads",
				"list the tools that it needs in seat_tools, without "+names+", such as seat_tools: [ask, remember, recall]")
		}
		if role.writesShared("skill") && c.Offers(role, "skill") {
			n.Warn(reach+", and have it write skills, which it follows in every conversation",
				"remove memory: {scope: seat}, or list its tools in seat_tools, without skill")
		}
	})
}

// relayForStrangers returns a seat that strangers reach and that can give work to any other agent, or "". It leaves out seats that need
// a person's approval for that.
func (c Company) relayForStrangers() string {
	for _, r := range c.Roles {
		if !r.Runner.Traits().Tools || !c.exposes(r) || r.NeedsApproval("send") {
			continue
		}
		if slices.ContainsFunc([]string{"ask", "ask_all", "send", "add_task", "update_task"}, func(tool string) bool { return c.Offers(r, tool) }) {
			return r.Handle
		}
	}
	return ""
}

// pageWriters returns the tools with which the role's agent can write pages and files.
func (c Company) pageWriters(r Role) []string {
	return slices.DeleteFunc([]string{"write_page", "put_file"}, func(tool string) bool { return !c.Offers(r, tool) })
}
