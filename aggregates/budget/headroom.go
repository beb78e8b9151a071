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
	// Divided says that a cap applies, which other launches may share. The launch may then spend only what a Part allows.
	Divided bool `json:"divided,omitempty"`
}

// A Part is how far a running launch may spend before it waits for its next one. The zero Part allows nothing.
type Part struct {
	Upto Cost `json:"upto"`           // counted from the launch's start
	Full bool `json:"full,omitempty"` // a cap is reached, so there is nothing to wait for
}

// Whole is the Part of a launch that no cap covers.
var Whole = Part{Upto: Cost{MaxAmount, MaxAmount}}

// Reached reports whether a launch that has used so much has to wait.
func (p Part) Reached(used events.Usage) bool {
	return used.Tokens() >= p.Upto[Tokens] || used.MicroUSD >= p.Upto[USD]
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
