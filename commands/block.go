package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// SenderBlock returns the newest event that blocks or unblocks the sender with that digest. It asks the log's leader,
// and returns the zero value if there is none.
func (s *Shell) SenderBlock(ctx context.Context, digest string) (events.Recorded, error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Block(digest))
	return r, err
}

// SetSenderBlock blocks or unblocks the sender with that digest, and returns the position of the sender's newest event.
// It appends nothing if the sender is in that state already, so it is safe to repeat.
func (s *Shell) SetSenderBlock(ctx context.Context, digest string, blocked bool, by string) (position uint64, _ error) {
	var e events.Event = events.SenderUnblocked{Digest: digest, By: by}
	if blocked {
		e = events.SenderBlocked{Digest: digest, By: by}
	}
	err := events.RetryOnConflict(maxTries, func() error {
		last, err := s.SenderBlock(ctx, digest)
		if _, was := last.Event.(events.SenderBlocked); err != nil || was == blocked {
			position = last.Seq
			return err
		}
		m := s.meta()
		m.Actor = by
		w, err := s.write(m, e, &events.Check{Subject: s.subjects.Block(digest), Last: last.Seq})
		if err != nil {
			return err
		}
		stored, err := s.log.Append(ctx, events.StreamFleet, w)
		position = stored.Seq
		return err
	})
	return position, err
}
