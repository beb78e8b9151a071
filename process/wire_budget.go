package process

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/budget/meter"
	"github.com/seat-tenure/tenure/turn"
)

// wireBudget counts usage, and caps the worker's attempts.
func (n *Node) wireBudget(worker *turn.Worker) module {
	n.meter = meter.New(n.Store, n.shell, n.roster.Current, n.Log)
	n.meter.Snapshot, n.meter.Report = n.usageSnapshot, n.parties.Report
	worker.Meter(n.meter)
	return module{loops: []task{n.meter.Run}, api: func(d *graph.Deps) { d.Usage = n.meter }}
}
