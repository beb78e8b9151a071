package sim

import (
	"slices"
	"time"
)

// takings draws the steps of a fleet in which some seats have customers, and a person steps into their conversations.
func (d drawing) takings(s Script) (steps []Step) {
	first := d.r.IntN(len(s.Seats) - 1)
	for range 7 {
		at := d.ms(12_000, int(s.For/time.Millisecond))
		in := Step{Seat: s.Seats[first+d.r.IntN(2)], In: d.one("T1", "T2", "T3")}
		lasts := d.ms(200, 25_000)
		add := func(at time.Duration, do Verb, how string, times int, lasts time.Duration) {
			steps = append(steps, Step{At: at, Do: do, Seat: in.Seat, In: in.In, How: how, Times: times, For: lasts})
		}
		meanwhile := func() time.Duration { return at + d.ms(1, int(lasts/time.Millisecond)) }
		add(at-d.ms(1, 1500), Write, "", 1+d.r.IntN(2), 0) // so that a turn is under way
		switch d.r.IntN(6) {
		case 0:
			add(at, Reply, "", 0, lasts)
		case 1:
			add(at, Reply, "keep-agent", 0, 0)
		case 2:
			add(at, Take, "escalate", 0, 0)
		default:
			add(at, Take, "", 0, lasts)
		}
		for range d.r.IntN(3) {
			add(meanwhile(), Reply, d.one("", "", "keep-agent"), 0, 0)
		}
		for range 1 + d.r.IntN(3) {
			add(meanwhile(), Write, "", 1+d.r.IntN(2), 0)
		}
		add(at+lasts+d.ms(0, 2)*d.ms(0, 500), Write, "", 1, 0) // which could overtake the mail that was kept
		for range d.r.IntN(3) {
			when := []time.Duration{at - d.ms(1, 300), meanwhile(), at + lasts - d.ms(1, 300), at + lasts + d.ms(1, 300)}
			steps = append(steps, d.holderFault(when[d.r.IntN(len(when))], in.Seat))
		}
	}
	return slices.DeleteFunc(steps, func(step Step) bool { return step.At >= s.For })
}

// holderFault draws something that befalls the node which holds a seat at that time.
func (d drawing) holderFault(at time.Duration, seat string) Step {
	s := Step{At: at, Seat: seat}
	switch d.r.IntN(6) {
	case 0, 1:
		s.Do, s.To = Move, d.node()
	case 2:
		s.Do, s.How, s.For = Crash, "in-place", d.ms(1, 3000)
	case 3:
		s.Do, s.How, s.Times, s.For = Slow, d.one("", "answer"), 1+d.r.IntN(4), d.ms(1, 1500)
	case 4:
		s.Do, s.How, s.Stream, s.Times = Lose, d.one("answer", "write"), d.one("MEMORIES", "MAIL", "WORK", "CURSOR"), 1+d.r.IntN(4)
	default:
		s.Do, s.Stream, s.Times, s.For = Late, d.one("MEMORIES", "MAIL", "WORK", "CURSOR"), 1+d.r.IntN(4), d.ms(1, 15_000)
	}
	return s
}

// outages draws faults of the channel, each just before a person steps in, so that posts are waiting then.
func (d drawing) outages(s Script) (steps []Step) {
	for _, step := range s.Steps {
		if step.Do != Take && step.Do != Reply {
			continue
		}

		switch d.r.IntN(8) {
		case 0, 1:
			steps = append(steps, Step{At: step.At - d.ms(1, 3000), Do: Outage, Seat: step.Seat, In: step.In, For: d.ms(2000, 20_000)})
		case 2:
			steps = append(steps, Step{At: step.At, Do: Outage, Seat: step.Seat, In: step.In, How: "refuse", Times: 1})
		}
	}

	return steps
}
