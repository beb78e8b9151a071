package job

import "time"

// MayOverlap reports whether the next launch of j may start while its newest one still runs somewhere. That one can only push
// through the holder, and its work is saved.
func MayOverlap(j Record) bool { return j.Spec != nil && j.Spec.Checkpoint > 0 && j.Push.Ref != "" }

// RetriesQuickly reports whether UntilLost applies to the newest launch of j. The last one that is allowed gets its lost_after,
// because giving it up would fail the job.
func RetriesQuickly(j Record) bool { return MayOverlap(j) && j.Lost < j.Spec.Retries }

// RestartGrace is how long a host whose process has ended may take to come back: enough for a supervisor's restart.
const RestartGrace = 10 * time.Second

// Away is what a holder knows of a host that does not answer.
type Away struct {
	Silent time.Duration // since its last answer
	Absent time.Duration // it is known not to have renewed its presence

	Ended    bool // by its witness, and it has not restarted. A planned stop has no such proof
	EndedFor time.Duration
}

// UntilLost returns how much longer the host of a launch may stay away, or 0 if the launch is lost. Two lease TTLs leave it time
// for a planned restart, or to come back after a freeze or a cut.
func UntilLost(a Away, leaseTTL time.Duration) time.Duration {
	left := 2*leaseTTL - min(a.Silent, a.Absent)
	if a.Ended {
		left = min(left, RestartGrace-min(a.Silent, a.EndedFor))
	}

	return max(0, left)
}

// maxCutLaunches bounds the launches of a job that caps keep cutting short, or it could take all of each day's budget for ever.
const maxCutLaunches = 25

// WaitsAtCap reports whether j runs again, without using a retry, if a cap has cut its newest launch short.
func WaitsAtCap(j Record) bool { return MayOverlap(j) && j.Sandbox.Launch < maxCutLaunches }
