package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// seatTools lists the built-in tools, without the calls that belong to a runner's own protocol.
func seatTools() (names []string) {
	for l := level.Base; l <= level.Max; l++ {
		names = append(names, level.Names(level.Tool, l)...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return name == "charge" || name == "submit" || name == "verdict" })
}

// Offers reports whether the role's agent is offered a built-in tool: whether the role has chosen it and, if a language
// model pays to read of it, whether it can work. With StyleChat, the answer holds for every turn. Other agents are
// offered withdraw only once their conversation has had a job.
func (c Company) Offers(r Role, tool string) bool {
	switch {
	case tool == "run_sandbox": // its own key chooses it
		return r.Sandbox != nil
	case tool == "escalate":
		return r.EscalateTo != ""
	case tool == "withdraw" && !r.chats():
		return true
	case r.Documents != nil && ofEstate(tool):
		return r.offersBesideDocuments(tool)
	case r.SeatTools != nil && !slices.Contains(r.SeatTools, tool):
		return false
	case r.SeatTools == nil && r.needsChoice(tool) && (r.hearsPeople() || c.exposes(r)):
		return false
	case tool == "withdraw":
		return c.mayHaveJobs(r)
	case ofEstate(tool):
		return c.Estate != nil
	}
	return c.lacksFor(r, tool) == ""
}

// needsChoice reports whether a role that chats with people gets the tool only if seat_tools lists it. That is so for wait, since
// people would get no reply meanwhile.
func (r Role) needsChoice(tool string) bool {
	return r.chats() && (r.writesShared(tool) || tool == "wait")
}

// mayHaveJobs reports whether the role's agent can ask for a job that it could withdraw.
func (c Company) mayHaveJobs(r Role) bool {
	return r.Sandbox != nil || len(r.Approve) > 0 || c.Offers(r, "wait") ||
		slices.ContainsFunc(r.Rules, func(rule CallRule) bool { return rule.Then == RequireApproval }) ||
		c.Offers(r, "ask") && slices.ContainsFunc(c.Roles, func(o Role) bool { return o.Kind == Human })
}

// lacksFor returns whom a model or an agent would need in the company to use a tool, or "".
func (c Company) lacksFor(r Role, tool string) string {
	switch {
	case !slices.Contains([]string{"ask", "ask_all", "send", "seat_status"}, tool) || !r.Runner.Traits().Model:
		return ""
	case tool == "ask" && len(c.Roles) < 2:
		return "another role"
	case tool == "ask":
		return ""
	}
	for i := range c.Roles {
		if o := &c.Roles[i]; o.Kind == Agent && o.Handle != r.Handle {
			return ""
		}
	}
	return "another agent"
}

// readSeatTools returns the built-in tools that a role chooses, never nil.
func readSeatTools(n strictyaml.Place, role Role) []string {
	chosen, known := []string{}, seatTools()
	if !role.Runner.Traits().Tools {
		n.Refuse(role.Runner.toolless()+" calls no tools", "remove seat_tools")
		return chosen
	}
	if n.Empty() || isWord(n, "all") || isWord(n, "none") {
		n.Refuse("is not a list", "write a list such as [ask, remember, recall], [] for none, or remove seat_tools for all")
		return chosen
	}
	list, _ := n.Values(MaxArgs)
	for _, one := range list {
		name, ok := one.Word(known...)
		switch near := strictyaml.Nearest(name, known, 1); {
		case !ok:
		case slices.Contains(known, name):
			chosen = append(chosen, name)
		case strings.Contains(name, "__"):
			one.Refuse(strictyaml.Quote(name)+" is not a built-in tool", "choose the tools of servers with the role's key tools")
		case len(near) == 1 && name != "memory":
			one.Refuse(strictyaml.Quote(name)+" is not a built-in tool", "write "+near[0])
		default:
			one.Refuse(strictyaml.Quote(name)+" is not a built-in tool", "write some of "+strings.Join(known, ", "))
		}
	}
	return chosen
}

// warnSeatTools reports the chosen tools that are not offered. n is where the role was read.
func (c Company) warnSeatTools(r Role, n strictyaml.Place) {
	for _, tool := range r.SeatTools {
		if lacks := c.lacksFor(r, tool); lacks != "" {
			n.Warn(r.Handle+" is not offered "+tool+", which needs "+lacks+" in the company", "remove it from seat_tools")
		}
	}
}
