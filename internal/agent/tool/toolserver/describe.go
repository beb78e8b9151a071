package toolserver

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Describe returns the tools that a server would offer, and starts nothing. They must not be called. Those of a REST API
// follow from its operations. Those of an MCP server are chosen among listed.
func Describe(spec Spec, listed []tool.Tool) ([]tool.Tool, error) {
	if spec.isREST() {
		s := &server{Spec: spec, log: slog.New(slog.DiscardHandler)}
		err := s.offerOperations()
		return s.catalog.tools, err
	}
	choice := newChoice(spec.Tools)
	return slices.DeleteFunc(slices.Clone(listed), func(t tool.Tool) bool {
		return !choice.includes(strings.TrimPrefix(t.Name, spec.Name+"__"), t.Name)
	}), nil
}
