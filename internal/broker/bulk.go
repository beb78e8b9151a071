package broker

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// hintTimeout bounds a read that only saves time. It may have gone to a server that has stopped.
const hintTimeout = 500 * time.Millisecond

// Hints returns the newest message of many literal subjects with one request; a zero message means that there is none.
// A replica answers, so a hint is good only for a write that checks it. Subjects in doubt are left out.
func (l *Log) Hints(ctx context.Context, st events.Stream, subjects []string) map[string]events.Message {
	limit := hintTimeout
	if retry.IsPatient(ctx) { // without hints, a busy broker would get a request for each subject
		limit = DefaultTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	msgs, _, err := l.store.Stream(st).Newest(ctx, subjects...)
	if err != nil {
		return nil
	}
	hints := make(map[string]events.Message, len(subjects))
	for _, m := range msgs {
		hints[m.Subject] = m
	}
	for _, subject := range subjects {
		if m, found := hints[subject]; found && m.Foreign() || m.Seq < l.store.floors().of(subject) {
			delete(hints, subject)
		} else {
			hints[subject] = m
		}
	}
	return hints
}

// NewestUnder implements Stream.
func (s *jsStream) NewestUnder(ctx context.Context, filters []string) ([]events.Message, error) {
	msgs, eob, err := s.multiLastOnce(ctx, map[string]any{"multi_last": filters, "max_bytes": pullBytes})
	if err == nil && eob.pending > 0 {
		err = ErrTooMuch
	}
	return msgs, err
}

// NewestUnder implements Stream.
func (s *memoryStream) NewestUnder(ctx context.Context, filters []string) ([]events.Message, error) {
	var subjects []string
	err := s.read(ctx, func(l *memoryLog) error {
		for _, filter := range filters {
			l.matching(filter, func(subject string, _ []uint64) { subjects = append(subjects, subject) })
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(subjects) > MaxNewest {
		return nil, ErrTooMuch
	}
	msgs, _, err := s.Newest(ctx, subjects...)
	return msgs, err
}

// minBulk is the fewest seats that are worth a request of their own.
const minBulk = 4

// ReadEach is Read for many small memories, with few requests. opened has the position of each seat's takeover: a
// replica that has that has all rows before it. Seats that are missing from the result need a Read.
func (m *Memories) ReadEach(ctx context.Context, opened map[string]uint64) map[string][]events.Message {
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	subjects, rows := m.store.Subjects(), map[string][]events.Message{}
	var read func(handles []string)
	read = func(handles []string) {
		filters := make([]string, len(handles))
		for i, handle := range handles {
			filters[i] = subjects.Memory(handle)
		}
		msgs, err := m.stream().NewestUnder(ctx, filters)
		if half := len(handles) / 2; errors.Is(err, ErrTooMuch) && half >= minBulk {
			read(handles[:half])
			read(handles[half:])
		}
		if err != nil {
			return
		}
		for i, handle := range handles {
			if own, whole := rowsUnder(msgs, filters[i], subjects.MemoryTenure(handle), opened[handle]); whole {
				rows[handle] = own
			}
		}
	}
	for handles := range slices.Chunk(slices.Sorted(maps.Keys(opened)), 16*minBulk) {
		read(handles)
	}
	return rows
}

// rowsUnder picks one seat's rows. They are whole if its takeover is the expected one, and no foreign message hides a row.
func rowsUnder(msgs []events.Message, filter, tenure string, opened uint64) (rows []events.Message, whole bool) {
	prefix := strings.TrimSuffix(filter, ">")
	for _, msg := range msgs {
		switch {
		case !strings.HasPrefix(msg.Subject, prefix):
		case msg.Foreign() || strings.ContainsAny(msg.Subject, "*>"):
			return nil, false
		case msg.Subject == tenure:
			whole = msg.Seq == opened
		default:
			rows = append(rows, msg)
		}
	}
	return bySeq(rows), whole
}
