package steps

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/follow"
	"github.com/seat-tenure/tenure/internal/fleet/prune"
)

// Erase removes all records of a piece of work, also from its conversation's history, and has the broker overwrite them.
func (r Reader) Erase(ctx context.Context, handle, workKey string) error {
	counts, err := r.Stream.Subjects(ctx, r.Subjects.Turns(handle, "", events.TurnToken(workKey), ""))
	if err != nil {
		return err
	}
	for subject := range counts {
		if _, err := prune.Erase(ctx, r.Stream, subject, follow.End); err != nil {
			return err
		}
	}
	return nil
}

// Tombstone tells those who follow TURNS that the records of a piece of work were erased. It is a record without steps
// that joins the work to itself, which readers of all releases pass over.
func (w *Writer) Tombstone(ctx context.Context, handle, workKey string, by events.Incarnation) error {
	write, err := w.shell.TurnWrite(events.TurnRecorded{
		Handle: handle, Thread: events.TurnToken(""), Work: events.TurnToken(workKey), Part: events.PartJoined,
		TurnAttempt: events.TurnAttempt{Run: tombstoneRun, Epoch: 1, Owner: by, WorkKey: workKey},
	})
	if err != nil {
		return err
	}
	return w.shell.AppendTurns(ctx, []events.Write{write})
}

const tombstoneRun = "erased"

// IsTombstone reports whether Writer.Tombstone wrote a record.
func IsTombstone(e events.TurnRecorded) bool {
	return e.Part == events.PartJoined && e.Run == tombstoneRun
}
