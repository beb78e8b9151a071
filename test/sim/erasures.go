package sim

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
)

// lateWrites draws writes that land late, in any of a fleet's streams.
func (d drawing) lateWrites(s Script) (steps []Step) {
	for range 3 {
		at := d.ms(10_000, int(s.For/time.Millisecond))
		stream := d.one(streams.Strings(streams.All())...)
		steps = append(steps, Step{At: at, Do: Late, Seat: d.seat(), Stream: stream, Times: 1 + d.r.IntN(3), For: d.ms(1, 25_000)})
	}
	return steps
}

// erasures draws two erasures of a guest. One is in a conversation of her own, while writes for her are on their way.
// The other is in a conversation that she shares, while replies to the other customer wait for the channel.
func (d drawing) erasures(s Script) (steps []Step) {
	first := s.Steps[slices.IndexFunc(s.Steps, func(step Step) bool { return step.Do == Write })]
	add := func(in string, all ...Step) {
		for _, step := range all {
			step.Seat = first.Seat
			step.In = in
			steps = append(steps, step)
		}
	}

	// Both come early, so that the search a minute later seldom makes the seed longer.
	at := d.ms(12_000, 70_000)
	for _, stream := range streams.Strings(streams.Searched()) {
		add("", Step{At: at, Do: Late, Stream: stream, Times: 1 + d.r.IntN(2), For: d.ms(8000, 25_000)})
	}
	add("E1",
		Step{At: at - d.ms(1, 10_000), Do: Write, How: "guest", Times: 1},
		Step{At: at, Do: Write, How: "guest", Times: 1},
		Step{At: at + d.ms(1, 4000), Do: Erase, How: d.one("", "", "conversation")},
		Step{At: at + d.ms(5000, 30_000), Do: Write, How: "guest", Times: 1})

	at = d.ms(12_000, 70_000)
	if d.r.IntN(3) > 0 {
		add(first.In,
			Step{At: at - d.ms(1, 3000), Do: Take, For: d.ms(8000, 25_000)},
			Step{At: at + d.ms(1, 2000), Do: Reply},
			Step{At: at + d.ms(1, 2000), Do: Reply})
	}
	add(first.In,
		Step{At: at - time.Duration(d.r.IntN(2))*d.ms(1, 4000), Do: Write, How: "guest", Times: 1},
		Step{At: at, Do: Write, Times: 1},
		Step{At: at, Do: Outage, For: d.ms(1, 12_000)},
		Step{At: at + d.ms(1, 5000), Do: Erase},
		Step{At: at + d.ms(5000, 30_000), Do: Write, How: "guest", Times: 1})

	return steps
}
