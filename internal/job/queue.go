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
func Runs(j Record) bool { return j.State == events.JobRunning && !j.Queued }

// Enqueue makes j wait for a node on which to launch. It holds its conversation meanwhile, and keeps its sandbox.
func Enqueue(j Record, now time.Time) Record {
	j.State = events.JobRunning
	j.Since = now
	j.Claim = 0
	j.Queued = true
	j.Why = WaitsForRoom

	return j
}

func dequeue(j Record) Record {
	if j.Queued {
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

// Explain says why a queued job waits.
func Explain(j Record, reason string) (_ Record, changed bool) {
	why := events.Shorten(WaitsForRoom+": "+reason, maxWhy)
	if !j.Queued || j.Why == why {
		return j, false
	}

	j.Why = why

	return j, true
}
