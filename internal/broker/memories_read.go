package broker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// reading is one read of a seat's memory.
//
// A filtered consumer would hold up every writer while the broker looks for the rows, so they
// are asked for by name. Any replica may answer, and each may lag. So the leader names the rows,
// every answer must contain the tenure, and what it lacks is asked of the leader.
type reading struct {
	*Memories
	handle string
	opened uint64 // the position that the tenure must have
	warm   bool   // the tenure may have any position

	named uint64 // how far the leader had got when it named the rows
	upTo  uint64 // how far every replica had got that answered
	found []events.Message
}

func (m *Memories) reading(handle string) *reading { return &reading{Memories: m, handle: handle} }

func (r *reading) tenure() string { return r.store.Subjects().MemoryTenure(r.handle) }

func (r *reading) read(ctx context.Context) error {
	rows, err := r.names(ctx)
	if err != nil {
		return fmt.Errorf("list the memory of %s: %w", r.handle, err)
	}
	for more := true; more; more = len(rows) > 0 { // once without rows: the tenure counts
		n := min(len(rows), MaxNewest-1)
		if err := r.portion(ctx, rows[:n]); err != nil {
			return fmt.Errorf("read the memory of %s: %w", r.handle, err)
		}
		rows = rows[n:]
	}
	return nil
}

// names asks the leader for the subjects of the rows.
func (r *reading) names(ctx context.Context) ([]string, error) {
	var counts map[string]uint64
	err := until(ctx, func() (ok bool, err error) {
		counts, r.named, err = r.stream().SubjectsAt(ctx, r.store.Subjects().Memory(r.handle))
		return r.named >= r.opened, err
	})
	r.upTo = r.named
	maps.DeleteFunc(counts, func(subject string, _ uint64) bool {
		// The broker takes foreign messages for subjects that as a filter cover others.
		return subject == r.tenure() || strings.ContainsAny(subject, "*>")
	})
	return slices.Sorted(maps.Keys(counts)), err
}

// portion reads some rows: again while the replica that answers is behind, and in halves when
// they are too much for one answer.
func (r *reading) portion(ctx context.Context, rows []string) error {
	var msgs []events.Message
	err := until(ctx, func() (bool, error) {
		got, upTo, err := r.stream().Newest(ctx, append(slices.Clip(rows), r.tenure())...)
		if err != nil {
			return false, err
		}
		current, err := r.current(ctx, got)
		if current {
			msgs, r.upTo = got, min(r.upTo, upTo)
		}
		return current, err
	})
	if half := len(rows) / 2; half > 0 && errors.Is(err, ErrTooMuch) {
		if err := r.portion(ctx, rows[:half]); err != nil {
			return err
		}
		return r.portion(ctx, rows[half:])
	}
	if err != nil {
		return err
	}
	return r.keep(ctx, rows, msgs)
}

// current says whether the replica that answered had the tenure. A newer one is a conflict.
func (r *reading) current(ctx context.Context, answer []events.Message) (bool, error) {
	i := slices.IndexFunc(answer, func(m events.Message) bool { return m.Subject == r.tenure() })
	switch {
	case r.warm:
		return true, nil
	case i < 0 || answer[i].Seq < r.opened: // also if that message is foreign
		return false, nil
	}
	newest := answer[i].Seq
	if answer[i].Foreign() {
		r.passed(answer[i])
		switch m, err := r.last(ctx, r.tenure()); {
		case err == nil:
			newest = m.Seq
		case !errors.Is(err, events.ErrNotFound):
			return false, err
		}
	}
	if newest > r.opened {
		return false, &events.ConflictError{Subject: r.tenure(), Actual: newest}
	}
	return newest == r.opened, nil
}

// keep adds the answer to what was found. A row that it lacks may be gone, or newer than what
// the replica had; a foreign message hides the event below it. The leader knows.
func (r *reading) keep(ctx context.Context, rows []string, answer []events.Message) error {
	open := make(map[string]bool, len(rows))
	for _, row := range rows {
		open[row] = !r.warm // then After brings it
	}
	for _, m := range answer {
		switch {
		case m.Subject == r.tenure():
		case m.Foreign():
			r.passed(m)
			r.store.floors().note(m.Subject, m.Seq) // a deposed leader may lack the event below it too
			open[m.Subject] = true
		default:
			r.found = append(r.found, m)
			open[m.Subject] = false
		}
	}
	for row, unsure := range open {
		if !unsure {
			continue
		}
		m, err := r.last(ctx, row)
		if err == nil {
			r.found = append(r.found, m)
		} else if !errors.Is(err, events.ErrNotFound) {
			return err
		}
	}
	return nil
}

// last asks the leader for the newest event of a subject.
func (r *reading) last(ctx context.Context, subject string) (events.Message, error) {
	return r.surely(ctx, r.named, func() (events.Message, error) {
		return FactsOf(r.store, events.StreamMemories).Last(ctx, subject)
	})
}

// surely asks the leader, and asks it again if it has nothing: that counts only once it has got
// to upTo.
func (m *Memories) surely(ctx context.Context, upTo uint64, ask func() (events.Message, error)) (events.Message, error) {
	msg, err := ask()
	if !errors.Is(err, events.ErrNotFound) {
		return msg, err
	}
	err = until(ctx, func() (bool, error) {
		info, err := m.stream().Info(ctx)
		return info.Last >= upTo, err
	})
	if err != nil {
		return events.Message{}, fmt.Errorf("the leader of MEMORIES has not reached position %d: %w", upTo, err)
	}
	return ask()
}

// until repeats a question, with small pauses, until its answer will do. While the broker does not
// answer, it asks on; any other error ends it.
func until(ctx context.Context, ask func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, behindFor)
	defer cancel()
	for pauses := retry.Backoff(settlePauseMin, settlePauseMax); ; {
		ok, err := ask()
		if ok && err == nil || err != nil && !errors.Is(err, events.ErrUnavailable) {
			return err
		}
		if !retry.Sleep(ctx, pauses.NextBackOff()) {
			return errors.Join(err, events.ErrUnavailable)
		}
	}
}
