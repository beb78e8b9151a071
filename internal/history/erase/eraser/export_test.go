package eraser

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

const MaskFor = maskFor

func (e *Eraser) Load(ctx context.Context) error               { return e.load(ctx) }
func (e *Eraser) CatchUp(ctx context.Context, id string) error { return e.catchUp(ctx, id) }

var (
	Drive       = (*Eraser).drive
	Record      = (*Eraser).record
	State       = (*Eraser).state
	Reread      = (*Eraser).reread
	BlankJobs   = (*Eraser).blankJobs
	SearchAgain = (*Eraser).searchAgain
)

// Remove takes the steps of one round.
func (e *Eraser) Remove(ctx context.Context, id string, traces []finder.Trace) error {
	return e.newScan(finder.NewSet(nil, nil), events.EraseSender, "digest", "").remove(ctx, id, traces, nil)
}

// RemoveTwice takes them twice, as insist does after an error.
func (e *Eraser) RemoveTwice(ctx context.Context, id string) error {
	s := e.newScan(finder.NewSet(nil, nil), events.EraseSender, "digest", "")
	return errors.Join(s.remove(ctx, id, nil, nil), s.remove(ctx, id, nil, nil))
}

// TwoRounds takes the steps of two rounds, as drive does when it finds more.
func (e *Eraser) TwoRounds(ctx context.Context, id string) error {
	s := e.newScan(finder.NewSet(nil, nil), events.EraseSender, "digest", "")
	return errors.Join(s.insist(ctx, id, nil), s.insist(ctx, id, nil))
}

// Search reads the streams for what belongs to an erasure. After an error it goes on once, as insist does.
func (e *Eraser) Search(ctx context.Context, id string) ([]finder.Trace, error) {
	set, err := e.recorded(ctx, id)
	if err != nil {
		return nil, err
	}

	s := e.newScan(set, events.EraseSender, "digest", "")
	traces, _, err := s.next(ctx, known)
	if err != nil {
		traces, _, err = s.next(ctx, known)
	}

	return traces, err
}
