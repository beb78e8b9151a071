package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// This file finds entries that can never match in lists of tools and senders. They look like rules, and do nothing.

var (
	approvePath = lazy.Regexp(`^roles\[\d+\]\.approve(\[\d+\])?$`)
	// approvable matches a name under which agents can be offered a tool, or its beginning and a *.
	approvable = lazy.Regexp(`^[\w-]{0,64}\*?$`)
	// plainPattern matches entries of tools that have only characters which stay when a tool is offered.
	plainPattern = lazy.Regexp(`^[\w*-]+$`)
	// hashed matches the end of a name that was shortened, or made distinct from another.
	hashed = lazy.Regexp(`_[0-9a-f]{8}$`)
	// toolName matches the names that MCP recommends for tools, with the * of a pattern.
	toolName = lazy.Regexp(`^[\w*][\w*./:-]*$`)
)

// impossibleTool reports whether an entry of approve is meant for a server's tool, and is no name that a tool can have.
func impossibleTool(entry string) bool {
	return strings.Contains(entry, "__") && !approvable.MatchString(entry)
}

// refuseImpossibleApprovals refuses such entries, because no node would run the seat.
func refuseImpossibleApprovals(root strictyaml.Place) {
	root.EachScalar(func(n strictyaml.Place, entry string) {
		if !approvePath.MatchString(n.Path()) || !impossibleTool(entry) {
			return
		}
		fix := "write send, SERVER__TOOL or SERVER__*, in at most 64 letters, digits, '_' and '-'; a tool named a.b is offered as SERVER__a_b"
		switch {
		case strings.HasPrefix(entry, "!"):
			fix = "approve has no exceptions, so list the tools that need approval"
		case strings.ContainsAny(entry, " <>=("):
			fix = "write one tool's name in each entry, and nothing else; a condition goes into rules, as in {tool: shop__refund, when: \"args.amount > 50\", then: require_approval}"
		case strings.Contains(strings.TrimSuffix(entry, "*"), "*"):
			fix = "write * only at the end, as in SERVER__delete_*"
		}
		n.Refuse(strictyaml.Quote(entry)+" can match no tool, so no node would run the seat", fix)
	})
}

// warnOfApproval warns of an entry of approve that matches none of the tools that the document gives the role.
func warnOfApproval(n strictyaml.Place, entry string, role Role) {
	const problem = " can match no tool, so nodes will refuse the seat"
	switch {
	case impossibleTool(entry): // refuseImpossibleApprovals reports it
	case !role.mayHaveTool(entry):
		n.Warn(strictyaml.Quote(entry)+problem, "write send, SERVER__TOOL or SERVER__* with one of the role's servers")
	case role.LacksServerTool(entry):
		n.Warn(strictyaml.Quote(entry)+problem, "correct the name, add the tool to the role's tools, or remove it here")
	}
}

// LacksServerTool reports whether the document alone shows that the role's agent is not offered a server's tool of that name.
func (r Role) LacksServerTool(tool string) bool {
	return !r.mayHaveTool(tool) || slices.ContainsFunc(r.Servers, func(s ToolServer) bool { return s.leavesOut(tool) })
}

// leavesOut reports whether it is certain that the role's choice of tools excludes the one offered under that name.
func (s ToolServer) leavesOut(offered string) bool {
	name, ours := strings.CutPrefix(offered, s.Name+"__")
	if !ours || name == "" || strings.HasSuffix(name, "*") || hashed.MatchString(name) {
		return false
	}
	if _, found := s.Operation(offered); len(s.Operations) > 0 && !found {
		return true
	}
	renamed := slices.ContainsFunc(s.Tools, func(pattern string) bool { return !plainPattern.MatchString(pattern) })
	return !renamed && !s.offers(name) && !slices.Contains(s.Tools, offered)
}

// warnOfChosenTool warns of an entry of a role's tools. It is not refused, because a server can call a tool anything.
func warnOfChosenTool(n strictyaml.Place, entry, server string) {
	name, prefixed := strings.CutPrefix(entry, server+"__")
	switch {
	case !toolName.MatchString(entry):
		n.Warn(strictyaml.Quote(entry)+" is taken for a tool's name, so it neither chooses nor excludes a tool",
			"list the tools that the agent is offered, one in each entry; only * has a special meaning")
	case prefixed && strings.Contains(name, "*"):
		n.Warn(strictyaml.Quote(entry)+" matches no tool, because a pattern is compared with the server's own names", "write "+strictyaml.Quote(name))
	}
}

// warnOfReadingTool warns of an entry of a server's reads.
func warnOfReadingTool(n strictyaml.Place, entry, server string) {
	name, prefixed := strings.CutPrefix(entry, server+"__")
	switch {
	case !toolName.MatchString(entry) || strings.Contains(entry, "*"):
		n.Warn(strictyaml.Quote(entry)+" matches no tool, because reads has no patterns", "write one tool's full name in each entry")
	case prefixed:
		n.Warn(strictyaml.Quote(entry)+" matches no tool, because reads has the server's own names", "write "+strictyaml.Quote(name))
	}
}

// warnOfSender warns of an address in an e-mail account's allow that is legal, but was meant as a rule.
func warnOfSender(n strictyaml.Place, address string) {
	switch {
	case strings.IndexAny(address, "!-~") == 0:
		n.Warn(strictyaml.Quote(address)+" blocks nobody, because allow has no exceptions",
			"remove it, and block that sender with a filter on the mail server")
	case looksLikePattern(address):
		n.Warn(strictyaml.Quote(address)+" is taken for one address, because allow has no patterns", `write ada@shop.example, "@shop.example" or "*"`)
	}
}

func looksLikePattern(address string) bool {
	return strings.ContainsAny(address, "?%^$|{}") || strings.HasPrefix(address, ".") || strings.Contains(address, "+@")
}

// warnOfSlackID warns of an entry of a Slack app's allow that is the id of something else, such as a workspace.
func warnOfSlackID(n strictyaml.Place, id string) {
	if strings.IndexAny(id, "CDGUW") != 0 {
		n.Warn(strictyaml.Quote(id)+" matches nobody, because it is not the id of a channel or a user",
			`write an id that begins with C, D or G for a channel, or with U or W for a user, or "*" for all`)
	}
}
