package broker

import (
	"context"
	"errors"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// remove deletes one message. Where a subject keeps only its newest messages, it guards against two faults of NATS
// (docs/design/event-log.md) with purges that end below the subject's oldest message. Such a purge removes nothing
// that can be read.
func (s *jsStream) remove(ctx context.Context, seq uint64, leaveBytes bool) error {
	if s.perSubj <= 0 || s.once || s.noDel {
		return s.askDelete(ctx, seq, leaveBytes)
	}
	oldest, full, err := s.oldestOfSubject(ctx, seq)
	if errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) {
		return err
	}
	if err != nil { // a message that cannot be read must still be removable
		return s.askDelete(ctx, seq, leaveBytes)
	}

	// NATS keeps no record of the messages that the limit has pushed out. After a crash it applies the limit again, and
	// they return if the subject has room by then. This purge is the record. It goes first, because an attempt that
	// is repeated after the delete no longer finds the subject full.
	if full {
		if err := s.askPurge(ctx, erasedJournal, oldest.Subject, oldest.Seq); err != nil {
			return err
		}
	}
	if err := s.askDelete(ctx, seq, leaveBytes); err != nil || oldest.Seq >= seq {
		return err
	}

	// An older message stays, so NATS may have forgotten where the subject ends in a block. If it compacts the block
	// before it looks again, reads miss the subject and a later write never returns. A purge makes every replica
	// look. With a literal filter, it would pass over the blocks between the subject's first and last.
	return s.askPurge(ctx, noJournal, "*"+strings.TrimPrefix(oldest.Subject, s.prefix), oldest.Seq)
}

// oldestOfSubject returns the oldest message that has the subject of the one at seq, and whether that subject is at its limit.
func (s *jsStream) oldestOfSubject(ctx context.Context, seq uint64) (oldest events.Message, full bool, _ error) {
	m, err := s.Get(ctx, seq)
	if err != nil {
		return oldest, false, err
	}
	if strings.ContainsAny(m.Subject, "*>") {
		return oldest, false, refuse("as a filter, %q would match other subjects", m.Subject)
	}
	if s.perSubj == 1 {
		return m, true, nil
	}

	counts, err := s.Subjects(ctx, m.Subject)
	if err != nil {
		return oldest, false, err
	}
	oldest, err = s.Next(ctx, m.Subject, 1)

	return oldest, counts[m.Subject] >= uint64(s.perSubj), err //nolint:gosec // the limit is positive
}

func (s *jsStream) askDelete(ctx context.Context, seq uint64, leaveBytes bool) error {
	if seq == 0 {
		return events.ErrNotFound
	}
	req := struct {
		Seq     uint64 `json:"seq"`
		NoErase bool   `json:"no_erase"`
	}{seq, leaveBytes}
	err := s.js.ask(ctx, "STREAM.MSG.DELETE."+s.name, req, &struct{}{})
	if refused := (*RefusedError)(nil); errors.As(err, &refused) && refused.Code == codeDeleteFailed {
		// One code for "not permitted" and "not there".
		if _, gone := s.sure().Get(ctx, seq); errors.Is(gone, events.ErrNotFound) && !s.noDel {
			return events.ErrNotFound
		}
	}

	return err
}
