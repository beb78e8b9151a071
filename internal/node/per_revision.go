package node

import (
	"sync"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// perRevision returns a function that computes something of the company in force, once for each revision.
func perRevision[T any](n *Node, compute func(company.Company) T) func() T {
	var (
		mu    sync.Mutex
		value T
		known bool
		of    uint64
	)
	return func() T {
		mu.Lock()
		defer mu.Unlock()
		if c, revision := n.roster.InForce(); !known || revision != of {
			value, known, of = compute(c), true, revision
		}
		return value
	}
}
