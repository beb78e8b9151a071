package commands

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
)

// RowWrite is one row of StoreRows.
type RowWrite struct {
	Event events.Event
	// Fenced rows are stored as by ChangeRow, the others as by KeepRow over the version at position Over.
	Fenced bool
	Over   uint64
}

// StoreRows stores distinct rows of one memory with one write, all or none. It leaves out the last ones if they would
// make the write too large, and returns those that it stored. An error does not say which row caused it.
//
// If a row is fenced, call Settle first. If none is, StoreRows may run beside other uses of m.
func (s *Shell) StoreRows(ctx context.Context, m *MemoryFence, rows []RowWrite) ([]events.Recorded, error) {
	ws, stored := make([]events.Write, 0, len(rows)), make([]events.Recorded, 0, len(rows))
	fenced, bytes := false, 0
	for _, row := range rows {
		meta := s.outside(m.Tenure)
		w, err := s.write(meta, row.Event, nil)
		if err != nil {
			return nil, err
		}
		if bytes += len(w.Data); bytes > maxBatchBytes && len(ws) > 0 {
			break
		}
		w.Check = &events.Check{Subject: w.Subject, Last: row.Over}
		if row.Fenced {
			w.Check, fenced = s.subjects.MemoryCheck(m.Tenure.Lease.ID, m.Opened), true
		}
		ws = append(ws, w)
		stored = append(stored, events.Recorded{Stream: events.StreamMemories, Subject: w.Subject, Meta: meta, Event: row.Event})
	}
	var r events.Receipt
	var err error
	if len(ws) == 1 {
		r, err = s.log.Append(ctx, events.StreamMemories, ws[0])
	} else {
		r, err = s.log.AppendBatch(ctx, events.StreamMemories, ws)
	}
	if fenced {
		m.late = err == nil && !r.FirstHand || errors.Is(err, events.ErrUnknown)
	}
	if err != nil {
		return nil, err
	}
	for i := range stored { // a batch takes consecutive positions
		stored[i].Seq = r.Seq - uint64(len(stored)-1-i)
	}
	return stored, nil
}
