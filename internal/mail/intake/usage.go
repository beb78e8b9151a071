package intake

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// Tokens sums the tokens of the turns that the seat has completed for a piece of work, each by its last attempt. It does
// not count the turns of colleagues. known is false if a turn has no final figures.
func (in *Intake) Tokens(ctx context.Context, who identity.Principal, ref Ref) (sum events.Usage, known bool) {
	ref, err := Readable(who, ref)
	if err != nil {
		return sum, false
	}
	err = in.View(ctx, func(r projections.Reader) error {
		for id, turns := ref.ID, 0; id != "" && turns < maxFollowed; turns++ {
			c, found, err := r.Completion(ref.Handle, id)
			if err != nil || !found {
				return err
			}
			if known = c.Detail != nil && c.Detail.Usage.Unreported == 0; !known {
				return nil
			}
			u := c.Detail.Usage
			sum.Input, sum.Cached, sum.Output, id = sum.Input+u.Input, sum.Cached+u.Cached, sum.Output+u.Output, c.Next
		}
		return nil
	})
	return sum, known && err == nil
}
