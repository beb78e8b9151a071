package node_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

func TestPlacingFillsSlotsOldestFirst(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.give("t1", "t2", "t3", "t4", "t5")
		d.expectRunning("b:t1", "c:t2")
		d.expectWhy("t5", "waits for room: b, c: all slots are in use; a: seat.sandboxes is 0")

		d.exit("t2", sandbox.Status{Stdout: "two"})
		d.expectRunning("b:t1", "c:t3")
		d.expectReply("t2", `{"outcome":"done","text":"two"}`)

		d.mutate(`cordonNode(id: "c", reason: "a test")`)
		d.exit("t3", sandbox.Status{ExitCode: 3})
		d.expectRunning("b:t1")
		d.expectWhy("t4", "c: cordoned")
		d.expectReply("t3", `{"outcome":"failed","text":"the command exited with code 3"}`)

		d.node.stop()
		d.node = d.join("a", "1")
		d.expectRunning("a:t4", "b:t1")
	})
}

func TestPlacingWaitsAtAPauseAndACap(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.revise("concurrency:", "budget: {turns: {day: 7}}\n    concurrency:") // four mails and three launches
		d.give("t1", "t2", "t3", "t4")
		d.mutate(`pauseSeat(handle: "dev", reason: "a test")`)
		d.join("d", "5")
		d.expectRunning("b:t1", "c:t2")
		d.expectWhy("t3", "paused")

		d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
		d.expectRunning("b:t1", "c:t2", "d:t3")
		d.expectWhy("t4", "turns")
	})
}

func TestPlacingRetriesALostLaunch(t *testing.T) {
	atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
		d.give("t1")
		first := d.lastLaunch("b")
		d.nodes["b"].stop()
		d.Advance(90 * time.Second)
		d.expectRunning("c:t1")

		second := d.lastLaunch("c")
		if second.Launch != 2 || !second.Reseeded || second.Stdin != "t1" {
			t.Errorf("the retry is %+v", second)
		}

		overdue := second.Ref
		overdue.Spec.Timeout = 1
		for i, ref := range []sandbox.Ref{second.Ref, first.Ref, overdue} {
			if recorded, err := (jobstore.Reader{Store: d.Conn}).Recorded(t.Context(), ref); err != nil || recorded != (i == 0) {
				t.Errorf("launch %d: recorded is %v (%v)", i, recorded, err)
			}
		}

		d.machines["c"].Stop(t.Context(), second.Ref)
		d.expectRunning()
		d.expectReply("t1", `"outcome":"lost"`)
	})
}

func TestPlacingReturnsAnAnswerToItsFiles(t *testing.T) {
	atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
		d.give("t1", "t2", "t3", "t4")
		first := d.lastLaunch("b")
		asks := sandbox.Status{State: sandbox.Exited, Question: "Which?"}
		d.exit("t1", asks)
		d.expectRunning("b:t3", "c:t2")

		d.decide(`answerJob(id: %q, text: "This.")`)
		d.exit("t2", sandbox.Status{})
		d.expectRunning("b:t3", "c:t4")

		d.Op.Send(t.Context(), first.Report(sandbox.EventExited, asks).Mail("dev")) // a late copy
		d.Advance(5 * time.Minute)
		d.expectWhy("t1", "b, which has its files")

		d.exit("t3", sandbox.Status{})
		d.expectRunning("b:t1", "c:t4")
		if second := d.lastLaunch("b"); second.ID != first.ID || second.Reseeded || second.Answer != "This." {
			t.Errorf("the second launch is %+v", second)
		}
	})
}

func TestPlacingWaitsWhileAPersonHasTheConversation(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.give("t1", "t2", "t3", "t4")
		d.mutate(`takeConversation(handle: "dev", conversation: "t3")`)
		d.exit("t1", sandbox.Status{})
		d.expectRunning("b:t4", "c:t2")

		d.mutate(`returnConversation(handle: "dev", conversation: "t3")`)
		d.exit("t2", sandbox.Status{})
		d.expectRunning("b:t4", "c:t3")
	})
}

func TestPlacingFollowsARevision(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.revise("placement: any", "placement: {node: c}")
		d.give("t1", "t2")
		d.expectRunning("c:t1")

		d.revise("placement: any", "placement: {labels: {pool: gpu}}")
		d.expectWhy("t2", "no live node")

		d.revise("placement: any,", "")
		d.expectRunning("a:t2", "c:t1")
	})
}

func TestPlacingEndsWithItsJobs(t *testing.T) {
	tasks := []string{"t3", "t2", "t1"} // the queued one first
	for name, end := range map[string]func(*placingDesk){
		"cancelled": func(d *placingDesk) {
			for _, task := range tasks {
				d.mutate(`cancelJob(id: %q)`, d.jobs[task])
			}
		},
		"erased": func(d *placingDesk) {
			for _, task := range tasks {
				d.graphql(`mutation {erase(sender: "chat:`+task+`", reason: "a test") {__typename}}`, "Erasure")
				d.Advance(time.Minute)
			}
			if left := d.History(events.StreamMemories, d.Subjects.Job("dev", "*")); len(left) > 0 {
				d.t.Errorf("%d records are left", len(left))
			}
		},
		"retired": (*placingDesk).retire,
	} {
		t.Run(name, func(t *testing.T) {
			atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
				d.give("t1", "t2", "t3")
				d.expectRunning("b:t1", "c:t2")

				end(d)
				d.expectRunning()
				d.graphql(`{jobs(states: [RUNNING]) {edges {node {id}}}}`, `"edges":\[\]`)
				for node, machine := range d.machines {
					if len(machine.Live()) > 0 || len(machine.Launches()) > 1 {
						t.Errorf("%s has %v, and has launched %v", node, machine.Live(), machine.Launches())
					}
				}
			})
		})
	}
}

func TestPlacingStopsALostLaunchBeforeItsRetry(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.give("t1")
		d.machines["b"].Silence(true)
		d.Advance(2 * time.Minute)
		d.expectWhy("t1", "has not been stopped")

		d.mutate(`cordonNode(id: "b", reason: "a test")`)
		d.Advance(time.Minute)
		d.expectRunning("c:t1")
	})
}

func TestPlacingChargesALaunchThatNeverExits(t *testing.T) {
	for name, end := range map[string]func(*placingDesk){
		"silent": func(d *placingDesk) { d.nodes["b"].stop() },
		"missing": func(d *placingDesk) {
			d.machines["b"].Run = nil
			d.machines["b"].Stop(t.Context(), d.lastLaunch("b").Ref)
		},
		"retired": (*placingDesk).retire,
	} {
		t.Run(name, func(t *testing.T) {
			atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
				d.machines["b"].Run = func(sandboxtest.Launch) (time.Duration, sandbox.Status) {
					return time.Hour, sandbox.Status{Usage: []byte(`{"input_tokens":4321}`)}
				}
				d.give("t1")
				d.expectRunning("b:t1")

				end(d)
				d.Advance(2 * time.Minute)
				charged := slices.ContainsFunc(d.History(events.StreamUsage), func(r events.Recorded) bool {
					e, is := r.Event.(events.UsageCharged)
					return is && e.Total.Input == 4321
				})
				if !charged {
					t.Error("the launch was not charged")
				}
			})
		})
	}
}

func TestPlacingLaunchesNothingThatEndsDuringItsReservation(t *testing.T) {
	for name, end := range map[string]func(*placingDesk){
		"cancelled": func(d *placingDesk) { d.mutate(`cancelJob(id: %q)`, d.jobs["t1"]) },
		"taken":     func(d *placingDesk) { d.mutate(`takeConversation(handle: "dev", conversation: "t1")`) },
		"erased": func(d *placingDesk) {
			d.graphql(`mutation {erase(sender: "chat:t1", reason: "a test") {__typename}}`, "Erasure")
			d.Advance(time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
				d.slow.Store(true)
				d.give("t1")
				d.Advance(300 * time.Millisecond)

				end(d)
				d.expectRunning()
			})
		})
	}
}

func TestPlacingDoesNotLoseALaunchThatIsStarting(t *testing.T) {
	atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
		d.deaf.Store(true)
		d.give("t1")
		d.expectRunning()

		d.deaf.Store(false)
		d.expectRunning("b:t1")
		if j := d.job("t1"); j.Sandbox.Launch != 1 {
			t.Errorf("it took %d launches", j.Sandbox.Launch)
		}
	})
}

func TestPlacingGivesUpANodeThatIsGoneForLong(t *testing.T) {
	atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
		d.revise("lost_after: 1m", "lost_after: 15m")
		d.give("t1")
		d.nodes["b"].stop()
		d.Advance(30 * time.Minute)
		d.expectRunning("c:t1")

		if j := d.job("t1"); len(j.Stop) > 0 {
			t.Errorf("an erasure would still wait for %v", j.Stop)
		}
	})
}

const proxiedAndCapped = "model_provider: openai}\n    confine: bwrap\n    network: none\n    budget: {tokens: {day: 1M}}"

func TestPlacingGivesAStrangerOneAllowance(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.revise("timeout: 1h}", proxiedAndCapped)
		d.party = allowance.Party{Kind: allowance.Address, Seat: "dev", ID: "greedy"}.String()
		d.give("t1")
		d.party = allowance.Party{Kind: allowance.Address, Seat: "other", ID: "greedy"}.String()
		d.give("t2")
		d.party = ""
		d.give("t3")
		d.expectRunning("b:t1", "c:t3")

		d.exit("t1", sandbox.Status{Stdout: "paid for", Usage: []byte(`{"input_tokens":300000}`)})
		d.expectReply("t1", "paid for")
		d.expectReply("t2", "is used up")

		d.give("t4")
		d.expectRunning("b:t4", "c:t3")
	})
}

func TestPlacingChargesACancelledLaunchBeforeTheSendersNext(t *testing.T) {
	atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
		d.revise("timeout: 1h}", proxiedAndCapped)
		d.party = allowance.Party{Kind: allowance.Address, Seat: "dev", ID: "greedy"}.String()
		d.give("t1", "t2")
		first := d.lastLaunch("b")

		d.machines["b"].Silence(true)
		d.mutate(`cancelJob(id: %q)`, first.Job)
		d.expectRunning()

		named := slices.ContainsFunc(d.History(events.StreamUsage), func(r events.Recorded) bool {
			e, is := r.Event.(events.UsageCharged)
			return is && e.Attempt == first.Job+".1."+first.ID+".unknown"
		})
		if !named {
			t.Error("no charge names the launch and its sandbox")
		}

		d.expectWhy("t2", "another task of its sender")
		d.machines["b"].Silence(false)
		d.Until(func() bool { return !d.job("t2").Queued })
	})
}
