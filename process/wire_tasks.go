package process

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// alsoReopenTasks adds a seat's tasks to the step of a retirement that ends its jobs.
func (n *Node) alsoReopenTasks(endJobs func(context.Context, commands.Tenure) error) func(context.Context, commands.Tenure) error {
	return func(ctx context.Context, t commands.Tenure) error {
		if err := endJobs(ctx, t); err != nil {
			return err
		}
		n.estate.ReopenTasks(ctx, t.Lease.ID)
		return nil
	}
}

// mailboxRetiredAt returns when the handle's newest retirement ended, if that deleted its mail.
func (n *Node) mailboxRetiredAt(handle string) (at time.Time) {
	_ = n.Views.View(func(v projections.View) error { // after a failure, the next tick asks again
		box, _, err := v.Mailbox(handle)
		if r := box.Retirement; r != nil && (r.Step == events.RetireCompleted || r.Step == events.RetireTakenOver) {
			at = r.LastAt
		}
		return err
	})
	return at
}
