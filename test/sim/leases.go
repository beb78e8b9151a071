package sim

import "time"

// leases draws the steps of a fleet with mixed TTLs. Two of three seats get a lease_ttl.
func (d drawing) leases(s Script) (steps []Step) {
	// 0 removes the key.
	ttls := []time.Duration{5 * time.Second, 6 * time.Second, 9 * time.Second, s.TTL, 0}
	var short []string
	for i, seat := range s.Seats {
		if i%3 != int(s.Seed/4%3) {
			short = append(short, seat)
			steps = append(steps, Step{Do: Lease, Seat: seat, For: ttls[d.r.IntN(3)]})
		}
	}
	// A tenure that outlives a change of its role's TTL is to meet a fault, so changes come just before those.
	for _, step := range s.Steps {
		if step.At > 0 && (step.Do == Crash || step.Do == Stop || step.Do == Cut) {
			steps = append(steps, Step{At: step.At - d.ms(1, 6000), Do: Lease, Seat: d.one(short...), For: ttls[d.r.IntN(len(ttls))]})
		}
	}
	// These outages end a short lease and spare a long one, as an election of the broker does.
	for range 3 {
		at := d.ms(10_000, int(s.For/time.Millisecond))
		steps = append(steps,
			Step{At: at - d.ms(1, 600), Do: Burst, Seat: d.one(short...), Times: 2 + d.r.IntN(4)},
			Step{At: at, Do: []Verb{Cut, Cut, Stop}[d.r.IntN(3)], Node: d.node(), For: d.ms(4000, 9000)})
	}
	return steps
}
