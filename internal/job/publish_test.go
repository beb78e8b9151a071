package job_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job"
)

func TestPublishAgain(t *testing.T) {
	for _, c := range []struct {
		age, failing, pause time.Duration
		again               bool
	}{
		{time.Minute, time.Minute, 15 * time.Second, true},
		{23 * time.Hour, 23 * time.Hour, 5 * time.Minute, true},
		{24 * time.Hour, time.Hour, 5 * time.Minute, false},
		{48 * time.Hour, 0, 0, true},
	} {
		var j job.Record
		if pause, again := job.PublishAgain(j, c.failing, j.Since.Add(c.age)); pause != c.pause || again != c.again {
			t.Errorf("%+v: got %v and %t", c, pause, again)
		}
	}
}
