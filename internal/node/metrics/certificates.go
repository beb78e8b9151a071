package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/fleet/certs"
)

var certificateExpiry = prometheus.NewDesc("tenure_certificate_expiry_timestamp_seconds",
	"When a certificate that this node uses expires, as Unix time, by its key in the node file. A renewed stream.tls.ca counts only after a restart.", []string{"key"}, nil)

type certificates func() []certs.Expiry

// ReadCertificates names the source of the certificates in use. Call it at most once. It does nothing for a nil Set.
func (s *Set) ReadCertificates(inUse func() []certs.Expiry) {
	if s != nil {
		s.registry.MustRegister(certificates(inUse))
	}
}

// Describe implements prometheus.Collector.
func (certificates) Describe(out chan<- *prometheus.Desc) { out <- certificateExpiry }

// Collect implements prometheus.Collector.
func (inUse certificates) Collect(out chan<- prometheus.Metric) {
	for _, e := range inUse() {
		out <- prometheus.MustNewConstMetric(certificateExpiry, prometheus.GaugeValue, float64(e.At.Unix()), e.Key)
	}
}
