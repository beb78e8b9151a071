package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/internal/job"
)

// copyCheckpoints stores the checkpoints of the running launch of j, until ctx ends.
func (s *seat) copyCheckpoints(context.Context, job.Record) {}
