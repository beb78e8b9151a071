package process

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/erasure"
	"github.com/seat-tenure/tenure/projections"
)

// wireMasking lets exports read from the log what erasures have found.
func (n *Node) wireMasking() module {
	return module{api: func(d *graph.Deps) {
		d.NextErasure = func(ctx context.Context, from uint64) (events.Message, error) {
			return n.Store.Stream(events.StreamFleet).Next(ctx, n.Store.Subjects().Erasure("*"), from)
		}
	}}
}

// maskedLedger is the ledger as turns read it. Without the mask, mail that is sent again under an erased mail's id
// would have the old reply posted to its reply address.
type maskedLedger struct {
	*commands.Shell
	n *Node
}

func (l maskedLedger) Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error) {
	c, found, err := l.Shell.Completed(ctx, handle, eventID)
	if found {
		// An error of the view must not reach the caller, who would run the mail again.
		_ = l.n.view(func(r projections.Reader) error {
			row, _, err := r.Completion(handle, eventID)
			if row.Erased {
				c = erasure.Bare(c)
			}
			return err
		})
	}
	return c, found, err
}
