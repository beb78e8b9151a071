package cases

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
)

// Fit returns the seat with the tools of its servers, and warnings. It refuses a file that names what the seat lacks, since
// such an expectation could pass unnoticed. That error is strictyaml.Problems. Any other says why the seat cannot run, as
// when one of its rules matches no tool.
func (f *File) Fit(ctx context.Context, seat rehearsal.Seat) (_ rehearsal.Seat, warnings []string, _ error) {
	if i := slices.IndexFunc(f.Cases, func(c Case) bool { return c.Record != nil }); i >= 0 {
		f.Cases[i].at.Refuse("is a program's turn, and the runner of "+seat.Role.Handle+" is a model", "rehearse the seat that the record names")
		return seat, nil, f.report.Err()
	}
	tools, undescribed, err := rehearsal.ServerTools(seat.Role, f.described(seat.Role))
	if err != nil {
		return seat, nil, err
	}
	// Only an MCP server can have tools that neither the company nor the file describes.
	hasMCP := slices.ContainsFunc(seat.Role.Servers, func(s company.ToolServer) bool { return len(s.Operations) == 0 })
	seat.Tools, seat.AllTools = tools, !hasMCP
	offered, doubts, err := seat.Offered(ctx)
	if err != nil {
		return seat, nil, err
	}
	for _, m := range f.mentions {
		m.check(seat, offered)
	}
	for _, p := range f.report.Warnings() {
		warnings = append(warnings, p.String())
	}
	for _, server := range undescribed {
		warnings = append(warnings, fmt.Sprintf("the model gets no tool of the server %s; describe them under tools: in the cases file", server))
	}
	return seat, append(warnings, doubts...), f.report.Err()
}

// described returns the file's tools as their servers would list them.
func (f *File) described(role company.Role) (tools []tool.Tool) {
	for _, t := range f.Tools {
		server, name, _ := strings.Cut(t.Name, "__")
		i := slices.IndexFunc(role.Servers, func(s company.ToolServer) bool { return s.Name == server })
		if i < 0 {
			t.at.Refuse(fmt.Sprintf("is a tool of the server %s, which %s does not have", server, role.Handle), "correct the name, or remove it")
			continue
		}
		tools = append(tools, tool.Tool{
			Name: t.Name, Does: t.Description, Args: members(t.Args), Hints: fmt.Appendf(nil, `{"readOnlyHint":%t}`, t.Reads),
			Outside: !t.Reads && !slices.Contains(role.Servers[i].Reads, name),
		})
	}
	return tools
}

func (m mention) check(seat rehearsal.Seat, offered []string) {
	switch {
	case m.Tool == "" && seat.Role.Documents == nil:
		m.at.Refuse(seat.Role.Handle+" has no documents", "remove this key, or give the role documents:")
	case m.Tool == "":
	case !slices.Contains(offered, m.Tool):
		m.at.Refuse(fmt.Sprintf("%s has no tool %s", seat.Role.Handle, strictyaml.Quote(m.Tool)), toolFix(m.Tool, offered))
	case m.isResult && !rehearsal.TakesResults(m.Tool):
		m.at.Refuse(m.Tool+" is simulated, and takes no result", "remove this entry")
	case m.isMade && !rehearsal.TakesResults(m.Tool):
		m.at.Refuse(m.Tool+" is simulated, so made does not apply to it", "remove made, or write verdict: allowed")
	}
	if i := slices.IndexFunc(seat.Tools, func(t tool.Tool) bool { return t.Name == m.Tool }); i >= 0 {
		m.checkArgs(seat.Tools[i])
	}
}

func toolFix(name string, offered []string) string {
	near := strictyaml.Nearest(name, offered, 1)
	if i := slices.IndexFunc(offered, func(full string) bool { return strings.HasSuffix(full, "__"+name) }); i >= 0 {
		near = offered[i:]
	}
	const describe = "describe a tool of an MCP server under tools:"
	if len(near) > 0 {
		return "write " + near[0] + ", or " + describe
	}
	return describe + ", or write one of " + strings.Join(offered, ", ")
}

// checkArgs refuses arguments that no call of the tool would have.
func (m mention) checkArgs(t tool.Tool) {
	encoded, _ := json.Marshal(t.Args) // it was read from JSON
	schema := members(encoded)
	properties, _ := schema["properties"].(map[string]any)
	more := schema["additionalProperties"]
	closed := len(properties) > 0 && (more == nil || more == false)
	args := members(m.Args)
	for _, name := range slices.Sorted(maps.Keys(args)) {
		property, _ := properties[name].(map[string]any)
		_, isNumber := args[name].(json.Number)
		_, isText := args[name].(string)
		switch kind := property["type"]; {
		case closed && properties[name] == nil:
			m.at.Refuse(m.Tool+" has no argument "+strictyaml.Quote(name), "write one of "+strings.Join(slices.Sorted(maps.Keys(properties)), ", "))
		case isNumber && kind == "string":
			m.at.Refuse(fmt.Sprintf("the argument %s of %s is a text", name, m.Tool), "write its value in quotes")
		case isText && (kind == "number" || kind == "integer"):
			m.at.Refuse(fmt.Sprintf("the argument %s of %s is a number", name, m.Tool), "write its value without quotes")
		}
	}
}
