package upgrade

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// successorTimeout bounds AwaitSuccessors. Taking a seat over needs some tens of milliseconds.
const successorTimeout = 2 * time.Second

// AwaitSuccessors waits briefly until the handoffs from a stopping node have ended. A node that hosts a replica
// calls it before its server stops: requests in flight to that server are lost, and a successor whose takeover
// loses one raises an alarm and releases the seat. It is best effort, so errors only end the wait.
func AwaitSuccessors(ctx context.Context, views Views, self events.Incarnation) {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	for ctx.Err() == nil {
		var at projections.AsOf
		var open projections.Page[projections.Saga]
		err := views.View(func(v projections.View) (err error) {
			if at, err = v.AsOf(); err == nil {
				open, err = v.Sagas(projections.SagaFilter{Kind: projections.SagaHandoff, Open: new(true)}, 0, projections.MaxPage)
			}
			return err
		})
		if err != nil || !slices.ContainsFunc(open.Items, func(s projections.Saga) bool { return s.From == self }) {
			return
		}
		if views.AwaitPosition(ctx, events.StreamFleet, at.Position+1) != nil {
			return
		}
	}
}
