package jobhost

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

var (
	TellOthers     = (*Deps).tellOthers
	DropUnfinished = (*Deps).dropUnfinished
)

// StoreNew writes the first version of a job of a seat that is up.
func (h *Host) StoreNew(ctx context.Context, j job.Record) error {
	_, err := h.of(j.Handle).store(ctx, j, "")
	return err
}

// FloorsInUse returns for how many conversations a seat that is up has a floor.
func (h *Host) FloorsInUse(handle string) int {
	all := &h.of(handle).floors
	all.mu.Lock()
	defer all.mu.Unlock()
	return len(all.inUse)
}

// CreateInTurn stores the job that a turn has asked for.
func (h *Host) CreateInTurn(ctx context.Context, j job.Record) error {
	return (&attempt{seat: h.of(j.Handle)}).createInTurn(ctx, j)
}

// Restore reads the context from which a job resumes.
func (h *Host) Restore(ctx context.Context, j job.Record) error {
	return (&attempt{seat: h.of(j.Handle), turn: &turn.Turn{}}).restore(ctx, j)
}

// SuspendAndResume returns the errors of a turn that asks for j, and of one that resumes from it.
func (h *Host) SuspendAndResume(ctx context.Context, j job.Record) (suspending, resuming error) {
	a := &attempt{seat: h.of(j.Handle), requested: &j, turn: &turn.Turn{Request: runner.Request{Seat: j.Handle, Events: []runner.TriggerEvent{{}}}}}
	_, resuming = a.outcome(ctx, j)
	return a.suspend(ctx, turn.TurnEnd{}), resuming
}

var ErrFull error = fullError{errors.New("full")}

// Reserver returns what asks a seat for room for the job with that key, as a turn does that resumes the job resumed.
func Reserver(d *Deps) func(key, resumed string, b events.Baggage) (full string, release func()) {
	s := &seat{Deps: d}

	return func(key, resumed string, b events.Baggage) (string, func()) {
		a := &attempt{seat: s, turn: &turn.Turn{Request: runner.Request{Baggage: b}}}
		if resumed != "" {
			a.due = &dueJob{j: job.Record{Key: resumed}}
		}

		return a.reserve(key), func() { a.Close(false, nil) }
	}
}
