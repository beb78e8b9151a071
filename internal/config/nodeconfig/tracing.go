package nodeconfig

import (
	"net/url"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// TracingSection says where the node sends OpenTelemetry traces.
type TracingSection struct {
	URL         string  // of an OTLP/HTTP endpoint; "" turns tracing off
	HeadersFile string  // "" for none
	Sample      float64 // the share of new traces that is recorded
}

func (k *check) tracing() {
	t := k.c.Tracing
	if valid := t.Sample >= 0 && t.Sample <= 1; !valid { // NaN fails both
		k.refuse("tracing.sample", "is outside 0 to 1", "write the share of traces to record, such as 0.1 for one in ten")
	}
	switch u, err := url.Parse(t.URL); {
	case t.URL == "":
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		k.refuse("tracing.url", strictyaml.Quote(redact(t.URL))+" is not the URL of an OTLP/HTTP endpoint", "write the whole URL, such as http://127.0.0.1:4318/v1/traces")
	case u.User != nil:
		k.refuse("tracing.url", "has a user or a password, which logs would show", "write an Authorization header into a file, and name that in tracing.headers_file")
	}
}
