package graph

import (
	"context"
	"sync"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/projections"
)

// withCursors lets the seats of one list read their inboxes' cursors, and their loads. The first that asks reads
// them for all.
func (r *reading) withCursors(ctx context.Context, seats ...*model.Seat) {
	handles := make([]string, len(seats))
	for i, s := range seats {
		handles[i] = s.Handle
	}
	read := sync.OnceValues(func() (map[string]inbox.Cursor, error) {
		cursors, err := r.cursors(ctx, handles)
		r.maskCursors(ctx, cursors)
		return cursors, err
	})
	loads := sync.OnceValue(func() map[string]*model.Load { return r.seatLoads(ctx, seats) })
	for _, s := range seats {
		s.Cursors, s.Loads = read, loads
	}
}

// cursors reads those of the seats' inboxes. With an error it returns those that are known all the same.
func (r *reading) cursors(ctx context.Context, handles []string) (map[string]inbox.Cursor, error) {
	return briefly(ctx, r, func(ctx context.Context) (map[string]inbox.Cursor, error) {
		return r.deps.Inboxes.Cursors(ctx, handles)
	})
}

// healthy returns the seats to leave out if the query asks for failing ones.
func (r *reading) healthy(ctx context.Context, q seatQuery, seats []projections.Seat) (map[string]bool, error) {
	if !q.failing || len(seats) == 0 {
		return nil, nil
	}
	handles := make([]string, len(seats))
	for i, s := range seats {
		handles[i] = s.Handle
	}
	cursors, err := r.cursors(ctx, handles)
	if err != nil {
		return nil, err
	}
	healthy := map[string]bool{}
	for _, s := range seats {
		_, unstarted := s.StartError()
		failed := lastErrorOf(cursors[s.Handle], 0, nil).State != model.LastErrorStateNone
		healthy[s.Handle] = !s.Listed() || !unstarted && !failed
	}
	return healthy, nil
}

// LastError tells what failed last on the seat's mail.
func (seatResolver) LastError(_ context.Context, seat *model.Seat) (*model.LastError, error) {
	return lastErrorOf(seat.Inbox(), 0, seat), nil
}

// lastErrorOf tells what failed last on a message of the seat, or on any if seq is 0. The seat is
// nil while nothing is known of it.
func lastErrorOf(c inbox.Cursor, seq uint64, seat *model.Seat) *model.LastError {
	if c.Lost {
		return &model.LastError{State: model.LastErrorStateUnknown}
	}
	f, found := inbox.Failure(c.CursorSnapshot, seq)
	if !found {
		return &model.LastError{State: model.LastErrorStateNone}
	}
	out := &model.LastError{State: model.LastErrorStateSettled, Why: text(f.Why), At: stamped(f.At)}
	if f.Attempt > 0 {
		out.Attempt = &f.Attempt
	}
	if seq == 0 {
		seq = f.Seqs[0]
	}
	if seq > 0 {
		out.MailSequence = new(model.Position(seq))
	}
	open, is := aggregates.OpenMail(c.Open, seq)
	switch {
	case !is:
	case open.Running:
		out.State = model.LastErrorStateRunning
	default:
		out.State = model.LastErrorStateWaiting
		if seat != nil && seat.State == model.SeatStateHeld && !seat.Paused && open.Run == "" && !open.Interrupted && !f.At.IsZero() && seat.Since != nil {
			next := aggregates.TriedAgain(open.Attempts, aggregates.LastCounted(c.CursorSnapshot, seq, f), *seat.Since)
			out.NextAttempt = &next
		}
	}
	return out
}
