package sim

import "time"

// archive draws the steps of a fleet that has an archive.
func (d drawing) archive(s Script) []Step {
	sometime := func() time.Duration { return d.ms(10_000, int(s.For/time.Millisecond)) }

	steps := []Step{{Do: Archive}}
	for _, how := range []string{"down", "lose", "stop", "crash"} {
		steps = append(steps, Step{At: sometime(), Do: Archive, How: how, For: d.ms(4000, 30_000)})
	}
	if d.r.IntN(3) == 0 {
		steps = append(steps, Step{At: sometime(), Do: Archive, How: "off", For: d.ms(1, 15_000)})
	}
	return steps
}
