package node_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

const attestedFix = `{"new":"main+fix","old":"","ref":"` + firstBranch + `","repository":"` + forgetest.GitHubRepository + `"}`

var errForgeDown = errors.New("the forge is down")

func TestPublishingContinuesOnOneBranch(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)
		d.expectReply(firstIssue, `"pull_request":"https://`)
		d.expectAttested(attestedFix, "made")

		d.remote.Commit(firstBranch, "hers")
		d.comment()
		d.exit(firstIssue, sandbox.Status{Stdout: "test", Question: "Is one enough?"})
		d.expectForge("main+fix+hers+test", 1)
		d.expectReply(firstIssue, "Is one enough?")

		for _, l := range d.machines["b"].Launches() {
			if strings.Count(l.Stdin, d.issue.Body) != 1 {
				t.Errorf("a brief does not have the issue once: %s", l.Stdin)
			}
		}
	})
}

func TestPublishingNeedsWorkThatMayBePushed(t *testing.T) {
	for reply, status := range map[string]sandbox.Status{
		"made no change":     {},
		"exited with code 1": {Stdout: "fix", ExitCode: 1},
		`"failed","text":"Nothing was pushed: it is protected`: {Stdout: "fix"},
	} {
		t.Run(reply, func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.failAt(mirrortest.Stage, &job.DeclinedError{Why: "it is protected"})
				d.exit(firstIssue, status)
				d.expectForge("", 0)
				d.expectReply(firstIssue, reply)
			})
		})
	}
}

func TestPublishingIsOnlyForIssues(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.give("t1")
		d.exit("t1", sandbox.Status{Stdout: "fix"})
		d.expectReply("t1", `{"outcome":"done","text":"fix"}`)
		if p := d.lastLaunch("c").Push; p != (events.JobPush{Start: mirrortest.Base}) || d.begun(mirrortest.Push) > 0 {
			t.Errorf("the checkout was %+v, and there were %d pushes", p, d.begun(mirrortest.Push))
		}
	})
}

// unwanting has the ways in which work on the first issue stops being wanted.
var unwanting = map[string]func(*publishingDesk){
	"cancelled": (*publishingDesk).cancel,
	"taken":     (*publishingDesk).take,
	"closed":    func(d *publishingDesk) { d.hub.Change(d.issue, func() { d.issue.Closed = true }) },
	"moved":     func(d *publishingDesk) { d.revise("github.example", "other.example") },
	"dropped":   func(d *publishingDesk) { d.revise("repository:", "#") },
	"erased": func(d *publishingDesk) {
		d.graphql(`mutation {erase(sender: "repository:ada", reason: "a test") {__typename}}`, "Erasure")
		synctest.Wait()
	},
}

func TestPublishingStopsWhenUnwanted(t *testing.T) {
	for name, end := range unwanting {
		for step, head := range map[string]string{mirrortest.Stage: "", mirrortest.Push: "main+fix"} {
			t.Run(name+" at "+step, func(t *testing.T) {
				atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
					d.during(step, d.fix, func() { end(d) })
					d.expectForge(head, 0)
				})
			})
		}

		t.Run(name+" before a launch", func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.remote.Commit(firstBranch, "hers")
				d.during(mirrortest.Read, d.fix, func() {
					d.mutate(`pauseSeat(handle: "dev", reason: "a test")`)
					d.Advance(time.Second)
				})
				d.Until(func() bool { return d.job(firstIssue).Queued })

				end(d)
				d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
				d.expectRunning()
			})
		})
	}
}

func TestPublishingRevivesNoCancelledJob(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.during(mirrortest.Read, d.fix, func() {
			d.cancel()
			d.expectRunning() // its bundle is gone, which would call for another launch
		})
		d.expectRunning()
		if j := d.job(firstIssue); j.State != events.JobEnded || j.Lost > 0 {
			t.Errorf("the job is %+v", j)
		}
	})
}

func TestPublishingIsNotRepeatedUnderANewHandle(t *testing.T) {
	for name, c := range map[string]struct {
		end      func(*publishingDesk)
		launches int
	}{
		"answered":  {(*publishingDesk).fix, 1},
		"cancelled": {unwanting["cancelled"], 1},
		"running":   {func(*publishingDesk) {}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
				c.end(d)
				d.Advance(time.Minute)
				d.retire()
				d.Advance(time.Minute)

				launches := 0
				for _, machine := range d.machines {
					launches += len(machine.Launches())
				}
				if launches != c.launches {
					t.Errorf("there were %d launches, want %d", launches, c.launches)
				}
			})
		})
	}
}

func TestPublishingNamesItsEventsInARetirement(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.hub.Do(func() { d.hub.Fail["/comments POST"] = http.StatusForbidden })
		d.fix()
		d.Until(func() bool { return d.job(firstIssue).Post != "" })
		d.revise("handle: dev", "handle: next")
		d.Advance(10 * time.Second)

		d.hub.Do(func() { clear(d.hub.Fail) })
		if err := (&sandboxFleet{t: t, a: d.node.twin}).operate(retireDev); err != nil {
			t.Fatal(err)
		}
		d.Advance(10 * time.Minute)

		d.hub.Do(func() {
			if replies := d.hub.Issues[1].Comments; len(replies) == 0 || !strings.Contains(replies[0].Text, " label/") {
				t.Errorf("the replies are %v", replies)
			}
		})
	})
}

func TestPublishingEndsWithItsSeat(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.failAt(mirrortest.Push, errForgeDown)
		d.fix()
		d.expectRunning()

		d.retire()
		d.on(mirrortest.Push, nil)
		d.expectForge("", 0)
		if j := d.job(firstIssue); j.End != events.JobSeatRemoved || j.Push != (events.JobPush{}) {
			t.Errorf("the job is %+v", j)
		}
	})
}

// The attestation is the last write before a push, so only the fence sees what happens during it.
func TestPublishingChecksTheFenceLast(t *testing.T) {
	for name, end := range map[string]func(*publishingDesk){
		"cancelled": (*publishingDesk).cancel,
		"lapsed":    func(d *publishingDesk) { d.node.twin.Clock.Ahead(d.TTL) },
	} {
		t.Run(name, func(t *testing.T) {
			atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
				d.during(mirrortest.Stage, d.fix, func() {
					d.node.twin.Conn.Faults.Slow(events.StreamFleet, d.Subjects.Call("dev"), 1, 20*time.Millisecond)
				})
				d.Advance(10 * time.Millisecond)
				end(d)
				d.Advance(20 * time.Millisecond)

				d.expectAttested(attestedFix, "refused")
				if d.begun(mirrortest.Push) > 0 {
					t.Error("the commit was pushed")
				}
			})
		})
	}
}

// A holder that gets no answer to an attestation refuses the push at once, although the attestation may still arrive.
func TestPublishingRefusesAPushWhoseAttestationIsLate(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		calls := d.Subjects.Call("dev")
		d.during(mirrortest.Stage, d.fix, func() {
			d.node.twin.Conn.Faults.LandLate(events.StreamFleet, calls, 1, 20*time.Millisecond)
			d.failAt(mirrortest.Read, errForgeDown) // so that no later try gets as far as a push
		})
		d.Advance(30 * time.Millisecond)

		d.expectAttested(attestedFix, "refused")
		first := d.History(events.StreamFleet, calls)[0].Event
		if _, concluded := first.(events.CallConcluded); !concluded {
			t.Errorf("the first event is %+v, want the refusal", first)
		}
		if d.begun(mirrortest.Push) > 0 {
			t.Error("the commit was pushed")
		}
	})
}

func TestPublishingStopsBeforeAnErasureHasEndedItsJob(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		faults := d.node.twin.Conn.Faults
		d.during(mirrortest.Stage, d.fix, func() { faults.Slow(events.StreamFleet, d.Subjects.Call("dev"), 1, time.Second) })
		synctest.Wait()

		faults.DropWrite(events.StreamMemories, d.Subjects.Job("dev", "*"), 1e6)
		unwanting["erased"](d)
		d.expectForge("", 0)
	})
}

func TestPublishingStopsBeforeACancellationHasEndedItsJob(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.during(mirrortest.Stage, d.fix, func() {
			synctest.Wait()
			d.node.Worker().Cancelled = func(string) (string, error) { return cancelledByOps.why, nil }
		})
		d.expectForge("", 0)
	})
}

func TestPublishingWaitsForItsRecordAndAttestation(t *testing.T) {
	for _, stream := range []events.Stream{events.StreamMemories, events.StreamFleet} {
		t.Run(string(stream), func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.during(mirrortest.Stage, d.fix, func() {
					for _, subject := range []string{d.Subjects.Job("dev", "*"), d.Subjects.Call("dev")} {
						d.node.twin.Conn.Faults.DropWrite(stream, subject, 1e6)
					}
				})
				d.expectForge("", 0)
			})
		})
	}
}

func TestPublishingGoesOnWhenTheConversationIsReturned(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.revise("concurrency: 10", "concurrency: 1")
		d.take()
		d.fix()
		d.expectForge("", 0)
		d.expectWhy(firstIssue, "has taken the conversation")
		if d.begun(mirrortest.Stage) > 0 {
			t.Error("the bundle was fetched in vain")
		}

		d.give("t1") // other work goes on
		d.mutate(`returnConversation(handle: "dev", conversation: %q)`, firstIssue)
		d.expectForge("main+fix", 1)
		d.expectReply(firstIssue, "Pushed")
	})
}

func TestPublishingTakesUpAnInterruptedPullRequest(t *testing.T) {
	for name, interrupt := range map[string]func(*publishingDesk){
		"revised": func(d *publishingDesk) { d.revise("poll: 5s", "poll: 6s") },
		"cancelled": func(d *publishingDesk) {
			d.cancel()
			d.hub.Do(func() { clear(d.hub.Fail) })
			d.expectForge("main+fix", 0)
			d.comment()
			d.exit(firstIssue, sandbox.Status{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.hub.Do(func() { d.hub.Fail["/pulls POST"] = http.StatusBadGateway })
				d.fix()
				d.expectRunning()

				interrupt(d)
				d.hub.Do(func() { clear(d.hub.Fail) })
				d.expectReply(firstIssue, "pull_request")
				d.expectForge("main+fix", 1)
			})
		})
	}
}

func TestPublishingSuccessorFindsTheCommit(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.on(mirrortest.Push, func(_ events.JobPush, do func() error) error {
			d.failAt(mirrortest.Read, errForgeDown)
			return errors.Join(do(), errForgeDown)
		})
		d.fix()
		d.expectRunning()
		d.node.stop()
		d.nodes["b"].stop()

		d.remote.Commit(firstBranch, "hers")
		d.on(mirrortest.Read, nil)
		d.node = d.join("a", "0")
		d.expectForge("main+fix+hers", 1)
		d.expectAttested(attestedFix) // its outcome stays unknown
		if j := d.job(firstIssue); j.Sandbox.Launch != 1 || j.Outcome != events.JobDone {
			t.Errorf("the job is %+v", j)
		}
	})
}

func TestPublishingRefusesAnotherCommit(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.failAt(mirrortest.Push, errForgeDown)
		d.fix()
		d.expectRunning()

		d.exit(firstIssue, sandbox.Status{Stdout: "other"})
		d.on(mirrortest.Push, nil)
		d.expectForge("", 0)
		d.expectReply(firstIssue, "The push of main+fix was given up")
	})
}

func TestPublishingIsRedoneWithinItsRetries(t *testing.T) {
	for why, spoil := range map[string]func(*publishingDesk){
		"changed the branch": func(d *publishingDesk) {
			d.remote.Commit(firstBranch, "hers")
			d.fix()
		},
		"no longer has the commit": func(d *publishingDesk) {
			d.failAt(mirrortest.Stage, gitmirror.ErrStartLost)
			d.fix()
		},
		"was lost": func(d *publishingDesk) {
			d.during(mirrortest.Read, d.fix, func() { d.machines["b"].Stop(d.t.Context(), d.lastLaunch("b").Ref) })
		},
	} {
		t.Run(why, func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				for _, running := range [][]string{{"b:" + firstIssue}, nil} {
					spoil(d)
					d.expectRunning(running...)
				}
				d.expectReply(firstIssue, why)
			})
		})
	}
}

func TestPublishingGivesUpAfterRejections(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.failAt(mirrortest.Push, gitmirror.ErrRejected)
		d.fix()
		d.expectRunning()
		d.expectWhy(firstIssue, "rejected")

		d.remote.Commit(firstBranch, "hers") // the next launch counts anew
		d.expectRunning("b:" + firstIssue)
		before := d.begun(mirrortest.Push)
		d.fix()
		d.expectReply(firstIssue, "rejected")
		d.expectAttested("failed")

		if pushes := d.begun(mirrortest.Push) - before; pushes != 4 {
			t.Errorf("%d pushes", pushes)
		}
	})
}

func TestPublishingSparesAFailingForge(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.failAt(mirrortest.Push, errForgeDown)
		d.fix()
		d.Advance(10 * time.Minute)
		d.expectWhy(firstIssue, "publishes its work: the forge is down")
		if pushes := d.begun(mirrortest.Push); pushes > 25 {
			t.Errorf("%d pushes", pushes)
		}

		d.on(mirrortest.Push, nil)
		d.expectReply(firstIssue, "Pushed main+fix")
	})
}

func TestPublishingChargesAnExitOnce(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.revise("retries: 1", "retries: 0") // or each try at the push would poll, to see that the host is there
		d.cancel()
		d.comment()

		d.failAt(mirrortest.Push, errForgeDown)
		d.exit(firstIssue, sandbox.Status{Stdout: "fix", Usage: []byte(`{"input_tokens":4321}`)})
		d.expectRunning()
		polls := d.machines["b"].Polls()

		d.expectRunning()
		d.cancel()
		d.expectRunning()

		var charged int64
		for _, r := range d.History(events.StreamUsage) {
			if e, is := r.Event.(events.UsageCharged); is {
				charged = max(charged, e.Total.Input)
			}
		}
		if again := d.machines["b"].Polls() - polls; charged != 4321 || again > 0 {
			t.Errorf("%d tokens were charged, and the usage was read %d more times", charged, again)
		}
	})
}

func TestCheckoutGetsPastUnreadableIssues(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.on(mirrortest.Read, func(p events.JobPush, do func() error) error {
			if strings.HasSuffix(p.Ref, "/8") {
				return do()
			}
			return errForgeDown
		})

		for _, c := range []struct{ issues, mostReads int }{{1, 4}, {5, 12}} {
			for range c.issues {
				d.label()
			}
			before := d.begun(mirrortest.Read)
			d.Advance(time.Minute - time.Second)
			if reads := d.begun(mirrortest.Read) - before; reads > c.mostReads {
				t.Errorf("%d reads in a minute, want at most %d", reads, c.mostReads)
			}
		}
		d.expectWhy("team/shop#2", "the forge is down")

		d.label()
		d.Advance(time.Minute)
		d.expectRunning("b:"+firstIssue, "c:team/shop#8")
	})
}

func TestCheckoutFollowsARevision(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.during(mirrortest.Read, func() { d.give("t1") }, func() { d.revise("[work]", "[other]") })
		d.expectRunning("b:"+firstIssue, "c:t1")
		if command := d.lastLaunch("c").Spec.Command; command[0] != "other" {
			t.Errorf("it has launched %q", command)
		}
	})
}
