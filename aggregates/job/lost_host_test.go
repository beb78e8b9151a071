package job_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestALaunchIsLostOnlyIfItsHostIsSilentAndAbsent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const ttl = 45 * time.Second
		silent := time.Duration(rapid.IntRange(0, 200).Draw(t, "silent")) * time.Second
		absent := time.Duration(rapid.IntRange(0, 200).Draw(t, "absent")) * time.Second

		left := job.UntilLost(job.Away{Silent: silent, Absent: absent}, ttl)
		if (left == 0) != (silent >= 2*ttl && absent >= 2*ttl) || job.UntilLost(job.Away{Silent: silent + left, Absent: absent + left}, ttl) != 0 {
			t.Fatalf("%v are left", left)
		}
	})
}

func TestAHostThatHasEndedHasTimeForARestart(t *testing.T) {
	const s = time.Second
	for away, want := range map[job.Away]time.Duration{
		{Silent: 20 * s, Ended: true}:                                  10 * s,
		{Silent: 20 * s, Ended: true, EndedFor: 4 * s}:                 6 * s,
		{Silent: 20 * s, Ended: true, EndedFor: 10 * s}:                0,
		{Silent: 0, Ended: true, EndedFor: 30 * s}:                     10 * s, // it is back, and the view is behind
		{Silent: 88 * s, Absent: 88 * s, Ended: true, EndedFor: 1 * s}: 2 * s,
	} {
		if got := job.UntilLost(away, 45*s); got != want {
			t.Errorf("%+v: got %v, want %v", away, got, want)
		}
	}
}

func TestWhichLaunchesAreRetriedQuickly(t *testing.T) {
	for name, c := range map[string]struct {
		checkpoint      events.Millis
		ref             string
		lost            int
		overlaps, quick bool
	}{
		"a retry is left":     {5000, "refs/heads/b", 1, true, true},
		"the last launch":     {5000, "refs/heads/b", 2, true, false},
		"nothing to push":     {5000, "", 0, false, false},
		"without checkpoints": {0, "refs/heads/b", 0, false, false},
	} {
		j := job.Record{Spec: &events.SandboxSpec{Checkpoint: c.checkpoint, Retries: 2}, Push: events.JobPush{Ref: c.ref}, Lost: c.lost}
		if job.MayOverlap(j) != c.overlaps || job.RetriesQuickly(j) != c.quick {
			t.Errorf("%s: it may overlap: %v, and is retried quickly: %v", name, job.MayOverlap(j), job.RetriesQuickly(j))
		}
	}
}
