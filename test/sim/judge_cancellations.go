package sim

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// cancelled is the work that operators have cancelled. Nobody owes it an answer, or a memory of what was stopped.
type cancelled struct {
	tokens  map[string]bool     // of chains
	stopped map[letter][]string // the chains of all mail that was completed as stopped, cancelled or not
}

func (c cancelled) has(chains ...string) bool {
	return slices.ContainsFunc(chains, func(chain string) bool { return c.tokens[events.ChainToken(chain)] })
}

func (j *Judge) chainCancelled(e events.ChainCancelled) {
	j.cancelled.tokens[e.Chain] = true
	for l, q := range j.questions {
		q.excused = q.excused || j.cancelled.has(j.erased.chains[l])
	}
}

// Cancelled reports whether the log has the cancellation of a chain.
func (j *Judge) Cancelled(chain string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.cancelled.has(chain)
}
