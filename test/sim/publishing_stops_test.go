package sim_test

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// A stoppedIssue is labelled, and then stopped for good.
type stoppedIssue struct {
	*forgetest.Issue
	at *atomic.Pointer[time.Time] // of the stop; nil until then
}

// planStops adds an issue for each way in which people end work from the forge. The stop follows the label so soon that it may
// find the job queued, running, publishing or over.
func (w *publishers) planStops() {
	for n, stop := range []func(*forgetest.Issue){
		func(i *forgetest.Issue) { w.hub.Comment(i, "ada", "@bot stop") },
		func(i *forgetest.Issue) { w.hub.Change(i, func() { i.Labels = nil }) },
		func(i *forgetest.Issue) { w.hub.Change(i, func() { i.Closed = true }) },
	} {
		i := stoppedIssue{w.hub.Add(forgetest.Issue{By: "ada", Title: "A whim", Body: "Try it."}), new(atomic.Pointer[time.Time])}
		w.stopped[fmt.Sprint("team/shop#", i.Number)] = i

		draw := drawFor(w.script.Seed, "stop", n)
		labelled := w.f.TTL + time.Duration(draw.Int64N(int64(publishingFor/2)))
		stopped := labelled + 15*time.Second + time.Duration(draw.Int64N(int64(20*time.Second)))

		w.after(labelled, func() { w.hub.SetLabel(i.Issue, "ada") })
		w.after(stopped, func() {
			i.at.Store(new(time.Now()))
			stop(i.Issue)
		})
	}
}

// judgeStop takes in a job's record. The holder reads the forge before it records a commit, so it must see an earlier stop.
func (w *publishers) judgeStop(j job.Record) {
	stop, planned := w.stopped[j.Conversation]
	stopped := planned && stop.at.Load() != nil

	switch {
	case job.CalledOff(j) && !stopped:
		w.fault("%s was called off for nothing: %s", j.ID(), j.Failure)
	case job.CalledOff(j) && j.Sandbox.Launch > 0:
		w.launches.saw("stop of a launch")
	case stopped && j.Push.Due && j.Push.New != "" && j.Since.After(*stop.at.Load()):
		w.fault("%s is to push work that ended after its stop: %+v", j.ID(), j.Push)
	}
}

// judgeStoppedPush takes in a push that leaves a node.
func (w *publishers) judgeStoppedPush(p events.JobPush) {
	for _, j := range w.jobs(func(j job.Record) bool { return job.CalledOff(j) && j.Push.Ref == p.Ref }) {
		w.fault("%+v is pushed after %s was called off", p, j.ID())
	}
}

// judgeStopped checks that a stop is no work itself, and that each stopped job has one reply.
func (w *publishers) judgeStopped() {
	for conversation, stop := range w.stopped {
		jobs := w.jobs(func(j job.Record) bool { return j.Conversation == conversation })
		if pulls, comments := w.postsOn(stop.Issue); len(jobs) > 1 || pulls > len(jobs) || len(comments) != len(jobs) {
			w.fault("%s has %d jobs, %d pull requests, and the comments %q", conversation, len(jobs), pulls, comments)
		}
	}
}
