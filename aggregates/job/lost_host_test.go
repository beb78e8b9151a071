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

		left := job.UntilLost(silent, absent, ttl)
		if (left == 0) != (silent >= 2*ttl && absent >= 2*ttl) || job.UntilLost(silent+left, absent+left, ttl) != 0 {
			t.Fatalf("%v are left", left)
		}
	})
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
