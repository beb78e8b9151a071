package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
)

// JobSteps returns a page of what a job's agent has said and done.
func (q queryResolver) JobSteps(context.Context, string, *int, *string) (*model.JobSteps, error) {
	return nil, nil
}
