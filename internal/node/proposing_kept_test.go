package node_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

// propose starts a job for some mail, and returns the work that its launch gets. The rig then calls that job the first issue's.
func (d *keepingDesk) propose(id, sender, conversation string) string {
	d.t.Helper()
	mail := events.Mail{
		Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned,
		Conversation: conversation, Sender: sender, Data: []byte(`{"text":"Update it."}`),
	}
	if _, err := d.Op.Send(d.t.Context(), mail); err != nil {
		d.t.Fatal(err)
	}

	d.jobs[firstIssue] = strings.TrimSuffix(d.completion(id).Next, ".finished")
	d.Advance(10 * time.Second)

	return string(d.current().Checkpoint)
}

func TestTheNextProposalStartsFromTheFailedOne(t *testing.T) {
	for name, conversation := range map[string]string{"in a conversation": "deps", "without one": ""} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
				d.revise("poll: 5s", "poll: 5s, propose: true")
				d.cancel()
				d.propose("t1", "chat:kim", conversation)
				d.save(1, earlyWork)
				d.fail()

				conversation := d.job(firstIssue).Conversation
				if got := d.propose("t2", "chat:lee", conversation); got != "" {
					t.Errorf("another sender got %q", got)
				}
				d.cancel()

				d.propose("t3", "chat:kim", conversation)
				d.expectRetry(d.current(), "main", earlyWork, "")
				d.expectRetry(d.retryAfter(d.dropSandbox), "main", earlyWork, "")
				d.fix()
				d.expectForge("", 1)
				if head := d.remote.Head("refs/heads/tenure/dev/" + d.jobs[firstIssue]); head != "main+fix" {
					t.Errorf("the job's branch is at %q", head)
				}
				if got := d.propose("t4", "chat:kim", conversation); got != "" {
					t.Errorf("the job after the push got %q", got)
				}

				d.erase(`sender: "chat:kim"`)
				d.Until(d.shop().erased)
				d.expectStored(earlyWork, false)
			})
		})
	}
}

// runNightly is propose for the mail of a schedule that names no conversation.
func (d *keepingDesk) runNightly(occasion string) string {
	d.t.Helper()
	return d.propose(events.ScheduleMailID("nightly", occasion), "", "")
}

func TestASchedulesNextRunStartsFromTheFailedOne(t *testing.T) {
	for name, then := range map[string]func(d *keepingDesk, failed job.Record){
		"and pushes it": func(d *keepingDesk, _ job.Record) {
			d.fix()
			d.expectForge("", 1)
		},
		"and fails too": func(d *keepingDesk, _ job.Record) {
			d.exit(firstIssue, sandbox.Status{ExitCode: 1})
			d.Advance(time.Minute)
		},
		"and is erased with it": func(d *keepingDesk, failed job.Record) {
			d.retryAfter(d.dropSandbox)
			if from := d.job(firstIssue).Checkpoint.From; from != failed.Conversation { // the record's older versions do not last
				d.t.Errorf("after a retry, the work is from %q", from)
			}

			d.erase(`conversation: "` + failed.Conversation + `"`)
			d.Until(d.shop().erased)
			d.expectStored(earlyWork, false)
			d.expectRunning()
		},
	} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
				d.revise("poll: 5s", "poll: 5s, propose: true")
				d.cancel()
				d.runNightly("1")
				d.save(1, earlyWork)
				d.fail()
				d.expectReply(firstIssue, "The schedule's next run starts from it, unless a later run has already begun")
				failed := d.job(firstIssue)

				d.runNightly("2")
				d.expectRetry(d.current(), "main", earlyWork, "")
				then(d, failed)

				if got := d.runNightly("3"); got != "" {
					t.Errorf("the third run got %q", got)
				}
			})
		})
	}
}

// A holder of 0.6.0 would drop Checkpoint.Inherited and From, without which an erasure misses the next run.
// atLevelSix returns what founds the fleet of a keepingDesk at that feature level.
func atLevelSix() func(*testing.T, *node.Given) {
	var founded sync.Once

	return func(t *testing.T, g *node.Given) {
		t.Helper()
		founded.Do(func() {
			leveltest.Found(t, g.Store, level.Six)
			_, next, err := roster.Pack("company.yaml", []byte(keepingDoc))
			if err == nil {
				_, err = commands.New(broker.NewLog(g.Store), g.Store.Subjects(), "op:00000000").Apply(t.Context(), next)
			}
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

func TestAJobStartsFromItsOwnWorkBelowLevelSeven(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.expectRetry(d.retryAfter(d.dropSandbox), "main", earlyWork, "")
	}, atLevelSix())
}

func TestNoJobStartsFromAnothersWorkBelowLevelSeven(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.revise("poll: 5s", "poll: 5s, propose: true")
		d.cancel()
		d.propose("t1", "chat:kim", "deps")
		d.save(1, earlyWork)
		d.fail()
		d.expectReply(firstIssue, "Starting from it needs feature level 7")

		d.propose("t2", "chat:kim", "deps")
		d.expectRetry(d.current(), "main", "", job.AfreshLevel)
	}, atLevelSix())
}

func TestASchedulesNextRunGetsNoRefusedWork(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.revise("poll: 5s", "poll: 5s, propose: true")
		d.cancel()
		d.runNightly("1")
		d.save(1, earlyWork)
		d.failAt(mirrortest.Stage, &job.DeclinedError{Why: "a protected path"})
		d.fix()
		d.expectReply(firstIssue, "a protected path. The newest work is not kept")

		if got := d.runNightly("2"); got != "" {
			t.Errorf("the next run got %q", got)
		}
	})
}

func TestTheNextProposalStartsFromOneThatHadPushed(t *testing.T) {
	for base, want := range map[string]struct{ start, work, afresh string }{
		"main+theirs": {"main", laterWork, ""},
		"rewritten":   {"rewritten", "", job.AfreshStartLost},
	} {
		t.Run(base, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				d.revise("poll: 5s", "poll: 5s, propose: true")
				d.cancel()
				d.propose("t1", "chat:kim", "deps")
				for _, commit := range []string{"half", "more"} {
					d.exit(firstIssue, sandbox.Status{Stdout: commit, Question: "Also Go?"})
					d.Until(func() bool { return d.job(firstIssue).State == events.JobWaiting })
					d.mutate(`answerJob(id: %q, text: "Yes.")`, d.jobs[firstIssue])
					d.Advance(10 * time.Second)
				}

				d.save(1, laterWork)
				d.expectRetry(d.retryAfter(d.dropSandbox), "main+half+more", laterWork, "")
				d.fail()
				d.base.Store(base)

				d.propose("t2", "chat:kim", "deps")
				d.expectRetry(d.current(), want.start, want.work, want.afresh)
			})
		})
	}
}
