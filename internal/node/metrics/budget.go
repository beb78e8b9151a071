package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/aggregates/budget"
)

// maxCaps bounds the series of seats' caps. Those that are used most are kept, so no alert is missed.
const maxCaps = 500

var (
	usedRatio = prometheus.NewDesc("tenure_budget_used_ratio",
		"The fraction of a cap that is used in its current window. At 1 or more, mail waits. The label seat is empty for the company's caps. Every node reports the usage of the whole fleet, for the company's caps and the 500 fullest caps of seats.",
		[]string{"seat", "unit", "window"}, nil)
	usedToday = prometheus.NewDesc("tenure_usage_today", "What the whole company has used since midnight in its time zone.", []string{"unit"}, nil)
	mailLoops = prometheus.NewDesc("tenure_mail_loops", "Chains of mail that the loop guard stopped in the last 24 hours, in the whole fleet.", nil, nil)
)

// budgets collects nothing while the counters are unknown.
type budgets func() (o budget.Overview, known bool)

// Describe implements prometheus.Collector.
func (budgets) Describe(to chan<- *prometheus.Desc) {
	to <- usedRatio
	to <- usedToday
	to <- mailLoops
}

// Collect implements prometheus.Collector.
func (read budgets) Collect(to chan<- prometheus.Metric) {
	o, known := read()
	if !known {
		return
	}
	slices.SortStableFunc(o.Gauges, func(a, b budget.Gauge) int { return cmp.Compare(b.Ratio(), a.Ratio()) })
	for i, g := range o.Gauges {
		if i < maxCaps || g.Seat == "" {
			to <- prometheus.MustNewConstMetric(usedRatio, prometheus.GaugeValue, g.Ratio(), g.Seat, g.Unit.String(), g.Window.String())
		}
	}
	for _, u := range budget.Units {
		to <- prometheus.MustNewConstMetric(usedToday, prometheus.GaugeValue, u.Float(u.Of(o.Today)), u.String())
	}
	to <- prometheus.MustNewConstMetric(mailLoops, prometheus.GaugeValue, float64(len(o.Loops)))
}

// ReadBudgets makes scrapes call overview, which must not wait for another machine.
func (s *Set) ReadBudgets(overview func() (o budget.Overview, known bool)) {
	s.registry.MustRegister(budgets(overview))
}
