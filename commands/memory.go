package commands

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// MemoryFence is a seat's memory that a tenure took over: the capability to change its rows in place.
// It is not safe for concurrent use.
type MemoryFence struct {
	Tenure Tenure
	// Opened is the position of the tenure's MemoryOpened. Every change checks that it is the
	// newest, so a former holder changes nothing.
	Opened uint64
	// First: no tenure had the memory before, so there is nothing to read.
	First bool
	// Before is the epoch of the tenure that had the memory before; 0 if none had it, or if a foreign
	// message has replaced the record of that.
	Before uint64
	// late: a change may still be on its way to the log, behind a later one.
	late bool
}

// Opened is the answer of OpenMemories for one tenure.
type Opened struct {
	Memory *MemoryFence
	Err    error
}

// OpenMemories takes over the memories of these tenures' seats, in one batch. The answers are in the
// order of ts. The error is an *aggregates.FencedError if a later tenure has the memory.
func (s *Shell) OpenMemories(ctx context.Context, ts []Tenure) []Opened {
	out, ws, before := make([]Opened, len(ts)), make([]events.Write, len(ts)), make([]uint64, len(ts))
	s.decideEach(ctx, events.StreamMemories, ts, s.memorySubjects, func(s *Shell, i int) error {
		ws[i], before[i], out[i].Err = s.opening(ctx, ts[i])
		return out[i].Err
	})
	var batch []events.Write
	var of []int // which tenure each write is for
	for i, o := range out {
		if o.Err == nil {
			batch, of = append(batch, ws[i]), append(of, i)
		}
	}
	var again []int // another writer was first
	for k, r := range s.log.AppendEach(ctx, events.StreamMemories, batch) {
		i := of[k]
		switch {
		case r.Err == nil:
			out[i].Memory = &MemoryFence{Tenure: ts[i], Opened: r.Seq, First: ws[i].Check.Last == 0, Before: before[i]}
		case errors.Is(r.Err, events.ErrConflict):
			again = append(again, i)
		default:
			out[i].Err = r.Err
		}
	}
	atOnce(len(again), func(k int) {
		i := again[k]
		m := &MemoryFence{Tenure: ts[i]}
		if out[i].Err = s.reopen(ctx, m); out[i].Err == nil {
			out[i].Memory = m
		}
	})
	for i, t := range ts {
		if out[i].Err != nil {
			out[i].Err = fmt.Errorf("take over the memory of %s: %w", t.Lease.ID, out[i].Err)
		}
	}
	return out
}

// MemoryEpoch returns the epoch of the tenure that has the memory, 0 if the log names none. The error is an
// *aggregates.FencedError if that is a later tenure than t.
func (s *Shell) MemoryEpoch(ctx context.Context, t Tenure) (uint64, error) {
	_, epoch, err := s.opening(ctx, t)
	return epoch, err
}

// opening is a takeover that was decided and is not written yet. before is as in MemoryFence.
func (s *Shell) opening(ctx context.Context, t Tenure) (w events.Write, before uint64, err error) {
	handle := t.Lease.ID
	var now aggregates.MemoryHolder
	r, found, err := s.newest(ctx, events.StreamMemories, s.subjects.MemoryTenure(handle))
	replaced := (*events.ReplacedError)(nil)
	switch {
	case errors.As(err, &replaced): // the last holder can no longer be read; the lease says whose it is
		now.Last = replaced.Seq
	case err != nil:
		return w, 0, err
	case found:
		now = aggregates.EvolveMemory(now, r.Seq, r.Event.(events.MemoryOpened))
	}
	opened, err := aggregates.OpenMemory(handle, now, t.Epoch, t.Owner)
	if err != nil {
		return w, 0, err
	}
	w, err = s.write(s.outside(t), opened, s.subjects.MemoryCheck(handle, now.Last))
	return w, now.Epoch, err
}

func (s *Shell) reopen(ctx context.Context, m *MemoryFence) error {
	return tries(m.Tenure.Lease, func() error {
		w, before, err := s.opening(ctx, m.Tenure)
		if err != nil {
			return err
		}
		if w.Check.Last < m.Opened {
			return fmt.Errorf("%w: the log has lost the record that the tenure took over the memory", events.ErrConflict)
		}
		r, err := s.log.Append(ctx, events.StreamMemories, w)
		if err == nil {
			m.Opened, m.Before, m.late = r.Seq, before, false
		}
		return err
	})
}

// Settle makes sure that no earlier change is still on its way to the log, where it would undo a later
// one. If one may be, it opens the memory again, and the log then refuses the earlier change. m.Opened
// is another position afterwards: the caller has to read the rows up to there before its next change.
// The error is events.ErrConflict if the log has lost the record that the tenure took over the memory.
func (s *Shell) Settle(ctx context.Context, m *MemoryFence) error {
	if !m.late {
		return nil
	}
	return s.reopen(ctx, m)
}

// ChangeRow changes a row in place, or records that rows are about to be dropped. Call Settle first.
// The error is events.ErrConflict if another tenure has taken the memory over.
func (s *Shell) ChangeRow(ctx context.Context, m *MemoryFence, e events.Event) (events.Recorded, error) {
	r, firstHand, err := s.row(ctx, m.Tenure, e, s.subjects.MemoryCheck(m.Tenure.Lease.ID, m.Opened))
	m.late = err == nil && !firstHand || errors.Is(err, events.ErrUnknown)
	return r, err
}

// KeepRow stores a row over the version at position over, 0 for none. The tenure may have ended: a turn
// is remembered even if its seat has moved since (W4). The error is events.ErrConflict if the log has
// another version.
func (s *Shell) KeepRow(ctx context.Context, t Tenure, e events.MemoryEvent, over uint64) (events.Recorded, error) {
	r, _, err := s.row(ctx, t, e, &events.Check{Last: over})
	return r, err
}

// Row reads the newest version of a row from the log.
func (s *Shell) Row(ctx context.Context, handle string, id events.RowID) (r events.Recorded, found bool, err error) {
	return s.newest(ctx, events.StreamMemories, s.subjects.MemoryRow(handle, id))
}

// row writes a row's event. A check without a subject is on the row itself.
func (s *Shell) row(ctx context.Context, t Tenure, e events.Event, check *events.Check) (events.Recorded, bool, error) {
	meta := s.outside(t)
	w, err := s.write(meta, e, check)
	if err != nil {
		return events.Recorded{}, false, err
	}
	if check.Subject == "" {
		check.Subject = w.Subject
	}
	r, err := s.log.Append(ctx, events.StreamMemories, w)
	return events.Recorded{Stream: events.StreamMemories, Seq: r.Seq, Subject: w.Subject, Meta: meta, Event: e}, r.FirstHand, err
}
