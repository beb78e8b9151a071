package company

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The bounds of a role's lease_ttl. No fleet has a longer TTL than maxLeaseTTL.
const (
	MinLeaseTTL = 5 * time.Second
	maxLeaseTTL = time.Hour
)

func (r *Role) readLeaseTTL(fields strictyaml.Map) {
	n, has := fields.Get("lease_ttl")
	if !has {
		return
	}
	ttl, ok := n.Duration()
	switch {
	case !ok:
	case ttl < MinLeaseTTL:
		n.Refuse(fmt.Sprintf("%s is too short: a healthy node would lose the seat whenever it is busy", strictyaml.ShortDuration(ttl)),
			"write at least "+strictyaml.ShortDuration(MinLeaseTTL))
	case ttl > maxLeaseTTL:
		n.Refuse("is longer than any fleet's lease TTL", "write a shorter time, such as 6s, or remove it to use the fleet's")
	default:
		r.LeaseTTL = ttl.Truncate(time.Millisecond) // as events store it
	}
}

// LongLeases returns a problem for each role whose lease_ttl is above the fleet's lease TTL, which
// Parse cannot know.
func (c Company) LongLeases(fleet time.Duration) Problems {
	var problems Problems
	for i, r := range c.Roles {
		if r.LeaseTTL > fleet {
			problems = append(problems, Problem{
				Path:    fmt.Sprintf("roles[%d].lease_ttl", i),
				Message: fmt.Sprintf("%s is longer than the fleet's lease TTL of %s", strictyaml.ShortDuration(r.LeaseTTL), strictyaml.ShortDuration(fleet)),
				Fix:     "write a shorter time, or remove it to use the fleet's",
			})
		}
	}
	return problems
}
