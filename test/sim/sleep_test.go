package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/test/sim"
)

// request is how long each request of a node takes in these scripts, so that the steps of falling asleep and of waking lie apart.
const request = 10 * time.Millisecond

// quiet returns a script in which only the steps send mail. Its seed is odd, because even ones give the seat a schedule.
func quiet(nodes []string, steps ...sim.Step) sim.Script {
	slices.SortStableFunc(steps, func(a, b sim.Step) int { return int(a.At - b.At) })

	return sim.Script{Seed: 3, TTL: 15 * time.Second, Nodes: nodes, Seats: []string{"s1"}, Mail: time.Hour, For: time.Minute, Steps: steps}
}

func mailAt(at time.Duration) sim.Step { return sim.Step{At: at, Do: sim.Burst, Seat: "s1", Times: 1} }

// eachStep plays a script for each half of a request within span, and returns how many seats woke in all.
func eachStep(t *testing.T, span time.Duration, script func(offset time.Duration) sim.Script) (woken int) {
	t.Helper()
	every := request / 2
	if testing.Short() {
		every = 3 * request / 2
	}

	for offset := time.Duration(0); offset <= span; offset += every {
		out := once(t, script(offset))
		if len(out.faults) > 0 {
			t.Errorf("%v", script(offset))
			out.report(t)
			break
		}
		woken += out.tally.Woken
	}

	return woken
}

// The mail must run at once, and not only when a heartbeat has found it.
func TestMailAtEachStepOfFallingAsleep(t *testing.T) {
	t.Parallel()
	const sweep, span = 25 * time.Second, 30 * request
	plays := 0
	woken := eachStep(t, span, func(offset time.Duration) sim.Script {
		plays++

		return quiet([]string{"a"},
			sim.Step{At: 10 * time.Second, Do: sim.Turns, Seat: "s1", How: "steady", Times: 1, For: 5 * time.Second},
			sim.Step{At: sweep - 4*time.Second, Do: sim.Release, Seat: "s1"},
			sim.Step{At: sweep - time.Second, Do: sim.Slow, Node: "a", For: request, Times: 5},
			mailAt(sweep+offset),
			sim.Step{At: sweep + span + 30*request, Do: sim.Runs, Seat: "s1", Times: 1},
		)
	})

	if woken == 0 || woken == plays {
		t.Errorf("%d of %d seats slept first; the mail must come both before and after the seat is asleep", woken, plays)
	}
}

// A second mail comes at each step of waking, alone or with something that befalls the seat.
func TestMailAtEachStepOfWaking(t *testing.T) {
	const first = 20 * time.Second
	for name, step := range map[string]sim.Step{
		"alone":       {Do: sim.Lull},
		"move":        {Do: sim.Move, Seat: "s1", To: "b"},
		"release":     {Do: sim.Release, Seat: "s1"},
		"fence":       {Do: sim.Fence, Seat: "s1"},
		"pause":       {Do: sim.Pause, Seat: "s1", How: "turn", For: 5 * time.Second},
		"stop":        {Do: sim.Leave, Node: "a", For: 5 * time.Second},
		"crash":       {Do: sim.Crash, Node: "a", For: time.Second},
		"restart":     {Do: sim.Crash, Node: "a", How: "in-place", For: time.Second},
		"frozen":      {Do: sim.Stop, Node: "a", How: "uncounted", For: 25 * time.Second},
		"cut":         {Do: sim.Cut, Node: "a", For: 25 * time.Second},
		"lost answer": {Do: sim.Lose, Node: "a", Stream: "CURSOR", How: "answer", Times: 1},
		"late write":  {Do: sim.Late, Node: "a", Stream: "MEMORIES", Times: 1, For: 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			woken := eachStep(t, 15*request, func(offset time.Duration) sim.Script {
				step.At = first + offset

				return quiet([]string{"a"},
					sim.Step{At: 5 * time.Second, Do: sim.Join, Node: "b"},
					sim.Step{At: first - time.Second, Do: sim.Holds, Node: "a", Seat: "s1"},
					sim.Step{At: first - time.Second, Do: sim.Slow, Node: "a", For: request, Times: 5},
					mailAt(first), mailAt(step.At), step,
				)
			})
			if woken == 0 {
				t.Error("no seat woke")
			}
		})
	}
}

// A holder that stands still unnoticed may start turns when it goes on, so its successor must not sleep. Neither may the next, if
// that successor dies before it has fenced the holder.
func TestNoSleepBehindALapsedHolder(t *testing.T) {
	t.Parallel()
	for _, dies := range []bool{false, true} {
		t.Run(fmt.Sprint("successor dies=", dies), func(t *testing.T) {
			steps := []sim.Step{
				{At: 5 * time.Second, Do: sim.Join, Node: "b"},
				{At: 10 * time.Second, Do: sim.Stop, Node: "a", How: "uncounted", For: 40 * time.Second},
				{At: 45 * time.Second, Do: sim.Holds, Node: "b", Seat: "s1"},
			}
			if dies {
				steps = append(steps,
					sim.Step{At: 11 * time.Second, Do: sim.Lose, Node: "b", Stream: "CURSOR", How: "write", Times: 1000},
					sim.Step{At: 33 * time.Second, Do: sim.Crash, Node: "b", How: "in-place", For: time.Second},
				)
			}

			if out := once(t, quiet([]string{"a"}, steps...)); len(out.faults) > 0 {
				out.report(t)
			}
		})
	}
}
