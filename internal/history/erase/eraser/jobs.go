package eraser

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

// blankJobs leaves a copy without anybody's data of each shared job whose call was made, or may have been. Call it once the
// turns are stopped, when no job can make its call any more, and before holders remove the jobs.
func (e *Eraser) blankJobs(ctx context.Context, traces []finder.Trace) error {
	seen := map[string]bool{} // a job has several versions
	for _, t := range traces {
		if t.SharedJob == "" || seen[t.SharedJob] {
			continue
		}
		seen[t.SharedJob] = true
		j, err := e.Shell.Job(ctx, t.Seat, t.SharedJob)
		if job.MayBeMade(j) {
			err = e.Shell.KeepJob(ctx, job.Blank(j, approval.CallOf(j), approval.RequestOf(j), time.Now().UTC()))
		}
		if err != nil {
			return fmt.Errorf("blank a job of %s: %w", t.Seat, err)
		}
	}
	return nil
}
