package graph

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
)

// checkpointOf returns nil for a job whose work is not saved.
func checkpointOf(j job.Record) *model.JobCheckpoint {
	c := j.Checkpoint
	saves := j.Spec != nil && j.Spec.Checkpoint > 0 && j.Push.Ref != ""
	if !saves && c == (events.JobCheckpoint{}) {
		return nil
	}

	var reasons []string
	if c.Afresh != "" {
		reasons = append(reasons, "the latest launch started afresh: "+c.Afresh)
	}
	if c.Skipped != "" {
		reasons = append(reasons, "the newest work is not saved: "+c.Skipped)
	}

	return &model.JobCheckpoint{SavedAt: stamped(c.Saved), Skipped: text(strings.Join(reasons, "; ")), ContinuedFrom: stamped(c.Continued)}
}
