package company

import (
	"time"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The bounds of a role's lease_ttl.
const (
	minLeaseTTL = 5 * time.Second
	maxLeaseTTL = time.Hour
)

// readFailover needs the role's runner. By default only those are quick whose effects all pass through calls: a false
// failover would cost a program its whole turn.
func (r *Role) readFailover(fields strictyaml.Map) {
	if n, has := fields.Get("lease_ttl"); has {
		ttl, ok := n.Duration()
		if ok && (ttl < minLeaseTTL || ttl > maxLeaseTTL) {
			n.Refuse("is not between 5s and 1h", "write failover: quick instead, which moves the seat in about two seconds")
		}
		r.LeaseTTL = ttl.Truncate(time.Millisecond) // as events store it
	}

	kind := r.Runner.Traits().Name
	r.Quick = r.Kind == Agent && (r.LeaseTTL > 0 || kind == runners.Model || kind == runners.Echo)

	if n, has := fields.Get("failover"); has {
		text, ok := n.Word("quick", "patient")
		if ok && text != "quick" && text != "patient" {
			n.Refuse(strictyaml.Quote(text)+" does not say how long the seat waits for a silent node", "write quick for about two seconds, or patient for the fleet's lease TTL")
		}
		r.Quick = text == "quick"
	}
}
