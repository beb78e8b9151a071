package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	sandboxesWaiting = prometheus.NewDesc("tenure_sandbox_jobs_waiting",
		"Queued jobs of this node's seats that one more node could launch. It leaves out the jobs of paused and capped seats, and those that wait for one particular node. Absent unless a role has sandbox.placement.", nil, nil)
	sandboxSlots = prometheus.NewDesc("tenure_sandbox_slots",
		"This node's slots for placed sandboxes. Absent unless a role has sandbox.placement and the node runs seats, and while the node cannot count its sandboxes.", nil, nil)
	sandboxSlotsUsed = prometheus.NewDesc("tenure_sandbox_slots_used",
		"This node's slots that are reserved, or in which a command runs. Absent when tenure_sandbox_slots is.", nil, nil)
)

// ReadSandboxes makes scrapes ask for the waiting jobs and the node's slots, if placed reports that the company uses slots.
// No function may wait for another machine. It does nothing for a nil Set.
func (s *Set) ReadSandboxes(placed func() bool, waiting func() int, slots func() (total, used int, known bool)) {
	if s != nil {
		s.registry.MustRegister(sandboxes{placed, waiting, slots})
	}
}

type sandboxes struct {
	placed  func() bool
	waiting func() int
	slots   func() (total, used int, known bool)
}

// Describe implements prometheus.Collector.
func (sandboxes) Describe(to chan<- *prometheus.Desc) {
	to <- sandboxesWaiting
	to <- sandboxSlots
	to <- sandboxSlotsUsed
}

// Collect implements prometheus.Collector.
func (c sandboxes) Collect(to chan<- prometheus.Metric) {
	if !c.placed() {
		return
	}

	to <- prometheus.MustNewConstMetric(sandboxesWaiting, prometheus.GaugeValue, float64(c.waiting()))
	if total, used, known := c.slots(); known {
		to <- prometheus.MustNewConstMetric(sandboxSlots, prometheus.GaugeValue, float64(total))
		to <- prometheus.MustNewConstMetric(sandboxSlotsUsed, prometheus.GaugeValue, float64(used))
	}
}
