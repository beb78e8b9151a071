package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// A restTool is an operation of one of a role's servers.
type restTool struct {
	name   string // such as shop__refund
	path   string
	args   rest.Shape
	chosen bool // the role's tools do not leave it out
}

// An argumentCheck compares what one role says about arguments with the schemas of its REST operations. It warns only of
// what the document proves, so it is silent on the arguments of MCP tools.
type argumentCheck struct {
	role       Role
	tools      []restTool
	requester  rest.Shape
	conditions [][]expr.Use // of each rule's when, which is too slow to parse again for each tool
}

// warnOfArguments checks the rules, bindings and approval titles of all roles.
func warnOfArguments(root strictyaml.Place, c Company) {
	places := placesAt(root, "roles", "*")
	if len(places) != len(c.Roles) { // the document is refused
		return
	}

	shapes := map[string]rest.Shape{}
	requester := c.requesterShape()
	for i, role := range c.Roles {
		if role.hasRules() || len(role.ApprovalTitles) > 0 {
			check := argumentCheck{role: role, tools: role.restTools(shapes), requester: requester}
			for _, rule := range role.Rules {
				check.conditions = append(check.conditions, expr.Uses(rule.When, "boolean"))
			}

			check.warnOfRules(places[i])
			check.warnOfBindings(places[i])
			check.warnOfTitles(places[i])
		}
	}
}

// restTools keeps the schemas that it decodes in shapes, because many roles can have the same server.
func (r Role) restTools(shapes map[string]rest.Shape) (tools []restTool) {
	for _, s := range r.Servers {
		for _, o := range s.Operations {
			name := s.Name + "__" + o.Name
			if shapes[name] == nil {
				shapes[name] = o.Shape()
			}

			chosen := slices.Contains(s.Tools, name) || slices.Contains(s.Tools, o.Name) || s.offers(o.Name)
			tools = append(tools, restTool{name, o.Path, shapes[name], chosen})
		}
	}
	return tools
}

// argumentsOf returns the arguments of all tools that an entry such as shop__* covers. They can be anything if it may
// cover a tool without a schema in the document, or covers none, which has a warning of its own.
func (k argumentCheck) argumentsOf(entry string) (args rest.Shape) {
	for _, t := range k.tools {
		if approves(entry, t.name) {
			args = append(args, t.args...)
		}
	}

	coversMCP := slices.ContainsFunc(k.role.Servers, func(s ToolServer) bool {
		return len(s.Operations) == 0 && approves(entry, s.Name+"__")
	})
	if coversMCP || approves(entry, "send") || len(args) == 0 {
		return rest.Shape{nil}
	}

	return args
}

// toolsWhere lists the role's chosen tools that match, for a message. It returns "" if there are none.
func (k argumentCheck) toolsWhere(matches func(restTool) bool) string {
	var names []string
	for _, t := range k.tools {
		if t.chosen && matches(t) {
			names = append(names, t.name)
		}
	}
	return firstFew(names)
}

func (k argumentCheck) warnOfTitles(role strictyaml.Place) {
	for _, titles := range placesAt(role, "approval_titles") {
		for tool, n := range titles.Children() {
			text, _ := n.Text()
			for _, field := range titleArgument.FindAllString(text, maxApprovalTitle) {
				path := strings.Split(strings.Trim(field, "{}"), ".")
				_, missing, fix := lookUp(k.argumentsOf(tool), path)
				if missing != "" && !strings.HasPrefix(field, "{args.") { // readApprovalTitle warns of that
					n.Warn(tool+" has no argument "+missing+", so the title shows ? for it", fix)
				}
			}
		}
	}
}

// lookUp returns the shape at the end of a path. If there can be no such value, missing quotes the path up to the step
// that fails, and fix says what to write for that step.
func lookUp(shape rest.Shape, path []string) (_ rest.Shape, missing, fix string) {
	for i, step := range path {
		below := shape.Below(step)
		if len(below) == 0 {
			return nil, strictyaml.Quote(pathText(path[:i+1])), suggestChoice(step, shape.Names())
		}
		shape = below
	}
	return shape, "", ""
}

// pathText writes a path as in items[].price.
func pathText(path []string) string {
	return strings.ReplaceAll(strings.Join(path, "."), "."+expr.AnyItem, expr.AnyItem)
}
