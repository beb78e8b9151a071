package sim_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

type launchID struct {
	job    string
	number int
}

type recordedLaunch struct {
	events.JobLaunch
	at    time.Time
	epoch uint64
}

// launchJudge compares the commands that machines start with the launches in the event log. Any goroutine may call it.
type launchJudge struct {
	mu       sync.Mutex
	jobs     map[string]events.JobRecorded // the newest record of each
	recorded map[launchID]recordedLaunch   // as first recorded
	started  map[launchID]string           // the node
	seen     map[string]int                // hard cases
	faults   []string
}

func newLaunchJudge() *launchJudge {
	return &launchJudge{
		jobs: map[string]events.JobRecorded{}, recorded: map[launchID]recordedLaunch{}, started: map[launchID]string{}, seen: map[string]int{},
	}
}

// fault needs j.mu to be held.
func (j *launchJudge) fault(id launchID, what string) {
	j.faults = append(j.faults, fmt.Sprintf("at %s launch %d of %s %s", time.Now().UTC().Format(time.TimeOnly), id.number, id.job, what))
}

func (j *launchJudge) saw(what string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.seen[what]++
}

// record takes in a job's record, and reports whether it has a new launch.
func (j *launchJudge) record(e events.JobRecorded) bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	before := j.jobs[e.ID()]
	j.jobs[e.ID()] = e
	switch {
	case e.Lost > before.Lost:
		j.seen["retry"]++
	case len(e.Exchanges) > len(before.Exchanges):
		j.seen["question"]++
	case e.End == events.JobCancelled && before.Queued:
		j.seen["cancel in the queue"]++
	case e.End == events.JobCancelled && before.State == events.JobRunning:
		j.seen["cancel of a launch"]++
	}

	id := launchID{e.ID(), e.Sandbox.Launch}
	if _, known := j.recorded[id]; known || id.number == 0 {
		return false
	}

	j.recorded[id] = recordedLaunch{e.Sandbox, time.Now(), e.Epoch}
	if before.End != "" || id.number > 1+len(e.Exchanges)+min(e.Lost, e.Spec.Retries) {
		j.fault(id, "was recorded, although none was due")
	}

	return true
}

// start takes in a command that a node has started.
func (j *launchJudge) start(node string, ref sandbox.Ref) {
	j.mu.Lock()
	defer j.mu.Unlock()

	id := launchID{ref.Job, ref.Launch}
	recorded, known := j.recorded[id]
	switch {
	case j.started[id] != "":
		j.fault(id, "started twice, on "+j.started[id]+" and on "+node)
	case !known:
		j.fault(id, "started before it was recorded")
	case recorded.Node != node || recorded.ID != ref.ID:
		j.fault(id, fmt.Sprintf("started in %s on %s, but was recorded in %s on %s", ref.ID, node, recorded.ID, recorded.Node))
	case time.Since(recorded.at) >= time.Second:
		j.seen["launch that started late"]++
	}

	j.started[id] = node
	j.seen["launch"]++
}

// open returns the jobs that have not ended or still have a sandbox, the oldest first.
func (j *launchJudge) open() []events.JobRecorded {
	j.mu.Lock()
	defer j.mu.Unlock()
	all := slices.SortedFunc(maps.Values(j.jobs), func(a, b events.JobRecorded) int { return a.Created.Compare(b.Created) })

	return slices.DeleteFunc(all, func(e events.JobRecorded) bool { return e.Closed && len(e.Stop) == 0 })
}

func TestJudgeOfLaunches(t *testing.T) {
	for _, c := range []struct {
		recorded int    // the number of the launch that is recorded on a
		starts   string // the nodes that start launch 1
		want     string
	}{
		{1, "a", "[]"},
		{1, "aa", "started twice"},
		{1, "ab", "started twice"},
		{1, "b", "but was recorded"},
		{0, "a", "before it was recorded"},
		{2, "", "none was due"},
	} {
		judge := newLaunchJudge()
		e := events.JobRecorded{Spec: &events.SandboxSpec{}, Sandbox: events.JobLaunch{ID: "box", Node: "a", Launch: c.recorded}}
		judge.record(e)
		for _, node := range c.starts {
			judge.start(string(node), sandbox.Ref{Job: e.ID(), ID: "box", Launch: 1})
		}

		if got := fmt.Sprint(judge.faults); !strings.Contains(got, c.want) {
			t.Errorf("%+v: the judge found %s", c, got)
		}
	}
}
