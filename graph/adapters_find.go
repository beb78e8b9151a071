package graph

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

// How far a retry's earlier attempt is looked for.
const (
	maxSearchedMail  = 1000 // each is a read of the broker
	maxSearchedTurns = 20_000
	catchUpInterval  = 10 * time.Millisecond
)

var errTooMuchToSearch = &adapter.Problem{
	Status: http.StatusConflict, Code: "retry_undecided",
	Message: "the seat has too much mail to tell whether an earlier attempt of this request arrived, so nothing was sent; send requests with an Idempotency-Key",
}

// Find implements chatapi.Node. Mail leaves the inbox only after its completion is stored. So it looks there first, and
// then in a view that has all that was stored by then.
func (d adapted) Find(ctx context.Context, handle, prefix string, span time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	leave := d.a.costly.enter(ctx)
	if leave == nil {
		return "", model.Unavailablef("this node is busy with other requests; try again")
	}
	defer leave()
	if id, err := d.findWaiting(ctx, handle, prefix); id != "" || err != nil {
		return id, err
	}
	work, err := d.a.deps.Events.Bounds(ctx, events.StreamWork)
	if err != nil {
		return "", err
	}
	for d.a.deps.Views.Copy(events.StreamWork).Position < work.Last {
		if !retry.Sleep(ctx, catchUpInterval) {
			return "", model.Unavailablef("this node is too far behind to tell whether an earlier attempt arrived; try again, or ask another node")
		}
	}
	var id string
	err = d.a.deps.Views.View(ctx, func(r projections.Reader) (err error) {
		id, err = findCompleted(r, handle, prefix, d.a.deps.Now().Add(-span))
		return err
	})
	return id, err
}

func (d adapted) findWaiting(ctx context.Context, handle, prefix string) (id string, _ error) {
	var after uint64
	for range maxSearchedMail / maxWaiting {
		page, _, more, _, err := d.a.deps.Inboxes.Waiting(ctx, handle, after, maxWaiting)
		for _, w := range page {
			if after = w.Message.Seq; strings.HasPrefix(w.Mail.ID, prefix) {
				id = w.Mail.ID
			}
		}
		if err != nil || !more {
			return id, err
		}
	}
	if id == "" {
		return "", errTooMuchToSearch
	}
	return id, nil
}

func findCompleted(r projections.Reader, handle, prefix string, since time.Time) (string, error) {
	for before, searched := uint64(0), 0; searched < maxSearchedTurns; {
		page, err := r.Turns(projections.TurnFilter{Handle: handle}, before, maxWaiting)
		for _, c := range page.Items {
			if before, searched = c.Position, searched+1; c.At.Before(since) {
				return "", nil
			}
			for _, id := range c.EventIDs {
				if strings.HasPrefix(id, prefix) {
					return id, nil
				}
			}
		}
		if err != nil || !page.More {
			return "", err
		}
	}
	return "", errTooMuchToSearch
}
