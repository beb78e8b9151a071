package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/broker/vitals"
)

var (
	serverFlush = prometheus.NewDesc("tenure_broker_flush_seconds",
		"How long the disk of the broker in this node takes to flush a write, as the median of its last five tries. Only nodes that host a replica have this series.", nil, nil)
	serverProblem = prometheus.NewDesc("tenure_log_server_problem",
		"1 while a server of the event log has that problem, else 0. Each node that hosts a replica reports all servers that it hears.", []string{"server", "problem"}, nil)
)

type servers func() []vitals.Status

// ReadServers names the source of the embedded servers' statuses, of which this node's is the first. Call it at most
// once. It does nothing for a nil Set.
func (s *Set) ReadServers(statuses func() []vitals.Status) {
	if s != nil {
		s.registry.MustRegister(servers(statuses))
	}
}

// Describe implements prometheus.Collector.
func (servers) Describe(out chan<- *prometheus.Desc) {
	out <- serverFlush
	out <- serverProblem
}

// Collect implements prometheus.Collector.
func (statuses servers) Collect(out chan<- prometheus.Metric) {
	for i, s := range statuses() {
		if i == 0 && s.Flush > 0 {
			out <- prometheus.MustNewConstMetric(serverFlush, prometheus.GaugeValue, s.Flush.Seconds())
		}

		for _, kind := range vitals.Kinds {
			out <- prometheus.MustNewConstMetric(serverProblem, prometheus.GaugeValue, truth(s.Has(kind)), s.Server, string(kind))
		}
	}
}
