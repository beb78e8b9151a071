package node_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestPublishingWarnsOnceWhoeverReplies(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		long := strings.Repeat("long ", 2000) // which is stored in parts
		d.failAt(mirrortest.Push, errForgeDown)
		d.exit(firstIssue, sandbox.Status{Stdout: "fix#2", Question: long})
		d.expectRunning()

		d.on(mirrortest.Push, func(_ events.JobPush, do func() error) error {
			d.failAt(mirrortest.Read, errForgeDown)
			return errors.Join(do(), errForgeDown)
		})
		d.expectForge("main+fix#2", 0)
		d.node.stop()
		d.nodes["b"].stop()

		d.on(mirrortest.Read, nil)
		d.node = d.join("a", "0")
		d.expectReply(firstIssue, "`tenure/dev/1`."+`\n\nWarning about dev.\n\n`+long)
	})
}

func TestPublishingSaysThatWorkCameTooLate(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)
		d.comment()

		d.remote.Commit(firstBranch, "hers")
		d.hub.Do(func() { d.hub.Issues[1].Closed = true })
		d.exit(firstIssue, sandbox.Status{Stdout: "more"})
		d.expectReply(firstIssue, "Nothing was pushed: the work came too late, because the pull request #2 is closed")
		d.expectReply(firstIssue, `\n\nmore"`)
	})
}

func TestPublishingRecallsARunThatCannotBeRepeated(t *testing.T) {
	const closed = "the issue is closed. To take this work up again, open a new issue if its pull request is merged or closed, and otherwise reopen it and write a comment."
	for end, why := range map[string]string{"closed": closed, "moved": "the role no longer has this repository"} {
		t.Run(end, func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.queueRetry()
				unwanting[end](d)
				d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
				d.expectReply(firstIssue, cannotRunAgain+why+`\n\nfix"`)
			})
		})
	}
}

const cannotRunAgain = `"The command has run, but its work could not be pushed, and it cannot run again: `

// queueRetry has the first issue's work be redone, and pauses the seat before that.
func (d *publishingDesk) queueRetry() {
	d.remote.Commit(firstBranch, "hers")
	d.during(mirrortest.Read, d.fix, func() {
		d.mutate(`pauseSeat(handle: "dev", reason: "a test")`)
		d.Advance(time.Second)
	})
	d.Until(func() bool { return d.job(firstIssue).Queued })
}

func TestPublishingRecallsARunAfterAPersonHadItsConversation(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.queueRetry()
		d.take()
		d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
		d.Until(func() bool { return d.job(firstIssue).Deferred })

		unwanting["moved"](d)
		d.mutate(`returnConversation(handle: "dev", conversation: %q)`, firstIssue)
		d.expectReply(firstIssue, cannotRunAgain+`the role no longer has this repository\n\nfix"`)
	})
}

// brokenMachine starts no command.
type brokenMachine struct{ *sandboxtest.Fake }

func (brokenMachine) Start(context.Context, sandbox.Ref, sandbox.Input) error {
	return &sandbox.StartError{Why: "no such program"}
}

func TestPublishingRecallsARunWhoseRetryDoesNotStart(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.queueRetry()
		given := d.given
		d.given = func(g *node.Given) {
			given(g)
			g.SandboxMachine = brokenMachine{&sandboxtest.Fake{}}
		}
		for _, id := range []string{"b", "c"} {
			d.nodes[id].stop()
			d.join(id, "1")
		}

		d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
		d.expectReply(firstIssue, cannotRunAgain+`no such program\n\nfix"`)
	})
}

func TestPublishingRunsAgainBehindTheWorkflows(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.on(mirrortest.Push, func(events.JobPush, func() error) error {
			if d.begun(mirrortest.Push) < 4 { // the last rejection that a launch may have counts too
				return gitmirror.ErrRejected
			}
			return fmt.Errorf("%w: %w", gitmirror.ErrRejected, gitmirror.ErrBehind)
		})
		d.fix()
		d.Advance(time.Minute)
		d.expectRunning("b:" + firstIssue)
		d.expectAttested("failed")

		d.on(mirrortest.Push, nil)
		d.exit(firstIssue, sandbox.Status{Stdout: "again"})
		d.expectForge("main+again", 1)
		d.expectReply(firstIssue, `\n\nagain"`)
	})
}
