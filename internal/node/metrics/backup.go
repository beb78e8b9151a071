package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// backups reads at each scrape what the node knows of scheduled backups.
type backups struct {
	status    func() (age, every time.Duration)
	age, tick *prometheus.Desc
}

// ReadBackups names the source of the age of the newest scheduled backup, and of the time between two. A result of
// zero is unknown, and has no series. Call it at most once. It does nothing for a nil Set.
func (s *Set) ReadBackups(status func() (age, every time.Duration)) {
	if s == nil {
		return
	}
	s.registry.MustRegister(backups{
		status: status,
		age: prometheus.NewDesc("tenure_backup_age_seconds",
			"The age of the newest scheduled backup in the store. It is absent if there is no backup, or if this node cannot tell.", nil, nil),
		tick: prometheus.NewDesc("tenure_backup_tick_seconds",
			"The time between two scheduled backups. It is absent if the fleet has never scheduled a backup.", nil, nil),
	})
}

// Describe implements prometheus.Collector.
func (b backups) Describe(out chan<- *prometheus.Desc) {
	out <- b.age
	out <- b.tick
}

// Collect implements prometheus.Collector.
func (b backups) Collect(out chan<- prometheus.Metric) {
	age, every := b.status()
	if age > 0 {
		out <- prometheus.MustNewConstMetric(b.age, prometheus.GaugeValue, age.Seconds())
	}
	if every > 0 {
		out <- prometheus.MustNewConstMetric(b.tick, prometheus.GaugeValue, every.Seconds())
	}
}
