package sim_test

import (
	"time"

	"github.com/seat-tenure/tenure/internal/node"
)

// inherit gives a process the data directory of its predecessor, which is nil at a node's first start. Unless that
// crashed in place, the machine has been rebooted.
func (p *process) inherit(before *process, g *node.Given) {
	if p.old {
		return
	}
	g.LockDigest = "boot of " + string(p.Self)
	if before != nil {
		if p.runs = before.runs; before.crashedInPlace && !before.old {
			g.LockDigest = before.runs.Digest
		}
	}
	p.runs, g.Predecessors, _ = p.runs.Start(g.LockDigest, time.Now(), true)
	g.CrashLoop = p.runs.CrashLoop()
	p.runs = p.runs.With(p.Self)
}
