package intake

import (
	"context"

	"github.com/seat-tenure/tenure/projections"
)

// WithReply returns c with a reply that is too long for the views, from WORK. If that cannot be read, the outcome
// still reaches the caller, and ReplyBytes shows that a reply is missing.
func (in *Intake) WithReply(ctx context.Context, c projections.Completion) projections.Completion {
	if c.ReplyBytes <= projections.MaxReply || len(c.Reply) > 0 {
		return c
	}
	if e, err := in.records().Completed(ctx, c); err == nil {
		c.Reply = e.Reply
	}
	return c
}
