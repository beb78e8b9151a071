package memory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Wish is what a person wants changed in a seat's memory.
type Wish struct {
	Handle string
	Epoch  uint64 // of the tenure that is meant
	By     string
	Why    string
}

// Forget erases a row for good: the agent cannot learn it again. It returns the position of the
// tombstone, and where copies of the row may still be.
func (m *Memories) Forget(ctx context.Context, w Wish, id events.RowID) (position uint64, copies []string, err error) {
	anonymous, err := m.anonymous(ctx)
	if err != nil {
		return 0, nil, err
	}
	var row knowledge.Row
	if s := m.of(w.Handle); s != nil {
		if s.unreadable(id) || !knowledge.Tells(id) {
			if position, err = m.forgetUnreadable(ctx, s, id); position > 0 || err != nil {
				return position, nil, err
			}
		}
		if copies, err = m.forgetJobs(ctx, s, w, id); err != nil {
			return 0, nil, err
		}
		s.ask(func(k *knowledge.Seat) {
			copies = append(copies, k.Copies(id)...)
			row, _ = k.Row(id)
		})
		if err := m.forgetUndelivered(ctx, s, w, row); err != nil {
			return 0, nil, err
		}
	}
	position, err = m.onRow(ctx, w, id, string(id), func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		c, known, err := k.Forget(w.Handle, id, w.By, w.Why, events.Origin{By: events.ByPerson, Who: w.By, Trust: events.TrustOwn})
		c.Event = anonymous(c.Event)
		return c, known, err
	})
	if e, is := row.Event.(events.EpisodeRecorded); is && err == nil && e.Summary == nil {
		for _, forgot := range m.ForgotTurn {
			forgot(ctx, e)
		}
	}
	if err == nil && !m.eraseRecords(ctx, w.Handle, row) {
		copies = append(copies, "the record of the turn that it comes from, or its text in the search of conversations, which could not be erased")
	}
	return position, copies, err
}

const eraseRecordsFor = 5 * time.Second

// eraseRecords erases the records of the turns that wrote a row, which have its text, and reports whether it could.
func (m *Memories) eraseRecords(ctx context.Context, handle string, row knowledge.Row) (erased bool) {
	if m.EraseRecord == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, eraseRecordsFor)
	defer cancel()
	return !slices.ContainsFunc(row.WrittenIn(), func(workKey string) bool { return m.EraseRecord(ctx, handle, workKey) != nil })
}

// PinSkill pins a skill, so that it is never archived, or takes the pin away.
func (m *Memories) PinSkill(ctx context.Context, w Wish, name string, pinned bool) (position uint64, err error) {
	return m.skillBy(ctx, w, name, func(e *events.SkillLearned) { e.Pinned = pinned })
}

// RestoreSkill offers an archived skill again.
func (m *Memories) RestoreSkill(ctx context.Context, w Wish, name string) (position uint64, err error) {
	return m.skillBy(ctx, w, name, func(e *events.SkillLearned) { e.State = events.SkillActive })
}

func (m *Memories) skillBy(ctx context.Context, w Wish, name string, change func(*events.SkillLearned)) (uint64, error) {
	var id events.RowID
	if s := m.of(w.Handle); s != nil {
		s.ask(func(k *knowledge.Seat) { id = k.SkillID(name) })
	}
	return m.onRow(ctx, w, id, fmt.Sprintf("skill %q", name), func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return k.ChangeSkill(w.Handle, name, w.By, w.Why, change)
	})
}

// TeachSkill gives the seat a skill, or replaces its text. summary may be "".
func (m *Memories) TeachSkill(ctx context.Context, w Wish, name, summary, body string) (position uint64, err error) {
	id := events.NewRowID(events.KindSkill, strings.TrimSpace(name))
	return m.act(ctx, w, id, errcode.NotLearned, func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return k.TeachSkill(w.Handle, name, summary, body, w.By, w.Why)
	})
}

// onRow has a seat's writer change a row that the seat has, or had. called names the row to people.
func (m *Memories) onRow(ctx context.Context, w Wish, id events.RowID, called string, decide decision) (position uint64, err error) {
	if s := m.of(w.Handle); s != nil && s.unreadable(id) {
		return 0, errcode.New(errcode.HolderUnavailable, "this node cannot read %s of seat %q, and has not changed it: update this node if a newer build wrote it, or drop it with `tenure memory forget`", called, w.Handle)
	}
	return m.act(ctx, w, id, errcode.UnknownRow, func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		if k.At(id) == 0 {
			return knowledge.Change{}, false, fmt.Errorf("seat %q has no %s; `tenure memory ls %s` lists what it remembers", w.Handle, called, w.Handle)
		}
		return decide(k)
	})
}

// act has a seat's writer change one row, and returns the position of its newest version. code is what
// a refusal by decide has.
func (m *Memories) act(ctx context.Context, w Wish, id events.RowID, code errcode.Code, decide decision) (position uint64, err error) {
	s := m.of(w.Handle)
	switch {
	case s == nil:
		return 0, errcode.New(errcode.HolderUnavailable, "this node has not read the memory of seat %q yet, or has just released the seat; try again in a few seconds", w.Handle)
	case w.Epoch != s.fence.Tenure.Epoch:
		return 0, errcode.New(errcode.OtherTenure, "seat %q has changed hands since the command was given; look at the seat and try again", w.Handle)
	}
	judge := func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		c, known, err := decide(k)
		if err != nil {
			err = errcode.New(code, "%v", err)
		}
		return c, known, err
	}
	if commands.DryRuns(ctx) {
		s.ask(func(k *knowledge.Seat) { _, _, err = judge(k) })
		return 0, cmp.Or(err, commands.ErrDryRun)
	}
	if _, err = s.change(ctx, judge); errors.Is(err, errPending) {
		return 0, fmt.Errorf("%w: %w", events.ErrUnknown, err)
	}
	s.ask(func(k *knowledge.Seat) { position = k.At(id) })
	return position, err
}
