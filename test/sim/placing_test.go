package sim_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

const (
	placingTasks = 24
	placingFor   = 2 * time.Minute // while tasks and faults come
)

// hardPlacings are the cases that ten seeds must reach.
var hardPlacings = []string{
	"lost reserve request", "late reserve request", "lost reserve answer", "late reserve answer",
	"lost start request", "late start request", "lost start answer", "late start answer",
	"launch that started late", "error after a start",
	"killed holder", "killed host", "frozen holder", "frozen host", "retry", "question", "cancel in the queue", "cancel of a launch",
}

// TestSeedsStartEachLaunchOnce: two seats place sandboxes on four nodes, while requests and answers are lost or late, and
// holders and hosts die or freeze. A launch starts at most once, on its recorded node, and every task ends.
func TestSeedsStartEachLaunchOnce(t *testing.T) {
	playPlacers(t, []string{"launch", "task that is done"}, hardPlacings, func(_ *testing.T, w *placers) []string { return w.play() })
}

// playPlacers plays each seed in a new fleet. Together the seeds must reach the wanted cases, and ten of them also the hard ones.
func playPlacers(t *testing.T, wanted, hard []string, play func(*testing.T, *placers) (faults []string)) {
	seen := map[string]int{}
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newPlacers(t, n, 15*time.Second)
				if faults := play(t, w); len(faults) > 0 {
					outcome{faults: faults, log: w.story()}.report(t)
				}
				for what, times := range w.launches.seen {
					seen[what] += times
				}
			})
		})
	}

	t.Logf("%d seeds: %v", *seeds, seen)
	if *seeds >= 10 {
		wanted = append(wanted, hard...)
	}
	for _, what := range wanted {
		if seen[what] == 0 && !t.Failed() {
			t.Errorf("these seeds prove little: the judge saw no %s", what)
		}
	}
}

func placingTask(i int) (seat, id string) { return fmt.Sprint("s", i%2), fmt.Sprintf("task-%02d", i) }

// play runs the fleet to its end, and returns what went wrong.
func (w *placers) play() []string {
	for _, id := range "abcd" {
		w.join(string(id))
	}
	w.f.Advance(w.f.TTL)

	w.plan()
	w.until(time.Now().Add(placingFor + time.Minute)) // by then each incident is over
	w.healed.Store(true)
	for began := time.Now(); w.unfinished() != "" && time.Since(began) < workWithin; w.f.Advance(time.Second) {
		w.decide(false)
	}
	w.f.Advance(65 * time.Second) // the last late messages arrive
	w.checkTasks()

	return w.verdict()
}

// verdict stops the fleet, and returns what went wrong.
func (w *placers) verdict() []string {
	for _, p := range w.all {
		w.acts.Go(func() { _ = p.Stop() }) // a killed one ends with an error
	}
	w.acts.Wait()

	faults := slices.Concat(w.launches.faults, w.found())
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, v := range w.audited().Violations {
		faults = append(faults, fmt.Sprintf("audit: %v", v))
	}

	return faults
}

// plan schedules the tasks, in bursts that overfill the slots, and the incidents and decisions.
func (w *placers) plan() {
	const burst = 12
	for i := range placingTasks {
		seat, id := placingTask(i)
		w.after(time.Duration(i/burst)*time.Minute, func() {
			w.store(events.Mail{
				Handle: seat, Mailbox: events.Inbox, ID: id, Conversation: id, Type: events.TaskAssigned, Time: time.Now(), Data: fmt.Appendf(nil, "%q", id),
			})
		})
	}

	for i := range 8 {
		draw := drawFor(w.script.Seed, "incident", i)
		at := time.Duration(draw.Int64N(int64(placingFor)))
		if i < placingTasks/burst { // between the steps of a burst's first placings
			at = time.Duration(i)*time.Minute + time.Duration(draw.Int64N(int64(60*hop)))
		}
		w.after(at, func() { w.incident(draw) })
	}

	for at := time.Second; at < placingFor; at += 5 * time.Second {
		w.after(at, func() { w.decide(true) })
	}
}

// incident does something to a node, for less than a minute.
func (w *placers) incident(draw *rand.Rand) {
	w.strike(w.nodes[string(rune('a'+draw.IntN(4)))], draw)
}

// strike is an incident of a chosen process.
func (w *placers) strike(p *process, draw *rand.Rand) {
	if !p.running() || p.stopped {
		return
	}

	verbs := []sim.Verb{sim.Crash, sim.Crash, sim.Stop, sim.Stop, sim.Cut, sim.Lose, sim.Late, sim.Move}
	s := sim.Step{
		Do: verbs[draw.IntN(len(verbs))], Node: p.ID, For: 900 * time.Millisecond << draw.IntN(7), Stream: string(events.StreamMemories), Times: 3,
	}
	w.suffer(p, s, draw)
}

// suffer lets a step befall a process that runs.
func (w *placers) suffer(p *process, s sim.Step, draw *rand.Rand) {
	role := "host"
	if len(p.Held()) > 0 {
		role = "holder"
	}
	w.note(fmt.Sprintf("%s: the %s %s, for %v", s.Do, role, p.ID, s.For))

	switch s.Do {
	case sim.Crash:
		w.launches.saw("killed " + role)
		p.kill()
		if draw.IntN(2) == 0 {
			w.note(p.ID + " loses its sandboxes")
			delete(w.disks, p.ID)
		}
		w.after(s.For, func() { w.join(p.ID) })
	case sim.Stop:
		w.launches.saw("frozen " + role)
		w.befall(p, s)
	case sim.Move:
		w.ask(s.Do, operation.MoveSeat{Handle: fmt.Sprint("s", draw.IntN(2)), To: p.ID})
	default:
		w.befall(p, s)
	}
}

// decide answers some questions. Cancelling has to stop with the faults, or it would end the jobs that hang.
func (w *placers) decide(mayCancel bool) {
	for i, j := range w.launches.open() {
		draw := drawFor(w.script.Seed, "decide", i, time.Now().Unix())
		switch {
		case mayCancel && draw.IntN(60) == 0:
			w.ask("cancel", operation.DecideJob{ID: j.ID(), Verb: "cancel", Admin: true})
		case j.State == events.JobWaiting && draw.IntN(2) == 0:
			w.ask("answer", operation.DecideJob{ID: j.ID(), Verb: "answer", Text: "main", Launch: j.Sandbox.Launch, Admin: true})
		}
	}
}

// lastCompletion returns that of a task's job, or the zero value.
func (w *placers) lastCompletion(seat, id string) (last events.TurnCompleted) {
	if first, _, _ := w.f.Op.Completed(w.ctx, seat, id); first.Next != "" {
		last, _, _ = w.f.Op.Completed(w.ctx, seat, first.Next)
	}

	return last
}

// unfinished says what the fleet still has to do, or returns "".
func (w *placers) unfinished() string {
	if open := w.launches.open(); len(open) > 0 {
		return fmt.Sprintf("%d jobs are open; the oldest is %+v", len(open), open[0])
	}

	for i := range placingTasks {
		if seat, id := placingTask(i); w.lastCompletion(seat, id).Outcome == "" {
			return id + " has not ended"
		}
	}

	return ""
}

// checkTasks checks that each task was cancelled, was lost, has timed out, or has its own result.
func (w *placers) checkTasks() {
	if why := w.unfinished(); why != "" {
		w.fault("%v after all was well again: %s", workWithin, why)
		return
	}

	for i := range placingTasks {
		seat, id := placingTask(i)
		c := w.lastCompletion(seat, id)
		var reply struct {
			Text    string
			Outcome events.JobOutcome
		}
		_ = json.Unmarshal(c.Reply, &reply) // a cancelled job has no reply

		switch {
		case c.Outcome == events.OutcomeStopped:
		case reply.Outcome == events.JobLost, reply.Outcome == events.JobTimeout, reply.Outcome == events.JobDone && strings.HasPrefix(reply.Text, id):
			w.launches.saw("task that is " + string(reply.Outcome))
		default:
			w.fault("%s ended as %s: %s%s", id, c.Outcome, c.Reply, c.Why)
		}
	}
}
