package sim

import "time"

// conversations draws the steps of a fleet in which every second seat serves several conversations at once.
// If capped, one of them starts under a cap.
func (d drawing) conversations(s Script, capped bool) (steps []Step) {
	var wide []string
	for i := int(s.Seed / 7 % 2); i < len(s.Seats); i += 2 {
		wide = append(wide, s.Seats[i])
		steps = append(steps, Step{Do: Concurrency, Seat: s.Seats[i], Times: 4})
	}
	if capped {
		limit := Step{Do: Cap, Seat: d.one(wide...), Times: 3 + d.r.IntN(8), For: d.ms(25_000, 60_000)}
		steps = append(steps, limit, Step{At: d.ms(5000, 20_000), Do: Burst, Seat: limit.Seat, Times: 12})
	}
	// Turns are to be under way when something happens, so bursts come just before other steps.
	for _, step := range s.Steps {
		if step.At > 0 && d.r.IntN(6) == 0 {
			steps = append(steps, Step{At: step.At - d.ms(1, 1000), Do: Burst, Seat: d.one(wide...), Times: 4 + d.r.IntN(8)})
		}
	}
	for range 5 {
		step := Step{At: d.ms(10_000, int(s.For/time.Millisecond)), Seat: d.one(wide...)}
		steps = append(steps, Step{At: step.At - d.ms(1, 600), Do: Burst, Seat: step.Seat, Times: 4 + d.r.IntN(8)})
		switch d.r.IntN(6) {
		case 0:
			step.Do, step.How, step.For = Pause, "turn", d.ms(1, 10_000)
		case 1:
			step.Do = Interrupt
		case 2:
			step.Do, step.To = Move, d.node()
		default:
			step.Do, step.Times = Concurrency, []int{1, 1, 2, 4, 8}[d.r.IntN(5)]
		}
		steps = append(steps, step)
	}
	return steps
}
