package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// maxSingly is how many messages After reads one by one.
const maxSingly = 256

// Memories reads what the fleet's seats remember, and removes what they are to forget.
//
// It returns everything under events.Subjects.Memory but the tenures: the rows, and what says
// since when they are complete. Messages that cannot be decoded are the caller's business.
type Memories struct {
	store Store

	// Foreign, if not nil, is told of every foreign message that is passed over.
	Foreign func(events.Message)
}

// NewMemories returns the memories of the store's fleet.
func NewMemories(store Store) *Memories { return &Memories{store: store} }

func (m *Memories) stream() Stream { return m.store.Stream(events.StreamMemories) }

// Read returns the newest event of every row of the seat, by position. None is older than the
// tenure that took the memory over at opened. If another tenure has done so since, the error is a
// *events.ConflictError.
func (m *Memories) Read(ctx context.Context, handle string, opened uint64) ([]events.Message, error) {
	r := m.reading(handle)
	r.opened = opened
	err := r.read(ctx)
	return bySeq(r.found), err
}

// Stored lists the subjects of the seat's rows, sorted, once the leader has the takeover at opened.
func (m *Memories) Stored(ctx context.Context, handle string, opened uint64) ([]string, error) {
	r := m.reading(handle)
	r.opened = opened
	return r.names(ctx)
}

// Warm is Read for a node that has not taken the memory over. The answer may be behind: After
// completes it from upTo on, unless rows are dropped meanwhile.
func (m *Memories) Warm(ctx context.Context, handle string) (rows []events.Message, upTo uint64, err error) {
	r := m.reading(handle)
	r.warm = true
	err = r.read(ctx)
	return bySeq(r.found), r.upTo, err
}

// After returns the events of the seat's memory behind from, up to upTo, in order, from the
// leader. It fails with ErrTooMuch when there are so many that Read is faster.
func (m *Memories) After(ctx context.Context, handle string, from, upTo uint64) ([]events.Message, error) {
	msgs, err := m.walk(ctx, handle, from, upTo, maxSingly)
	if noAnswer(err) {
		return nil, err
	}
	return msgs, nil
}

// walk is After with another limit. With ErrTooMuch it returns the first of the events, and with
// events.ErrNotFound those of a copy that has nothing of the seat at or after upTo.
func (m *Memories) walk(ctx context.Context, handle string, from, upTo uint64, limit int) ([]events.Message, error) {
	var msgs []events.Message
	subjects := m.store.Subjects()
	for range limit {
		if from >= upTo {
			return msgs, nil
		}
		msg, err := m.surely(ctx, upTo, func() (events.Message, error) {
			return m.stream().Next(ctx, subjects.Memory(handle), from+1)
		})
		if err != nil || msg.Seq > upTo {
			return msgs, err
		}
		switch from = msg.Seq; {
		case msg.Foreign():
			m.passed(msg)
		case msg.Subject != subjects.MemoryTenure(handle):
			msgs = append(msgs, msg)
		}
	}
	return msgs, ErrTooMuch
}

// Limits of Changes.
const (
	fewChanges    = 32              // that are read one by one, which spares the broker a consumer
	maxChanges    = 64 << 20        // bytes
	changesWithin = 2 * time.Second // for the next of them
)

// Changes is After up to the takeover at opened, also for the many events that a busy seat writes during a handoff. Those
// come from a consumer, and count only if it delivers the takeover too. Otherwise the error is ErrTooMuch, as it is if the
// stream was set back.
func (m *Memories) Changes(ctx context.Context, handle string, from, opened uint64) ([]events.Message, error) {
	if opened <= from {
		return nil, ErrTooMuch
	}
	msgs, err := m.walk(ctx, handle, from, opened, fewChanges)
	if errors.Is(err, events.ErrNotFound) { // a deposed leader has answered, which lacks the takeover
		return nil, ErrTooMuch
	}
	if !errors.Is(err, ErrTooMuch) {
		return msgs, err
	}
	if len(msgs) > 0 {
		from = msgs[len(msgs)-1].Seq
	}
	subjects, room := m.store.Subjects(), maxChanges
	span := follow.Span{From: from + 1, To: opened, Filters: []string{subjects.Memory(handle)}, More: follow.Always, Patience: changesWithin, Name: events.StreamMemories}
	for msg, err := range follow.Read(ctx, m.stream(), span) {
		room -= len(msg.Data)
		switch {
		case err != nil || room < 0:
			return nil, errors.Join(ErrTooMuch, err)
		case msg.Seq == opened:
			return msgs, nil
		case msg.Foreign():
			m.passed(msg)
		case msg.Subject != subjects.MemoryTenure(handle):
			msgs = append(msgs, msg)
		}
	}
	return nil, ErrTooMuch
}

// At returns the message at a position, from the leader; events.ErrNotFound when it is gone.
func (m *Memories) At(ctx context.Context, seq uint64) (events.Message, error) {
	return m.surely(ctx, seq, func() (events.Message, error) { return m.stream().Get(ctx, seq) })
}

// Erase removes the versions of a row below a position, and overwrites their bytes on disk. It
// can be repeated.
func (m *Memories) Erase(ctx context.Context, handle string, id events.RowID, below uint64) error {
	row, err := m.row(handle, id)
	if err != nil {
		return err
	}
	for range 2 * events.RowVersions {
		msg, err := m.stream().Next(ctx, row, 1)
		if errors.Is(err, events.ErrNotFound) || err == nil && msg.Seq >= below {
			return nil
		}
		if err == nil {
			err = m.stream().Erase(ctx, msg.Seq)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return fmt.Errorf("erase the older versions of %s: %w", id, err)
		}
	}
	return fmt.Errorf("%w: %s still has versions below position %d", events.ErrBusy, id, below)
}

// Versions counts the messages that the log keeps of each row of the seat, by subject.
func (m *Memories) Versions(ctx context.Context, handle string) (map[string]uint64, error) {
	return m.stream().Subjects(ctx, m.store.Subjects().Memory(handle))
}

// Drop removes rows one by one, but not what was written to them at or behind a position. Their bytes
// stay on disk until the broker tidies up. It can be repeated.
func (m *Memories) Drop(ctx context.Context, handle string, below uint64, ids ...events.RowID) error {
	for _, id := range ids {
		row, err := m.row(handle, id)
		if err == nil {
			err = m.stream().Purge(ctx, row, below)
		}
		if err != nil {
			return fmt.Errorf("drop %s: %w", id, err)
		}
	}
	return nil
}

// DropTotal is Drop for the row of a total.
func (m *Memories) DropTotal(ctx context.Context, handle string, below uint64, key string) error {
	return m.stream().Purge(ctx, m.store.Subjects().Total(handle, key), below)
}

// row returns the subject of a row. It refuses what is not the id of a row, which as a filter could
// cover other rows.
func (m *Memories) row(handle string, id events.RowID) (string, error) {
	if _, _, ok := id.Split(); !ok {
		return "", refuse("%q is not the id of a row", id)
	}
	return m.store.Subjects().MemoryRow(handle, id), events.ValidHandle(handle)
}

func (m *Memories) passed(msg events.Message) {
	if m.Foreign != nil {
		m.Foreign(msg)
	}
}
