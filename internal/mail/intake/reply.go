package intake

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// WithReply returns c with a reply that is too long for the views, from WORK. If that cannot be read, the outcome
// still reaches the caller, and ReplyBytes shows that a reply is missing.
func (in *Intake) WithReply(ctx context.Context, c projections.Completion) projections.Completion {
	if c.ReplyBytes <= projections.MaxReply || len(c.Reply) > 0 {
		return c
	}
	if e, ok := in.record(ctx, c); ok {
		c.Reply = e.Reply
	}
	return c
}

// record reads c from WORK.
func (in *Intake) record(ctx context.Context, c projections.Completion) (e events.TurnCompleted, ok bool) {
	if msgs, err := in.Events.GetEach(ctx, events.StreamWork, []uint64{c.Position}); err == nil && len(msgs) == 1 {
		r, _ := events.Decode(in.Subjects, msgs[0]) // the view has decoded it before
		e, ok = r.Event.(events.TurnCompleted)
	}

	return e, ok && e.Handle == c.Handle && e.EventID == c.EventID
}
