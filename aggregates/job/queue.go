package job

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// WaitsForRoom begins the Why of a queued job.
const WaitsForRoom = "waits for room"

// Runs reports whether the newest launch of j has not ended, as far as the record knows.
func Runs(j Record) bool { return j.State == events.JobRunning && !j.Queued && !j.Push.Due }

// Enqueue makes j wait for a node on which to launch. It holds its conversation meanwhile, and keeps its sandbox.
func Enqueue(j Record, now time.Time) Record {
	j.State = events.JobRunning
	j.Since = now
	j.Claim = 0
	j.Queued = true
	j.Why = WaitsForRoom

	return j
}

// stopWaiting ends what a running job does before and after a launch: waiting for room, and publishing.
func stopWaiting(j Record) Record {
	if j.Queued || j.Push.Due {
		j.Push.Due = false
		j.Queued = false
		j.Why = ""
	}

	return j
}

// Queued returns the jobs that wait for a node, oldest first. A retry keeps its job's place.
func Queued(jobs []*Record) []*Record {
	queued := slices.DeleteFunc(slices.Clone(jobs), func(j *Record) bool { return !j.Queued })
	slices.SortFunc(queued, func(a, b *Record) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Key, b.Key)) })

	return queued
}

// Explain says why a job that is queued or publishes has to wait.
func Explain(j Record, reason string) (_ Record, changed bool) {
	doing := WaitsForRoom
	if j.Push.Due {
		doing = Publishing
	}

	why := events.Shorten(doing+": "+reason, maxWhy)
	if !j.Queued && !j.Push.Due || j.Why == why {
		return j, false
	}

	j.Why = why

	return j, true
}
