package company

import (
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// readKeepAlive returns how long a runner's program may wait for its next turn, or a service's connection is reused; 0 if it is not kept.
func readKeepAlive(runner strictyaml.Map, kind string) time.Duration {
	n, has := runner.Get("keep_alive")
	if !has {
		return 0
	}
	if kind != "exec" && kind != "service" {
		n.Refuse("is only for exec and service runners", "remove it")
		return 0
	}
	d, ok := n.Duration()
	if ok && (d < 0 || d > MaxTimeout) {
		n.Refuse("must be between 0s and "+strictyaml.ShortDuration(MaxTimeout), "write how long the program or connection is kept, such as 5m")
	}
	return d
}
