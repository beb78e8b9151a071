package sim_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/test/sim"
)

// These tests have the default lease and lost_after, in virtual time.
const (
	defaultTTL       = 45 * time.Second
	defaultLostAfter = 15 * time.Minute

	withCheckpoint = "timeout: 2h, checkpoint: 5s"
	withoutRetry   = "timeout: 2h, retries: 0"
)

// A lossStory is a fleet of four nodes without random faults, each of which hosts the launch for one issue.
type lossStory struct {
	*continuers
	t *testing.T
}

// playLoss runs a story. If bundles is true, the commands have exited and their work awaits its push.
func playLoss(t *testing.T, keys string, bundles bool, story func(lossStory)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := lossStory{newContinuers(t, newPlacers(t, 1, defaultTTL), keys), t}
		w.healed.Store(true)
		w.keepBundles.Store(bundles)
		w.takes = func() time.Duration {
			if bundles {
				return 20 * time.Second
			}
			return time.Hour
		}

		for _, id := range "abcd" {
			w.join(string(id))
		}
		w.pass(4 * time.Minute) // so that the nodes' claims are older than two lease TTLs
		for range 4 {
			w.hub.SetLabel(w.hub.Add(forgetest.Issue{By: "ada", Title: "A bug", Body: "Fix it."}), "ada")
		}
		w.pass(67 * time.Second)

		story(w)
		for _, p := range w.all {
			p.heal()
		}
		for _, fault := range w.verdict() {
			t.Error(fault)
		}
	})
}

func (w lossStory) pass(d time.Duration) { w.until(time.Now().Add(d)) }

// nodeOf returns the node that is the "holder" of the seat, the "waiter", or only a "host".
func (w lossStory) nodeOf(role string) string {
	holder := w.jobs(owes)[0].Owner.NodeID()
	waiter, err := w.f.Op.Lease(w.ctx, events.Lease{Kind: events.KindWorker, ID: "sandbox-waiter"})
	if err != nil {
		w.t.Error(err)
	}

	nodes := map[string]string{"holder": holder, "waiter": waiter.Owner.NodeID()}
	for _, id := range []string{"a", "b", "c", "d"} {
		if id != holder && id != nodes["waiter"] {
			nodes["host"] = id
		}
	}

	return nodes[role]
}

// takeAway lets something befall a node, and returns the id of the job that it hosts. A killed node keeps its sandboxes.
func (w lossStory) takeAway(node string, verb sim.Verb, d time.Duration) (id string) {
	for _, j := range w.jobs(func(j job.Record) bool { return j.Sandbox.Node == node }) {
		id = j.ID()
	}

	if verb == sim.Crash {
		w.nodes[node].kill()
		w.after(d, func() { w.join(node) })
	} else {
		w.befall(w.nodes[node], sim.Step{Do: verb, For: d})
	}

	return id
}

func (w lossStory) job(id string) (found job.Record) {
	for _, found = range w.jobs(func(j job.Record) bool { return j.ID() == id }) {
		break
	}

	return found
}

func (w lossStory) expectNoLoss() {
	w.t.Helper()
	if kept := w.jobs(func(j job.Record) bool { return j.Lost == 0 && j.State == events.JobRunning }); len(kept) != 4 {
		w.t.Errorf("only %d of 4 jobs still have their first launch", len(kept))
	}
}

func TestARunContinuesWithinTwoMinutes(t *testing.T) {
	for _, verb := range []sim.Verb{sim.Crash, sim.Stop, sim.Cut} {
		for _, role := range []string{"host", "holder", "waiter"} {
			for _, bundles := range []bool{false, true} {
				t.Run(fmt.Sprint(verb, " of the ", role, ", bundles=", bundles), func(t *testing.T) {
					playLoss(t, withCheckpoint, bundles, func(w lossStory) { w.expectQuickRetry(w.nodeOf(role), verb) })
				})
			}
		}
	}
}

func (w lossStory) expectQuickRetry(node string, verb sim.Verb) {
	began := time.Now()
	id := w.takeAway(node, verb, never)
	w.pass(2 * time.Minute)

	r := w.runOf(id, 2)
	if r == nil || r.Node == node || len(r.Checkpoint) == 0 {
		w.t.Errorf("the retry is %+v, and the job says %q", r, w.job(id).Why)
		return
	}

	w.t.Logf("it continues after %v", r.began.Sub(began))
	if stops := w.job(id).Stop; len(stops) == 0 || stops[0].Launch != 1 {
		w.t.Errorf("the holder has given up the lost launch's stop: %v", stops)
	}
}

// endNode is takeAway for a kill of which the node's witness tells.
func (w lossStory) endNode(node string, d time.Duration) (id string) {
	p := w.nodes[node]
	id = w.takeAway(node, sim.Crash, d)
	for _, other := range w.nodes {
		if other.running() {
			go other.Up().Host().Ended(w.ctx, secretOf(p.Node))
		}
	}

	return id
}

func TestARunContinuesSoonAfterItsNodeHasEnded(t *testing.T) {
	for _, role := range []string{"host", "holder", "waiter"} {
		for _, bundles := range []bool{false, true} {
			t.Run(fmt.Sprint(role, ", bundles=", bundles), func(t *testing.T) {
				playLoss(t, withCheckpoint, bundles, func(w lossStory) {
					began := time.Now()
					id := w.endNode(w.nodeOf(role), never)
					w.pass(20 * time.Second)

					r := w.runOf(id, 2)
					if r == nil || len(r.Checkpoint) == 0 {
						w.t.Errorf("the retry is %+v, and the job says %q", r, w.job(id).Why)
						return
					}
					w.t.Logf("it continues after %v", r.began.Sub(began))
				})
			})
		}
	}
}

func TestARunOutlastsTheRestartOfItsEndedNode(t *testing.T) {
	for _, role := range []string{"host", "holder"} {
		playLoss(t, withCheckpoint, false, func(w lossStory) {
			w.endNode(w.nodeOf(role), job.RestartGrace-3*time.Second)
			w.pass(2 * time.Minute)
			w.expectNoLoss()
		})
	}
}

func TestALostLaunchIsStoppedWhenItsHostReturns(t *testing.T) {
	playLoss(t, withCheckpoint, false, func(w lossStory) {
		id := w.takeAway(w.nodeOf("waiter"), sim.Stop, 3*time.Minute)
		w.pass(3*time.Minute + 40*time.Second)

		if j := w.job(id); len(j.Stop) > 0 || j.Sandbox.Launch != 2 || len(w.runOf(id, 1).disk.Live()) > 0 {
			w.t.Errorf("launch %d runs, and %v are still to be stopped", j.Sandbox.Launch, j.Stop)
		}
	})
}

func TestAQuickLossChargesWhatTheCommandHasStated(t *testing.T) {
	for _, role := range []string{"host", "holder"} {
		playLoss(t, withCheckpoint, false, func(w lossStory) {
			if w.nodeOf("holder") == w.nodeOf("waiter") { // one of the two has to survive
				w.ask(sim.Move, operation.MoveSeat{Handle: "s0", To: w.nodeOf("host")})
				w.pass(time.Minute)
			}

			id := w.takeAway(w.nodeOf(role), sim.Crash, never)
			w.pass(150 * time.Second)

			var charged int64
			for _, r := range w.f.History(events.StreamUsage) {
				for _, e := range events.ChargesOf(r.Event) {
					if e.Attempt == id+".1.usage" {
						charged = e.Total.Input
					}
				}
			}
			if charged != statedTokens {
				t.Errorf("after the loss of the %s, %d tokens are charged, want %d", role, charged, statedTokens)
			}
		})
	}
}

func TestARestartLosesNoLaunch(t *testing.T) {
	for _, bundles := range []bool{false, true} {
		for _, role := range []string{"host", "holder"} {
			playLoss(t, withCheckpoint, bundles, func(w lossStory) {
				w.takeAway(w.nodeOf(role), sim.Crash, 70*time.Second)
				w.pass(3 * time.Minute)
				w.expectNoLoss()
			})
		}
	}
}

func TestAnOutageOfAllLosesNoLaunch(t *testing.T) {
	for _, verb := range []sim.Verb{sim.Crash, sim.Cut} {
		for _, bundles := range []bool{false, true} {
			playLoss(t, withCheckpoint, bundles, func(w lossStory) {
				late := w.nodeOf("host")
				for _, node := range []string{"a", "b", "c", "d"} {
					away := 5 * time.Minute
					if node == late {
						away += time.Minute
					}
					w.takeAway(node, verb, away)
				}

				w.pass(8 * time.Minute)
				w.expectNoLoss()
			})
		}
	}
}

func TestTheLastLaunchGetsItsLostAfter(t *testing.T) {
	playLoss(t, withoutRetry, false, func(w lossStory) {
		w.takeAway(w.nodeOf("host"), sim.Stop, 5*time.Minute)
		w.pass(6 * time.Minute)
		w.expectNoLoss()
	})
}

// TestLostAfterIsWaitedOnce: whoever measures a host's absence, and whenever that process has started, does not begin anew.
func TestLostAfterIsWaitedOnce(t *testing.T) {
	meanwhile := map[string]func(lossStory){
		"nothing happens":    func(lossStory) {},
		"the holder changes": func(w lossStory) { w.takeAway(w.nodeOf("holder"), sim.Crash, 2*time.Minute) },
		"the waiter changes": func(w lossStory) { w.takeAway(w.nodeOf("waiter"), sim.Crash, 2*time.Minute) },
		"the holder's node restarts": func(w lossStory) {
			holder := w.nodeOf("holder")
			w.takeAway(holder, sim.Crash, time.Second)
			w.after(90*time.Second, func() { w.ask(sim.Move, operation.MoveSeat{Handle: "s0", To: holder}) })
		},
	}

	for name, happen := range meanwhile {
		for _, bundles := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", bundles=", bundles), func(t *testing.T) {
				playLoss(t, withoutRetry, bundles, func(w lossStory) { w.expectOneWait(happen) })
			})
		}
	}
}

func (w lossStory) expectOneWait(meanwhile func(lossStory)) {
	id := w.takeAway(w.nodeOf("host"), sim.Crash, never)
	w.after(10*time.Minute, func() { meanwhile(w) })
	w.pass(defaultLostAfter - defaultTTL/3)
	w.expectNoLoss()

	w.pass(2 * time.Minute)
	if j := w.job(id); j.Outcome == "" || len(j.Stop) > 0 {
		w.t.Errorf("the job says %q, and an erasure would wait for %v", j.Why, j.Stop)
	}
}
