package process

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/work/intake"
)

// intake returns the node's way in for mail that somebody waits for. A module calls it once the node runs, since it
// needs all modules.
func (n *Node) intake() *intake.Intake { return graph.Intake(n.apiDeps()) }
