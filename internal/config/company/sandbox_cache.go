package company

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The limits of sandbox.cache, in bytes. The lower one refuses a number whose unit was forgotten.
const (
	minCache = 1e6
	maxCache = 1e15
)

// readCache reads sandbox.cache. The sandbox's provider and variables must have been read.
func readCache(fields strictyaml.Map, s *events.SandboxSpec) int64 {
	n, has := fields.Get("cache")
	if !has {
		return 0
	}

	if !s.Local() {
		n.Refuse("is only for a sandbox on a node, and this one has a provider", "remove cache, and let the provider keep one")
		return 0
	}
	if _, set := s.Env["JOB_CACHE"]; set {
		n.Refuse("sets JOB_CACHE, and so does sandbox.env", "remove JOB_CACHE from sandbox.env")
	}

	return readSize(n, minCache, maxCache, "a size from 1MB to 1000TB", "20GB, or remove cache to keep nothing between runs")
}
