package runners

import "time"

// ServiceSpec is what company.RunnerSpec.Settings returns for a service.
type ServiceSpec struct {
	URL       string
	Headers   map[string]string // a value may have ${secret:NAME}
	Timeout   time.Duration     // of a turn
	KeepAlive time.Duration     // the age up to which a connection gets further turns
}
