package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// fail ends the first issue's command with an error, and waits for the reply.
func (d *keepingDesk) fail() {
	d.t.Helper()
	d.exit(firstIssue, sandbox.Status{ExitCode: 1})
	d.expectReply(firstIssue, "kept for seven days")
	d.Advance(time.Minute)
}

func TestTheNextJobOfAnIssueStartsFromTheFailedOne(t *testing.T) {
	for name, end := range map[string]func(*keepingDesk){
		"the command fails": (*keepingDesk).fail,
		"its work is refused": func(d *keepingDesk) {
			d.failAt(mirrortest.Stage, &job.DeclinedError{Why: "a protected path"})
			d.fix()
			d.expectReply(firstIssue, "a protected path. The saved work is kept")
			d.on(mirrortest.Stage, nil)
		},
		"the forge declines its push": func(d *keepingDesk) {
			d.failAt(mirrortest.Push, fmt.Errorf("%w: a hook", gitmirror.ErrRejected))
			d.fix()
			d.expectReply(firstIssue, "a hook. The saved work is kept")
			d.on(mirrortest.Push, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				d.save(1, earlyWork)
				d.keeperWrites(stateOfCheckpoint(2, laterWork), laterWork) // as the command exits, so that no round has copied it
				end(d)
				d.replaceHolder()
				d.base.Store("main+theirs")

				d.comment()
				d.expectRetry(d.current(), "main", laterWork, "")
				d.fail() // without a change
				d.comment()
				d.expectRetry(d.current(), "main", laterWork, "")

				d.fix()
				d.expectForge("main+fix", 1)
				d.comment()
				d.expectRetry(d.current(), "main+fix", "", "")
			})
		})
	}
}

func TestKeptWorkReachesNoOtherIssue(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.fail()
		d.label()
		d.expectRunning("b:team/shop#2")
		if got := d.lastLaunch("b").Checkpoint; len(got) > 0 {
			t.Errorf("the second issue got %q", got)
		}
	})
}

func TestKeptWorkOutlastsTheSessions(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.fail()
		d.Advance(80 * time.Minute)
		d.expectStored(earlyWork, true)
	})
}

func TestKeptWorkIsErased(t *testing.T) {
	for _, who := range []string{bySender, byConversation} {
		t.Run(who, func(t *testing.T) {
			atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
				d.save(1, earlyWork)
				d.fail()

				// The job of another writer gets a copy, and keeps that.
				d.bobComments()
				d.expectRetry(d.current(), "main", earlyWork, "")
				if sender := d.job(firstIssue).Sender; !strings.HasSuffix(sender, "bob") {
					t.Fatalf("the second job is for %s", sender)
				}
				d.fail()

				d.erase(who)
				d.Until(d.shop().erased)
				d.expectStored(earlyWork, false)
			})
		})
	}
}

func TestKeptWorkNeverReplacesAPersonsCommit(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.fail()
		d.expectReply(firstIssue, "unless somebody has changed the branch")

		d.remote.Commit(firstBranch, "hers")
		d.comment()
		d.expectRetry(d.current(), "main+hers", "", job.AfreshMoved)
	})
}

func TestWorkThatNoJobCanContinueIsNotPromised(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		for range 3 {
			d.retryAfter(d.dropSandbox)
		}
		d.save(1, earlyWork)
		d.remote.Commit(firstBranch, "hers")
		d.fix()

		d.expectReply(firstIssue, "allows no further launch")
		if why := d.job(firstIssue).Why; strings.Contains(why, "kept") {
			t.Errorf("the job says %q", why)
		}
		d.Advance(time.Minute)
		d.expectStored(earlyWork, false)
	})
}

func TestTheReplySaysWhichWorkIsNotKept(t *testing.T) {
	const tooLarge = "the work takes more than 8 MiB"
	for older, want := range map[string]string{
		"":        "The newest work is not kept, because " + tooLarge + `."`,
		earlyWork: "The newest work is not kept, because " + tooLarge + ". The saved work is kept",
	} {
		t.Run(older, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				if older != "" {
					d.save(1, older)
				}
				d.keeperWrites(sandbox.CheckpointState{Skipped: tooLarge}, older)
				d.exit(firstIssue, sandbox.Status{ExitCode: 1})
				d.expectReply(firstIssue, want)
			})
		})
	}
}
