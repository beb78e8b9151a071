package tool

import (
	"encoding/json"
	"fmt"
	"strings"
)

// ResultError is a failure that an MCP server reported as the result of a call.
type ResultError struct {
	Text   string
	Result json.RawMessage // the whole result, for agents that speak MCP
}

func (e *ResultError) Error() string { return e.Text }

// Instructions returns what the MCP servers behind tools say about using them, or "" if they say nothing.
func Instructions(tools []Tool) string {
	var all []string
	seen := map[string]bool{}
	for _, t := range tools {
		if server := t.Server(); t.Instructions != "" && !seen[server] {
			seen[server] = true
			all = append(all, fmt.Sprintf("The server whose tools begin with %s__ says about them:\n%s", server, t.Instructions))
		}
	}
	return strings.Join(all, "\n\n")
}
