package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// LastNotices reads from the leader what a person has been sent. seq is 0 if there is no record.
func (s *Shell) LastNotices(ctx context.Context, handle string) (e events.NoticesRecorded, seq uint64, err error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Notices(handle))
	e, _ = r.Event.(events.NoticesRecorded)
	e.Handle = handle
	return e, r.Seq, err
}

// RecordNotices appends e, or fails with events.ErrConflict if the person's newest record is no longer the one at last.
func (s *Shell) RecordNotices(ctx context.Context, e events.NoticesRecorded, last uint64) error {
	w, err := s.write(s.meta(), e, &events.Check{Subject: s.subjects.Notices(e.Handle), Last: last})
	if err == nil {
		_, err = s.log.Append(ctx, events.StreamFleet, w)
	}
	return err
}

// ScreenMail has Send pass each mail to screen first, which may change or refuse it. It must be called before the shell
// is used.
func (s *Shell) ScreenMail(screen func(context.Context, *events.Mail) error) { s.screen = &screen }
