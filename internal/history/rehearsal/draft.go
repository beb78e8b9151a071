package rehearsal

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Draft is a change that is tried. The zero value is the company in force.
type Draft struct {
	Company string `json:"company,omitempty"` // a whole document
	Prompt  string `json:"prompt,omitempty"`  // or the seat's prompt alone
}

// Apply returns the company and a model seat's role under the draft. The error may be company.Problems.
func (d Draft) Apply(inForce company.Company, handle string) (c company.Company, role company.Role, err error) {
	c = inForce
	if d.Company != "" {
		if c, err = company.Parse("draft", []byte(d.Company)); err != nil {
			return c, role, err
		}
	}
	role, err = ModelRole(c, handle)
	if d.Prompt != "" {
		role.Runner.Model.Prompt = d.Prompt
	}
	return c, role, err
}

// ServerTools describes the tools of a role's servers without starting any. Those of a REST API follow from the role. For an
// MCP server they are taken from known, by their names; unknown names the servers of which it has none.
func ServerTools(role company.Role, known []tool.Tool) (tools []tool.Tool, unknown []string, _ error) {
	for _, s := range role.Servers {
		own := toolsOf(s.Name, known)
		if len(own) == 0 && len(s.Operations) == 0 {
			unknown = append(unknown, s.Name)
		}
		described, err := toolserver.Describe(toolserver.Spec{Name: s.Name, Here: s.Here, Reads: s.Reads, Tools: s.Tools, Operations: s.Operations}, own)
		if err != nil {
			return nil, nil, err
		}
		tools = append(tools, described...)
	}
	return tools, unknown, nil
}

// toolsUnder returns the tools that the role of a draft would get from its servers, given those that the seat has now.
// callable are those of the servers that the draft leaves alone.
func toolsUnder(draft, inForce company.Role, listed []tool.Tool) (tools, callable []tool.Tool, doubts []string, _ error) {
	for _, s := range draft.Servers {
		own := toolsOf(s.Name, listed)
		if slices.ContainsFunc(inForce.Servers, func(old company.ToolServer) bool { return reflect.DeepEqual(old, s) }) {
			tools, callable = append(tools, own...), append(callable, own...)
			continue
		}
		described, _, err := ServerTools(company.Role{Servers: []company.ToolServer{s}}, own)
		if err != nil {
			return nil, nil, nil, err
		}
		tools = append(tools, described...)
		if len(s.Operations) == 0 {
			doubts = append(doubts, fmt.Sprintf("the draft changes the server %s, which is not started: the model gets only tools that the seat has now", s.Name))
		}
	}
	return tools, callable, doubts, nil
}

func toolsOf(server string, all []tool.Tool) []tool.Tool {
	return slices.DeleteFunc(slices.Clone(all), func(t tool.Tool) bool { return t.Server() != server })
}
