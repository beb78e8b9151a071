package intake

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// Pending is the mail at which unfinished work stands.
type Pending struct {
	ID     string // "" if the result is there
	Asked  bool   // the seat has asked another seat a question, and ID names the answer
	Kept   bool   // by a person who has its conversation
	Parked *projections.Parked
}

// Pending returns the mail whose completion the result waits for. That mail need not exist.
func (in *Intake) Pending(ctx context.Context, who identity.Principal, ref Ref) (Pending, error) {
	ref, err := Readable(who, ref)
	if err != nil {
		return Pending{}, err
	}

	w := ref.work()
	if err := in.View(ctx, w.advance); err != nil {
		return Pending{}, err
	}
	id := w.last.Next
	if id == "" || (w.turns > 0 && !ref.Follow) {
		return Pending{}, nil
	}

	asked := w.turns > 0 && outcome.JobResumedBy(id) == "" && !job.IsReplyID(id)

	return Pending{ID: id, Asked: asked, Kept: in.isKept(ctx, ref.Handle, id), Parked: w.parked}, nil
}
