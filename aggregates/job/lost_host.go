package job

import "time"

// MayOverlap reports whether the next launch of j may start while its newest one still runs somewhere. That one can only push
// through the holder, and its work is saved.
func MayOverlap(j Record) bool { return j.Spec != nil && j.Spec.Checkpoint > 0 && j.Push.Ref != "" }

// RetriesQuickly reports whether UntilLost applies to the newest launch of j. The last one that is allowed gets its lost_after,
// because giving it up would fail the job.
func RetriesQuickly(j Record) bool { return MayOverlap(j) && j.Lost < j.Spec.Retries }

// UntilLost returns how much longer the host of a launch may stay away, or 0 if the launch is lost. The host has not answered for
// silent, and is known not to have renewed its presence for absent. Two lease TTLs leave it time to restart.
func UntilLost(silent, absent, leaseTTL time.Duration) time.Duration {
	return max(0, 2*leaseTTL-min(silent, absent))
}

// maxCutLaunches bounds the launches of a job that caps keep cutting short, or it could take all of each day's budget for ever.
const maxCutLaunches = 25

// WaitsAtCap reports whether j runs again, without using a retry, if a cap has cut its newest launch short.
func WaitsAtCap(j Record) bool { return MayOverlap(j) && j.Sandbox.Launch < maxCutLaunches }
