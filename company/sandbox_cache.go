package company

import (
	"github.com/seat-tenure/tenure/company/strictyaml"
	"github.com/seat-tenure/tenure/events"
)

// readCache reads sandbox.cache. The sandbox's provider and variables must have been read.
func readCache(fields strictyaml.Map, s *events.SandboxSpec) int64 {
	n, has := fields.Get("cache")
	if !has {
		return 0
	}

	return readSize(n, 1e6, 1e15, "a size", "500MB or 20GB")
}
