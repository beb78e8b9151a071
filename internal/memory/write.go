package memory

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Limits of writing.
const (
	maxWaiting     = 100             // changes of one seat that wait for the broker
	waitingPerTurn = 20              // more for each further turn at once: both records of all its calls under way, and some rows
	patience       = 2 * time.Second // how long an agent waits for a change
	againMin       = 50 * time.Millisecond
	againMax       = 2 * time.Second
	maxMoved       = 5 // times that a change is decided anew at once
)

// decision returns the row to write, given what the seat knows when the change has its turn. It may be
// called several times. known means that there is nothing to write.
type decision func(*knowledge.Seat) (c knowledge.Change, known bool, err error)

// change is one change on its way to the log.
type change struct {
	decide decision
	series bool // decide says what to write next, until nothing is left
	// totals, if not nil, returns the totals that are stored with the row, all or none. It is called after decide, under mu.
	totals func() ([]events.TotalCounted, error)
	done   chan struct{}
	since  time.Time
	mail   []string // that the turn was about which the change records
	// Once done is closed:
	known bool
	err   error
}

// errPending: the change waits for the broker.
var errPending = errors.New("the change waits for the broker")

// change writes what decide returns, after the changes before it. The error is errPending if that takes
// longer than patience.
func (s *seat) change(ctx context.Context, decide decision) (known bool, err error) {
	if s.scratch != nil {
		return s.scratch.change(decide)
	}
	s.mu.Lock()
	_, known, err = decide(&s.knows) // an agent hears at once what cannot be
	if len(s.waiting) > 0 {          // a change before this one may make a difference
		known = false
		if errors.Is(err, knowledge.ErrNoRow) {
			err = nil
		}
	}
	s.mu.Unlock()
	if known || err != nil {
		return known, err
	}
	c, err := s.submit(&change{decide: decide})
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	select {
	case <-c.done:
		return c.known, c.err
	case <-ctx.Done():
		return false, errPending
	}
}

// submit queues a change behind those that wait.
func (s *seat) submit(c *change) (*change, error) {
	c.done, c.since = make(chan struct{}), time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errDown
	}
	if len(s.waiting) >= s.runs.perTurn(maxWaiting, waitingPerTurn) {
		return nil, fmt.Errorf("%w: %d changes of this seat's memory wait for the broker; try again later", events.ErrBusy, len(s.waiting))
	}
	s.waiting = append(s.waiting, c)
	if !s.writing {
		s.writing = true
		s.writer.Go(s.write)
	}
	return c, nil
}

// write carries out the changes that wait, and returns when none is left.
func (s *seat) write() {
	for {
		s.mu.Lock()
		if len(s.waiting) == 0 {
			s.writing = false
			s.mu.Unlock()
			return
		}
		waiting := s.waiting // others only append
		s.mu.Unlock()
		stored, singly := s.writeGroup(waiting)
		for _, c := range waiting[:stored] {
			s.finish(c)
		}
		for _, c := range waiting[:singly] {
			switch {
			case c.series:
				c.err = s.insistAll(c.decide)
			case c.totals != nil:
				c.err = s.patiently(func() error { return s.attemptWithTotals(c) })
			default:
				c.known, c.err = s.insist(c.decide)
			}
			s.finish(c)
		}
	}
}

// finish takes the first change, c, out of those that wait.
func (s *seat) finish(c *change) {
	switch {
	case c.err == nil, errors.Is(c.err, rules.ErrTotalReached):
	case c.mail != nil:
		s.Log.Error("turn_not_remembered", "events", c.mail, "err", c.err, "do", "nothing: the work is done, and the seat will not remember it")
	default:
		s.Log.Warn("memory_change_failed", "err", c.err)
	}
	s.mu.Lock()
	s.waiting = s.waiting[1:]
	s.mu.Unlock()
	close(c.done)
}

// written takes in the row that a change has stored.
func (s *seat) written(c knowledge.Change, row events.Recorded) {
	if c.Fenced {
		s.heard = row.Seq
		s.learn(row)
	} else {
		s.recorded(row)
	}
	switch row.Event.(type) {
	case events.NoteKept, events.PersonLearned, events.SkillLearned:
		s.mu.Lock()
		s.learned++
		s.mu.Unlock()
	}
}

// insist tries a change until the broker answers, or the tenure ends.
func (s *seat) insist(decide decision) (known bool, err error) {
	err = s.patiently(func() error {
		known, err = s.attempt(decide)
		return err
	})
	return known, err
}

// insistAll is insist, again and again until decide has nothing left to write.
func (s *seat) insistAll(decide decision) (err error) {
	for known := false; !known && err == nil; {
		known, err = s.insist(decide)
	}
	return err
}

// patiently calls do until the broker answers, or the tenure ends.
func (s *seat) patiently(do func() error) error {
	for pauses, moved := retry.Backoff(againMin, againMax), 0; ; {
		pause := pauses.NextBackOff()
		err := do()
		switch {
		case errors.Is(err, errMoved) && moved < maxMoved:
			moved++
			continue
		case !silent(err):
			return err
		}
		if !retry.Sleep(s.life, pause) {
			return errors.Join(err, context.Cause(s.life))
		}
	}
}

// silent reports whether err leaves open what became of a write.
func silent(err error) bool {
	return errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
}

// errMoved: the log had another version of the row. The seat has read it since.
var errMoved = errors.New("the row had changed")

func (s *seat) attempt(decide decision) (known bool, err error) {
	if err := s.settle(); errors.Is(err, events.ErrConflict) {
		return false, s.refused(err)
	} else if err != nil {
		return false, err
	}
	s.mu.Lock()
	read := s.knows.UpTo()
	c, known, err := decide(&s.knows)
	c.Event = s.sparing(c.Event)
	s.mu.Unlock()
	if err == nil && !known {
		err = s.readable(c)
	}
	if known || err != nil {
		return known, err
	}
	var row events.Recorded
	if c.Fenced {
		row, err = s.Shell.ChangeRow(s.life, s.fence, c.Event)
	} else {
		row, err = s.Shell.KeepRow(s.life, s.fence.Tenure, c.Event.(events.MemoryEvent), c.Over)
	}
	if err == nil && row.Seq <= read {
		err = s.setBack(c)
	}
	switch {
	case err == nil:
		s.written(c, row)
		if err := s.patiently(func() error { return s.replaced(row) }); err != nil {
			return false, err
		}
		if _, is := row.Event.(events.RowForgotten); is {
			return false, s.insistAll(s.looseVectors)
		}
		return c.Repeated, nil
	case errors.Is(err, events.ErrConflict) && c.Fenced, errors.Is(err, events.ErrBusy):
		return false, s.refused(err)
	case errors.Is(err, events.ErrConflict):
		if err := s.reread(s.life, events.IDOf(c.Event.(events.MemoryEvent))); err != nil {
			return false, err
		}
		return false, errMoved
	}
	return false, err
}

// settle makes sure that no earlier change is under way, and takes in those that were stored unheard.
func (s *seat) settle() error {
	if err := s.Shell.Settle(s.life, s.fence); err != nil || s.settled == s.fence.Opened {
		return err
	}
	rows, err := s.Rows.After(s.life, s.handle, max(s.settled, s.heard), s.fence.Opened)
	if errors.Is(err, broker.ErrTooMuch) {
		rows, err = s.Rows.Read(s.life, s.handle, s.fence.Opened)
	}
	if err != nil {
		return err
	}
	for _, msg := range rows {
		if row, err := s.take(msg); err == nil {
			if err := s.replaced(row); err != nil {
				return err
			}
		}
	}
	s.settled = s.fence.Opened
	return nil
}

// reread reads a row that another node may have changed.
func (s *seat) reread(ctx context.Context, id events.RowID) error {
	row, found, err := s.Shell.Row(ctx, s.handle, id)
	if err != nil {
		return err
	}
	if !found {
		s.ask(func(k *knowledge.Seat) { k.Drop(id) })
		return nil
	}
	s.recorded(row) // by this node, if it never heard that it was
	return nil
}

// replaced removes from the log what a new version replaces for good: older vectors, or a forgotten row.
func (s *seat) replaced(r events.Recorded) error {
	switch e := r.Event.(type) {
	case events.VectorsKept:
		return s.Rows.Erase(s.life, s.handle, events.IDOf(e), r.Seq)
	case events.RowForgotten:
		return s.erase(e, r.Seq)
	}
	return nil
}

// erase removes the older versions of a row that was forgotten at a position, of its vectors, and of
// what is forgotten with it.
func (s *seat) erase(f events.RowForgotten, at uint64) error {
	for _, id := range f.Rows() {
		var pack events.RowID
		var packed uint64
		s.ask(func(k *knowledge.Seat) { pack, packed = k.PackOf(id) })
		err := s.Rows.Erase(s.life, s.handle, id, at)
		if err == nil && packed > 0 {
			err = s.Rows.Erase(s.life, s.handle, pack, packed)
		}
		if err != nil {
			return err
		}
	}
	s.ask(func(k *knowledge.Seat) { k.Drop(f.Rows()[1:]...) })
	return nil
}

// finishForgetting erases what the previous holder had no time to erase.
func (s *seat) finishForgetting() {
	var forgotten []knowledge.Row
	s.ask(func(k *knowledge.Seat) { forgotten = k.Forgotten() })
	if len(forgotten) == 0 {
		return
	}
	// One question for all, since a seat may have forgotten much. Without an answer all are erased again.
	var kept map[string]uint64
	known := s.patiently(func() (err error) {
		kept, err = s.Rows.Versions(s.life, s.handle)
		return err
	}) == nil
	for _, r := range forgotten {
		if known && s.isErased(r, kept) {
			continue
		}
		err := s.patiently(func() error { return s.erase(r.Event.(events.RowForgotten), r.Seq) })
		if s.life.Err() != nil {
			return // the seat's next holder goes on
		}
		if err != nil {
			s.Log.Warn("memory_erase_failed", "row", r.ID, "err", err, "do", "nothing: the next holder of the seat erases it")
		}
	}
}

// isErased reports whether nothing is left of what was forgotten, given how many messages the log keeps
// of each row.
func (s *seat) isErased(forgotten knowledge.Row, kept map[string]uint64) bool {
	count := func(id events.RowID) uint64 { return kept[s.Subjects.MemoryRow(s.handle, id)] }
	erased := count(forgotten.ID) <= 1 // the tombstone
	for _, id := range forgotten.Event.(events.RowForgotten).Rows() {
		s.ask(func(k *knowledge.Seat) {
			pack, packed := k.PackOf(id)
			erased = erased && (packed == 0 || count(pack) <= 1) && (id == forgotten.ID || count(id) == 0)
		})
	}
	return erased
}

// flush waits until everything is written, flushFor at most.
func (s *seat) flush(ctx context.Context) {
	s.writeUse()
	ctx, cancel := context.WithTimeout(ctx, flushFor)
	defer cancel()
	for {
		s.mu.Lock()
		left := len(s.waiting)
		var last *change
		if left > 0 {
			last = s.waiting[left-1]
		}
		s.mu.Unlock()
		if last == nil {
			return
		}
		select {
		case <-last.done:
		case <-ctx.Done():
			s.Log.Error("memory_changes_lost", "changes", left, "do", "nothing: the broker did not answer in time, and the seat moves on")
			return
		}
	}
}

// close ends the memory on this node, and waits for what still writes.
func (s *seat) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.end(errDown)
	s.writer.Wait()
}
