package eraser

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/erasure"
	"github.com/seat-tenure/tenure/internal/erasure/finder"
	"github.com/seat-tenure/tenure/internal/fleet/level"
)

// Find searches as a dry run does, and tells the sender's own messages from those that she shares. inCompany tells the
// senders that are no customers.
func (e *Eraser) Find(ctx context.Context, sender string, inCompany func(handle string) bool) (finder.Findings, error) {
	if err := e.refuseSeat(sender); err != nil {
		return finder.Findings{}, err
	}
	if err := e.Shell.Require(ctx, level.Three, "exporting a customer"); err != nil {
		return finder.Findings{}, err
	}
	key, err := e.LoadKey(ctx)
	if err != nil {
		return finder.Findings{}, err
	}
	s := e.newScan(finder.NewSet(key, nil), events.EraseSender, key.Digest(events.EraseSender, sender), sender)
	s.sharing = finder.NewSharing(key, sender, inCompany)
	traces, _, err := s.next(ctx)
	if err != nil {
		return finder.Findings{}, err
	}
	marks := erasure.Marks{}
	for r, err := range broker.FactsOf(e.Store, events.StreamFleet).After(ctx, e.Store.Subjects().Erasure("*"), 0) {
		if err != nil {
			return finder.Findings{}, fmt.Errorf("read the erasures: %w", err)
		}
		marks.Add(r)
	}
	found := finder.Findings{Sender: s.Name, Mask: marks.Mask()}
	found.Own, found.Shared = s.sharing.Split(traces)
	return found, nil
}
