package eraser

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// maskFor bounds the wait for the event log's word on one completion. It outlasts the election of a leader.
const maskFor = 15 * time.Second

// Masked is the ledger of completions as turns read it. Without the mask, mail that is sent again under an erased
// mail's id would have the old reply posted to its reply address.
type Masked struct {
	*commands.Shell
	store broker.Store
	view  func(func(projections.Reader) error) error
	log   *slog.Logger

	reading *semaphore.Weighted // guards what follows
	marks   erasure.Marks       // read only when the view cannot answer
	upTo    uint64              // in FLEET
}

// NewMasked returns the shell's ledger behind the mask. view reads the node's views.
func NewMasked(shell *commands.Shell, store broker.Store, view func(func(projections.Reader) error) error, log *slog.Logger) *Masked {
	return &Masked{Shell: shell, store: store, view: view, log: log, reading: semaphore.NewWeighted(1), marks: erasure.Marks{}}
}

// Completed returns a completion whole only if the view or the event log says that it is not erased. If neither
// answers, it is masked: after an error the caller would run the mail again.
func (m *Masked) Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error) {
	c, found, err := m.Shell.Completed(ctx, handle, eventID)
	if !found {
		return c, false, err
	}
	erased, err := m.erased(ctx, c)
	if err != nil && ctx.Err() != nil { // the caller is ending, and leaves the mail to a successor
		return events.TurnCompleted{}, false, err
	}
	if err != nil {
		m.log.Error("reply_withheld", "seat", handle, "event", eventID, "err", err,
			"do", "check that the streams FLEET and WORK have leaders; if the reply was not posted yet, send its mail again under the same id")
	}
	if erased || err != nil {
		c = erasure.Bare(c)
	}
	return c, true, nil
}

func (m *Masked) erased(ctx context.Context, c events.TurnCompleted) (erased bool, err error) {
	var row projections.Completion
	var inView bool
	err = m.view(func(r projections.Reader) (err error) {
		row, inView, err = r.Completion(c.Handle, c.EventID)
		return err
	})
	if err == nil && inView {
		return row.Erased, nil
	}
	ctx, cancel := context.WithTimeout(ctx, maskFor)
	defer cancel()
	for {
		erased, err = m.erasedInLog(ctx, c)
		if err == nil || errors.Is(err, events.ErrNotFound) || !retry.Sleep(ctx, lookEvery) {
			return erased, err
		}
	}
}

func (m *Masked) erasedInLog(ctx context.Context, c events.TurnCompleted) (bool, error) {
	if err := m.reading.Acquire(ctx, 1); err != nil {
		return false, err
	}
	defer m.reading.Release(1)
	subjects := m.store.Subjects()
	for r, err := range broker.FactsOf(m.store, events.StreamFleet).After(ctx, subjects.Erasure("*"), m.upTo) {
		if err != nil {
			return false, err
		}
		m.marks.Add(r)
		m.upTo = r.Seq
	}
	if len(m.marks) == 0 {
		return false, nil
	}
	stored, err := m.store.Stream(events.StreamWork).Last(ctx, subjects.Work(c.Handle, c.EventID))
	if err != nil {
		return false, err
	}
	_, erased := m.marks.Mask().Completion(c, stored.Seq)
	return erased, nil
}
