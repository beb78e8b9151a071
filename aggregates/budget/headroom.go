package budget

import "github.com/seat-tenure/tenure/events"

// Headroom is what the caps had left when a sandbox's launch started. MaxAmount stands for a unit without a cap, so
// the zero Headroom allows nothing.
type Headroom struct {
	Tokens   int64  `json:"tokens"`
	MicroUSD int64  `json:"micro_usd"`
	Price    *Price `json:"price,omitempty"` // of the role
	// Rationed says that an allowance limits the party. Its launches must not overlap, since each would get all of that.
	Rationed bool `json:"-"`
}

// Exhausted reports whether a launch that has used so much may make no further request.
func (g Headroom) Exhausted(used events.Usage) bool {
	return used.Tokens() >= g.Tokens || used.MicroUSD >= g.MicroUSD
}

// Left returns the smallest remaining amount among the caps of that unit, or MaxAmount if there are none.
func Left(gauges []Gauge, unit Unit) int64 {
	left := int64(MaxAmount)
	for _, g := range gauges {
		if g.Unit == unit {
			left = min(left, max(0, g.Limit-g.Used))
		}
	}
	return left
}
