package eraser

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/erasure"
	"github.com/seat-tenure/tenure/internal/fleet/level"
)

// Find searches as a dry run does, and tells the sender's own messages from those that she shares. inCompany tells the
// senders that are no customers.
func (e *Eraser) Find(ctx context.Context, sender string, inCompany func(handle string) bool) (erasure.Findings, error) {
	if err := e.refuseSeat(sender); err != nil {
		return erasure.Findings{}, err
	}
	if err := e.Shell.Require(ctx, level.Three, "exporting a customer"); err != nil {
		return erasure.Findings{}, err
	}
	key, err := e.LoadKey(ctx)
	if err != nil {
		return erasure.Findings{}, err
	}
	s := e.newScan(erasure.NewSet(key, nil), events.EraseSender, key.Digest(events.EraseSender, sender), sender)
	s.sharing = erasure.NewSharing(key, sender, inCompany)
	traces, _, err := s.next(ctx)
	if err != nil {
		return erasure.Findings{}, err
	}
	marks := erasure.Marks{}
	for r, err := range broker.FactsOf(e.Store, events.StreamFleet).After(ctx, e.Store.Subjects().Erasure("*"), 0) {
		if err != nil {
			return erasure.Findings{}, fmt.Errorf("read the erasures: %w", err)
		}
		marks.Add(r)
	}
	found := erasure.Findings{Sender: s.Name, Mask: marks.Mask()}
	found.Own, found.Shared = s.sharing.Split(traces)
	return found, nil
}
