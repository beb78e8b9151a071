package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// noteRun completes the record j, which replaces old, with the time that its launches have run.
func (s *seat) noteRun(old, j job.Record) job.Record {
	if !job.TraitsOf(j.Kind).Launches {
		return j
	}

	goesOn := job.Runs(j) && j.Sandbox.Launch == old.Sandbox.Launch
	if job.Runs(old) && !goesOn {
		j.Ran = events.MillisOf(job.Ran(old, utcNow()))
	}

	return j
}

// runOf returns what the completion of a reply says of the run j. The zero job stands for a task that was refused before it had
// one. An agent that calls run_sandbox itself decides what a failure means, so its completions say nothing.
func (d *Deps) runOf(handle string, j job.Record) events.TurnRun {
	role, _ := d.Company().Role(handle)
	switch {
	case !role.Runner.Traits().Relays:
		return events.TurnRun{}
	case j.Kind == "":
		return events.TurnRun{Failed: true}
	}

	return job.RunOf(j)
}

// RunEnd is asked by a turn that has replied.
func (a *attempt) RunEnd() events.TurnRun {
	if a.due == nil {
		return a.runOf(a.handle(), job.Record{})
	}

	return a.runOf(a.handle(), a.due.j)
}

// EndQuestion records that nobody is to answer the question that a job has asked on its issue.
func (h *Host) EndQuestion(ctx context.Context, handle string, epoch uint64, key string) error {
	s := h.serving(handle, epoch)
	if s == nil {
		return changingHands(handle)
	}

	_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		asked := j.Asked
		j.Asked = false

		return j, asked, nil
	})

	return err
}

// CallOff cancels a job whose work people on the forge no longer want. seen is the record by which that was decided, so mail
// that has joined since keeps the job going.
func (h *Host) CallOff(ctx context.Context, epoch uint64, seen job.Record, why string) error {
	s := h.serving(seen.Handle, epoch)
	if s == nil {
		return changingHands(seen.Handle)
	}
	if job.Runs(seen) && s.launcher.HasExited(ctx, seen) { // the check before its push refuses it, and keeps its output
		return nil
	}

	_, err := s.update(ctx, seen.Key, func(j job.Record) (job.Record, bool, error) {
		ended, changed := job.CallOff(j, why, utcNow())
		return ended, changed && !job.JoinedSince(seen, j), nil
	})

	return err
}
