package node_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// underACap gives the role a model proxy and a daily cap, and returns the status of a launch that this cap has cut short.
func (d *keepingDesk) underACap() sandbox.Status {
	d.doc = strings.Replace(d.doc, "timeout: 3h}", "timeout: 3h, model_provider: openai}\n    budget: {tokens: {day: 1M}}", 1)
	d.revise("", "") // later revisions keep the cap too
	d.retryAfter(d.dropSandbox)

	return sandbox.Status{ExitCode: 1, Exhausted: true, Stdout: "API Error: 402", Usage: []byte(`{"input_tokens":1000000,"version":2}`)}
}

func TestARunThatReachesTheCapContinuesAfterIt(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		cutShort := d.underACap()
		d.save(1, earlyWork)
		d.keeperWrites(stateOfCheckpoint(2, laterWork), laterWork) // as the command exits, so that no round has copied it
		d.exit(firstIssue, cutShort)
		d.expectRunning()
		d.expectForge("", 0)

		retry := d.retryAfter(func() { d.revise("day: 1M", "day: 5M") })
		d.expectRetry(retry, "main", laterWork, "")
		d.fix()
		d.expectForge("main+fix", 1)
	})
}

func TestARunWaitsAtTheCapThroughATakeover(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.exit(firstIssue, d.underACap()) // it has changed nothing yet
		d.expectRunning()
		d.replaceHolder()
		d.expectRunning()

		retry := d.retryAfter(func() { d.revise("day: 1M", "day: 5M") })
		d.expectRetry(retry, "main", "", job.AfreshNone)
	})
}

func TestARunThatWaitsAtTheCapCanBeStopped(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		cutShort := d.underACap()
		d.save(1, earlyWork)
		d.exit(firstIssue, cutShort)
		d.expectRunning()

		unwanting["closed"](d.publishingDesk)
		d.Until(func() bool { return job.CalledOff(d.job(firstIssue)) })
		d.revise("day: 1M", "day: 5M")
		d.expectRunning()
		d.expectStored(earlyWork, false)
	})
}

func TestNoOtherFailureAtTheCapRunsAgain(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		status := d.underACap()
		status.Exhausted = false
		d.save(1, earlyWork)
		d.exit(firstIssue, status)
		d.expectReply(firstIssue, "exited with code 1.")
	})
}

func TestAWaitAtTheCapUsesNoRetry(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		cutShort := d.underACap()
		d.retryAfter(d.dropSandbox)
		d.retryAfter(d.dropSandbox) // the last retry
		d.save(1, earlyWork)

		for _, raised := range []string{"day: 2M", "day: 3M"} {
			d.exit(firstIssue, cutShort)
			d.expectRunning()
			d.expectRetry(d.retryAfter(func() { d.revise("day: 1M", raised) }), "main", earlyWork, "")
		}
		if lost := d.job(firstIssue).Lost; lost != 3 {
			t.Errorf("it has used %d retries, want 3", lost)
		}
	})
}
