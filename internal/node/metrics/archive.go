package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	archiveEnabled = prometheus.NewDesc("tenure_archive_enabled", "1 while the company has an archive.", nil, nil)
	segmentAge     = prometheus.NewDesc("tenure_archive_segment_age_seconds",
		"The age of the archive's newest segment. An idle fleet writes one every hour. It is absent before the first segment, while the archive is off, or while the event log does not answer.",
		nil, nil)
)

type archiveState struct {
	on  func() bool
	age func() (time.Duration, bool)
}

// Describe implements prometheus.Collector.
func (archiveState) Describe(to chan<- *prometheus.Desc) {
	to <- archiveEnabled
	to <- segmentAge
}

// Collect implements prometheus.Collector.
func (a archiveState) Collect(to chan<- prometheus.Metric) {
	to <- prometheus.MustNewConstMetric(archiveEnabled, prometheus.GaugeValue, truth(a.on()))
	if age, known := a.age(); known {
		to <- prometheus.MustNewConstMetric(segmentAge, prometheus.GaugeValue, age.Seconds())
	}
}

// ReadArchive makes scrapes ask whether the company has an archive, and how old its newest segment is. Neither function
// may wait for another machine.
func (s *Set) ReadArchive(on func() bool, age func() (age time.Duration, known bool)) {
	s.registry.MustRegister(archiveState{on, age})
}
