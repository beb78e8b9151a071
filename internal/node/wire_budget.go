package node

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

// wireBudget counts usage, and caps the worker's attempts.
func (n *Node) wireBudget(allowances allowances) (*meter.Meter, module) {
	m := meter.New(n.Store, n.shell, n.roster.Current, n.Log)
	m.Snapshot, m.Report = n.usageSnapshot, allowances.Report
	return m, module{
		loops:   []task{m.Run},
		worker:  workerHooks{meter: m},
		api:     func(d *graph.Deps) { d.Usage = m },
		metrics: func(*metrics.State) { n.Metrics.ReadBudgets(m.Overview) },
	}
}
