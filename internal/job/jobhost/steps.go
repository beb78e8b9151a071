package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
)

// StepDeps is what the holder needs to record the steps of launches.
type StepDeps struct{}

// copySteps copies the steps of the running launch of j to TURNS, until ctx ends.
func (s *seat) copySteps(context.Context, job.Record) {}

// copyLastSteps is called before the end of a launch is recorded, and before its sandbox is stopped.
func (d *Deps) copyLastSteps(context.Context, commands.Tenure, job.Record, events.JobLaunch) {}
