package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

var alarmCount = prometheus.NewDesc("tenure_alarms",
	"The fleet's alarms, by what fails. Every node reports all of them. It is absent while this node cannot read them.", []string{"kind"}, nil)

type alarms func() ([]alarm.Alarm, bool)

// ReadAlarms names the source of the fleet's alarms. Call it at most once. It does nothing for a nil Set.
func (s *Set) ReadAlarms(recent func() (_ []alarm.Alarm, known bool)) {
	if s != nil {
		s.registry.MustRegister(alarms(recent))
	}
}

// Describe implements prometheus.Collector.
func (alarms) Describe(out chan<- *prometheus.Desc) { out <- alarmCount }

// Collect implements prometheus.Collector.
func (recent alarms) Collect(out chan<- prometheus.Metric) {
	all, known := recent()
	if !known {
		return
	}

	counts := map[health.Kind]float64{}
	for _, a := range all {
		counts[a.Kind]++
	}
	for _, kind := range alarm.Kinds {
		out <- prometheus.MustNewConstMetric(alarmCount, prometheus.GaugeValue, counts[kind], string(kind))
	}
}
