package steps

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

// Erase removes all records of a piece of work, and has the broker overwrite them. That includes its part of its conversation's
// history, and the launches of the job that it began.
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

	_, err = prune.Erase(ctx, r.Stream, r.Subjects.Launches(handle, "", events.TurnToken(workKey), ""), follow.End)

	return err
}

// Tombstone tells those who follow TURNS that the records of a piece of work were erased. It is a record without steps
// that joins the work to itself, which readers of all releases pass over. Their audits need it to name a tenure, and a run
// of its own.
func (w *Writer) Tombstone(ctx context.Context, handle, workKey string, by events.Incarnation, epoch uint64) error {
	write, err := w.shell.TurnWrite(events.TurnRecorded{
		Handle: handle, Thread: events.TurnToken(""), Work: events.TurnToken(workKey), Part: events.PartJoined,
		TurnAttempt: events.TurnAttempt{Run: fmt.Sprint(tombstoneRun, epoch, "-", workKey), Epoch: epoch, Owner: by, WorkKey: workKey},
	})
	if err != nil {
		return err
	}
	return w.shell.AppendTurns(ctx, []events.Write{write})
}

const tombstoneRun = "erased-"

// IsTombstone reports whether Writer.Tombstone wrote a record.
func IsTombstone(e events.TurnRecorded) bool {
	return e.Part == events.PartJoined && strings.HasPrefix(e.Run, tombstoneRun)
}
