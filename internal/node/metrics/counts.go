package metrics

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// counts holds what the last pass counted. It is a collector, not gauges: a scrape sees
// one pass, and what a node can no longer tell is gone.
type counts struct {
	size, held, wanted, unplaceable, free *prometheus.Desc
	last                                  atomic.Pointer[counted] // nil: it counted nothing
}

type counted struct {
	groups            map[string]grouped
	unplaceable, free int
}

func newCounts() *counts {
	label := []string{"group"}
	return &counts{
		size: prometheus.NewDesc("tenure_group_seats",
			"How many seats a placement group has in the whole company. Only nodes that take part in the group report it.", label, nil),
		held: prometheus.NewDesc("tenure_seats_held",
			"Seats of a placement group that this node runs, as of its last pass.", label, nil),
		wanted: prometheus.NewDesc("tenure_seats_wanted",
			"How many seats of a placement group are this node's share to run, as of its last pass. Shares are rounded up.", label, nil),
		unplaceable: prometheus.NewDesc("tenure_seats_unplaceable",
			"Seats of the company that no counted node may run, as of this node's last pass.", nil, nil),
		free: prometheus.NewDesc("tenure_seats_free",
			"Seats that no live node holds although one could, as of this node's last pass. The series is missing while this node cannot tell, or while no live node runs seats.", nil, nil),
	}
}

func (c *counts) set(w seat.Swept) {
	if !w.Counted {
		c.last.Store(nil)
		return
	}
	c.last.Store(&counted{bounded(w.Groups), w.Unplaceable, w.Free})
}

// Describe implements prometheus.Collector.
func (c *counts) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.size, c.held, c.wanted, c.unplaceable, c.free} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c *counts) Collect(to chan<- prometheus.Metric) {
	last := c.last.Load()
	if last == nil {
		return
	}
	send := func(d *prometheus.Desc, value int, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), labels...)
	}
	send(c.unplaceable, last.unplaceable)
	send(c.free, last.free)
	for name, part := range last.groups {
		send(c.size, part.size, name)
		send(c.held, part.held, name)
		send(c.wanted, part.wanted, name)
	}
}
