package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// LastFired reads a schedule's newest record from the leader. seq is 0 if it has none.
func (s *Shell) LastFired(ctx context.Context, handle, name string) (e events.ScheduleFired, seq uint64, err error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Schedule(handle, name))
	e, _ = r.Event.(events.ScheduleFired)
	return e, r.Seq, err
}

// RecordFired appends e, or fails with events.ErrConflict if the schedule's newest record is no longer the one at last.
func (s *Shell) RecordFired(ctx context.Context, e events.ScheduleFired, last uint64) error {
	w, err := s.write(s.meta(), e, &events.Check{Subject: s.subjects.Schedule(e.Handle, e.Name), Last: last})
	if err == nil {
		_, err = s.log.Append(ctx, events.StreamFleet, w)
	}
	return err
}

// LastReplyStep reads the newest step of a post from the leader: an events.ReplyAttempted, an events.ReplyPosted, or nil.
func (s *Shell) LastReplyStep(ctx context.Context, of events.ReplyBody) (events.Event, error) {
	r, _, err := s.newest(ctx, events.StreamWork, s.subjects.ReplySteps(of))
	return r.Event, err
}

// RecordReplyStep appends a step of a post. It fails if another writer took that step.
func (s *Shell) RecordReplyStep(ctx context.Context, step events.Event) error {
	w, err := s.write(s.meta(), step, nil)
	if err == nil {
		w.Check = &events.Check{Subject: w.Subject}
		_, err = s.log.Append(ctx, events.StreamWork, w)
	}
	return err
}
