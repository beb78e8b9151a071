package company

import (
	"github.com/seat-tenure/tenure/company/strictyaml"
	"github.com/seat-tenure/tenure/events"
)

// readSetup reads sandbox.setup. The sandbox's provider must have been read.
func readSetup(fields strictyaml.Map, s *events.SandboxSpec) []string {
	n, has := fields.Get("setup")
	if !has {
		return nil
	}

	return readSandboxProgram(n, "sandbox.env")
}
