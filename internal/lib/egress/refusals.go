package egress

import (
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// maxRefusals is how many refused targets of one turn or launch are reported.
	maxRefusals = 20
	maxTarget   = 260 // bytes: the longest name, and a port
)

// Refusals reports each refused target of one turn or launch once, and no more than maxRefusals of them.
type Refusals struct {
	Hide   subprocess.Hide // a program can put a secret into a host's name
	Report func(target, why string)

	mu   sync.Mutex
	seen []string
}

// Add may be called from several goroutines.
func (r *Refusals) Add(target, why string) {
	target, _ = r.Hide.Beginning(target, maxTarget)
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.seen) == maxRefusals || slices.Contains(r.seen, target) {
		return
	}
	r.seen = append(r.seen, target)
	if len(r.seen) == maxRefusals {
		why += " (further refusals are not reported)"
	}
	r.Report(target, why)
}
