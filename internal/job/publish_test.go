package job_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job"
)

func TestPublishAgain(t *testing.T) {
	for _, c := range []struct {
		failing, pause time.Duration
		again          bool
	}{
		{time.Minute, 15 * time.Second, true},
		{23 * time.Hour, 5 * time.Minute, true},
		{24 * time.Hour, 5 * time.Minute, false},
	} {
		if pause, again := job.PublishAgain(c.failing); pause != c.pause || again != c.again {
			t.Errorf("%+v: got %v and %t", c, pause, again)
		}
	}
}
