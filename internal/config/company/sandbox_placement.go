package company

import (
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxRetries = 10

// readSandboxPlacement reads where a sandbox may run. Its provider must have been read.
func readSandboxPlacement(fields strictyaml.Map, s *events.SandboxSpec) {
	n, has := fields.Get("placement")
	switch {
	case !has:
	case !s.Local():
		n.Refuse("a provider decides itself where its sandboxes run", "remove placement or provider")
	case isWord(n, "any"):
		s.Placement = &events.SandboxPlacement{}
	case isScalar(n):
		n.Refuse("is neither any nor a map", "write any, {node: node-0} or {labels: {zone: a}}")
	default:
		s.Placement = new(events.SandboxPlacement(readPlacement(n)))
	}
}

func readRetries(fields strictyaml.Map) int {
	n, has := fields.Get("retries")
	if !has {
		return 0
	}

	retries, ok := n.Int()
	if ok && (retries < 0 || retries > maxRetries) {
		n.Refuse(fmt.Sprintf("must be from 0 to %d", maxRetries), "write how often a lost launch may be repeated, such as 2")
	}

	return retries
}
