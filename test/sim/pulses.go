package sim

import "time"

// Parts of FLEET that a step can name as its stream.
const (
	Pulses      = "PULSES"      // the renewals of pulses
	Revocations = "REVOCATIONS" // all other events of pulses
)

// pulses draws the steps of a fleet in which two of three seats are quick.
func (d drawing) pulses(s Script) (steps []Step) {
	// The first two are quick. Only a lease_ttl can be written before the fleet has pulses.
	roles := []Step{{How: "quick"}, {For: 6 * time.Second}, {How: "patient", For: 6 * time.Second}, {}}
	role := func(at time.Duration, seat string, choices int) Step {
		r := roles[d.r.IntN(choices)]
		return Step{At: at, Do: Failover, Seat: seat, How: r.How, For: r.For}
	}

	var quick []string
	for i, seat := range s.Seats {
		if i%3 != int(s.Seed/4%3) {
			quick = append(quick, seat)
			steps = append(steps, role(0, seat, 2))
		}
	}

	// A tenure that outlives a change of its role is to meet a fault, so changes come just before those.
	for _, step := range s.Steps {
		if step.At > 0 && (step.Do == Crash || step.Do == Stop || step.Do == Cut) {
			steps = append(steps, role(step.At-d.ms(1, 6000), d.one(quick...), len(roles)))
		}
	}

	for range 4 {
		at := d.ms(10_000, int(s.For/time.Millisecond))
		seat := d.one(quick...)
		steps = append(steps, Step{At: at - d.ms(1, 600), Do: Burst, Seat: seat, Times: 2 + d.r.IntN(4)})
		steps = append(steps, d.silence(at, seat)...)
	}

	return steps
}

// silence keeps the pulse of a seat's holder from the log, often for about as long as a revocation takes.
func (d drawing) silence(at time.Duration, seat string) []Step {
	s := Step{At: at, Seat: seat, For: d.ms(1000, 2500)}
	if d.r.IntN(2) == 0 {
		s.For = d.ms(2500, 9000)
	}

	switch d.r.IntN(7) {
	case 0:
		return []Step{{At: at, Do: Blackout, For: d.ms(1000, 20_000)}}
	case 1:
		s = Step{At: at, Do: Late, Seat: seat, Stream: Pulses, Times: 1 + d.r.IntN(30), For: s.For}
	case 2:
		s = Step{At: at, Do: Lose, Seat: seat, Stream: Pulses, How: d.one("answer", "write"), Times: 1 + d.r.IntN(30)}
	case 3:
		s = Step{At: at, Do: Slow, Seat: seat, How: d.one("", "answer"), Times: 2 + d.r.IntN(10), For: s.For / 4}
	case 4:
		s.Do = Stop
	default:
		s.Do = Cut
	}

	revoker := Step{At: at, Do: Late, Node: d.node(), Stream: Revocations, Times: 1 + d.r.IntN(3), For: d.ms(1, 6000)}
	if d.r.IntN(2) == 0 {
		revoker = Step{At: at, Do: Lose, Node: revoker.Node, Stream: Revocations, How: d.one("answer", "write"), Times: revoker.Times}
	}

	return []Step{s, revoker}
}
