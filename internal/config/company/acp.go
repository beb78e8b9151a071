package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Permit returns the kinds of its own tools that an agent of the Agent Client Protocol may use when it asks.
func (r RunnerSpec) Permit() []string { return r.permit }

func readPermit(runner strictyaml.Map, kind string) (kinds []string) {
	n, has := runner.Get("permit")
	if !has {
		return nil
	}
	if kind != runners.ACP {
		n.Refuse("is only for acp runners", "remove it; other agents take their permissions as arguments")
		return nil
	}
	listed, ok := n.Scalars(MaxArgs)
	if !ok {
		return nil
	}
	for _, name := range listed {
		if name = strings.ToLower(name); slices.Contains(runners.ToolKinds, name) {
			kinds = append(kinds, name)
			continue
		}
		n.Refuse(strictyaml.Quote(name)+" is not a kind of tool", "write a list of some of "+strings.Join(runners.ToolKinds, ", ")+"; the seat's tools need no entry")
	}
	return kinds
}
