package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxApprovalTitle bounds the text of an ApprovalTitle, in bytes.
const maxApprovalTitle = 200

// titleArgument matches {amount}, and {order.id} for a member of an argument.
var titleArgument = lazy.Regexp(`\{[\w-]+(\.[\w-]+)*\}`)

// An ApprovalTitle words the requests to approve calls of a tool.
type ApprovalTitle struct {
	Tool string // as an entry of Role.Approve
	Text string // one line, with placeholders
}

// Fill returns the text with each placeholder replaced. value gets the placeholder's names, outermost first.
func (t ApprovalTitle) Fill(value func(path []string) string) string {
	return titleArgument.ReplaceAllStringFunc(t.Text, func(p string) string { return value(strings.Split(p[1:len(p)-1], ".")) })
}

// ApprovalTitleOf returns the title that names the tool, or else the one with the longest pattern that matches it.
func (r Role) ApprovalTitleOf(tool string) (best ApprovalTitle, found bool) {
	for _, t := range r.ApprovalTitles {
		if t.Tool == tool {
			return t, true
		}
		if approves(t.Tool, tool) && len(t.Tool) > len(best.Tool) {
			best, found = t, true
		}
	}
	return best, found
}

// readApprovalTitles needs the role's runner and servers.
func (r *Role) readApprovalTitles(fields strictyaml.Map) {
	if !r.Runner.Traits().Tools {
		refuseProgram(fields, r.Runner.toolless()+" calls no tools", "approval_titles")
		return
	}
	n, has := fields.Get("approval_titles")
	if !has {
		return
	}
	tools, places, _ := n.Entries(MaxArgs)
	for i, tool := range tools {
		if impossibleTool(tool) || r.LacksServerTool(tool) {
			places[i].Warn(strictyaml.Quote(tool)+" can match no tool, so its title is never shown", "write send, SERVER__TOOL or SERVER__* with one of the role's tools")
		}
		r.ApprovalTitles = append(r.ApprovalTitles, ApprovalTitle{tool, readApprovalTitle(places[i])})
	}
}

func readApprovalTitle(n strictyaml.Place) string {
	text, ok := n.Text()
	text = strings.Join(strings.Fields(text), " ")
	switch {
	case !ok:
	case text == "":
		n.Refuse("is empty", `write a title such as "Refund {amount} for order {order}"`)
	case strings.ContainsAny(titleArgument.ReplaceAllString(text, ""), "{}"):
		n.Refuse(strictyaml.Quote(text)+" has a brace that is no placeholder", "write only an argument's name between braces, as in {amount} or {order.id}")
	default:
		line(n, text, maxApprovalTitle)
		if strings.Contains(text, "{args.") {
			n.Warn(strictyaml.Quote(text)+" shows ? unless the tool has an argument named args", "write {amount} for the argument amount; only rules write args.amount")
		}
	}
	return text
}
