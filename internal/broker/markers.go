package broker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// MarkStream appends a marker to one stream, and returns the stream's identity with it.
func (k Marker) MarkStream(ctx context.Context, st events.Stream) (events.StreamIdentity, error) {
	for _, s := range allSettings(k.Store.Subjects().Prefix()) {
		if s.stream == st {
			id, _, err := k.mark(ctx, s)
			return id, err
		}
	}
	return events.StreamIdentity{}, refuse("there is no stream %q", st)
}

// markChanged marks the streams that have changed since their newest marker, so an idle fleet's do not grow.
// firsts has each stream's first position at the previous call.
func (k Marker) markChanged(ctx context.Context, firsts map[events.Stream]uint64) error {
	fleet, err := FleetLevel(ctx, k.Store)
	if err != nil {
		return err
	}
	for _, s := range settingsAt(k.Store.Subjects().Prefix(), fleet) {
		if failed := k.markIfChanged(ctx, s, firsts); failed != nil {
			err = errors.Join(err, fmt.Errorf("mark stream %s: %w", s.stream, failed))
		}
	}
	return err
}

func (k Marker) markIfChanged(ctx context.Context, s settings, firsts map[events.Stream]uint64) error {
	stream := k.Store.Stream(s.stream)
	marker, err := stream.Last(ctx, s.markers("*"))
	if noAnswer(err) {
		return err
	}
	info, err := stream.Info(ctx)
	if err != nil {
		return err
	}
	// Views drop what has expired when they next receive a message.
	expired := s.maxAge > 0 && info.First > max(1, firsts[s.stream])
	changed := info.Last > marker.Seq
	if s.stream == events.StreamFleet {
		if changed, err = k.fleetChanged(ctx, marker.Seq); err != nil {
			return err
		}
	}
	if !changed && !expired && marker.Seq > 0 {
		return nil
	}
	id, _, err := k.mark(ctx, s)
	if err != nil {
		return err
	}
	firsts[s.stream] = info.First
	// No position rests on the markers of these two. Cursors and views, even of stopped nodes, rest on the others'.
	if s.stream == events.StreamCursor || s.stream == events.StreamMemories {
		return stream.Purge(ctx, s.markers("*"), min(max(1, marker.Seq), id.MarkerSeq))
	}
	return nil
}

// fleetChanged reports whether FLEET has an event after that position which time alone would not have added.
func (k Marker) fleetChanged(ctx context.Context, after uint64) (bool, error) {
	for _, filter := range k.Store.Subjects().FleetEdges() {
		filter = strings.Replace(filter, ".lease.*.", ".lease."+string(events.KindSeat)+".", 1)
		if _, err := k.Store.Stream(events.StreamFleet).Next(ctx, filter, after+1); !errors.Is(err, events.ErrNotFound) {
			return err == nil, err
		}
	}
	return false, nil
}
