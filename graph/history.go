package graph

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// Events lists events newest first: the view knows where they are, the log what they say.
func (q queryResolver) Events(ctx context.Context, filter *model.EventFilter, first *int, after *string, last *int, before *string) (*model.EventConnection, error) {
	newer := last != nil || before != nil
	cursor := after
	if newer {
		if after != nil {
			return nil, model.Badf("before", "write either after or before")
		}
		first, cursor = last, before
	}
	size, err := pageSize(first, 50)
	if err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	from, err := r.goesOn(cursorEvent, cursor)
	if err != nil {
		return nil, err
	}
	page, err := r.eventsAt(ctx, filter, from, newer, size)
	if err != nil {
		return nil, err
	}
	edges, err := q.shown.at(ctx, q.deps, page.Items)
	if err == nil {
		edges, err = q.deps.maskEdges(ctx, r.read, edges)
	}
	if err != nil {
		return nil, err
	}
	out := &model.EventConnection{AsOf: r.asOf, Edges: edges, TotalCount: whole(len(edges), page.More, cursor)}
	cursors := make([]string, len(edges))
	for i, e := range edges {
		cursors[i] = e.Cursor
	}
	out.PageInfo = pageInfo(cursors, page.More, cursor)
	if newer {
		out.PageInfo.HasNextPage, out.PageInfo.HasPreviousPage = before != nil, page.More
	}
	return out, nil
}

// eventsAt finds a page of events, the newest first.
func (r *reading) eventsAt(ctx context.Context, filter *model.EventFilter, from uint64, newer bool, size int) (page projections.Page[uint64], err error) {
	f, err := eventFilter(filter)
	if err != nil {
		return page, err
	}
	err = r.read(ctx, func(reader projections.Reader) error {
		if filter != nil && filter.From != nil {
			if f.After, err = r.edge(reader, "filter.from", *filter.From); err != nil {
				return err
			}
		}
		if filter != nil && filter.To != nil {
			if f.UpTo, err = r.edge(reader, "filter.to", *filter.To); err != nil || f.UpTo == 0 {
				return err // without an error: the fleet is younger
			}
		}
		if newer {
			page, err = reader.EventsBehind(f, from, size)
			slices.Reverse(page.Items)
			return err
		}
		page, err = reader.Events(f, from, size)
		return err
	})
	if errors.Is(err, projections.ErrFarApart) {
		err = &model.Error{Code: model.TooComplex, Message: err.Error() + "; narrow filter with from, to or types"}
	}
	return page, err
}

// edge is the position of an end of a range. Before the first event of a log that is whole
// nothing has happened: 0.
func (r *reading) edge(reader projections.EventReader, argument string, at model.PointInTime) (uint64, error) {
	position, err := r.resolve(reader, argument, at)
	if before := (*projections.BeforeHistoryError)(nil); errors.As(err, &before) && before.First == 1 {
		return 0, nil
	}
	return position, err
}

// eventsAt reads what the events at these positions say.
func (d *Deps) eventsAt(ctx context.Context, positions []uint64) ([]events.Recorded, error) {
	if len(positions) == 0 {
		return nil, nil
	}
	log, err := d.Events.GetEach(ctx, events.StreamFleet, positions)
	if err != nil {
		return nil, err
	}
	found := make([]events.Recorded, len(positions))
	for i, position := range positions {
		if i == len(log) || log[i].Seq != position {
			return nil, missing(position)
		}
		if found[i], err = events.Decode(d.Subjects, log[i]); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// missing says that the view knows of an event that the log does not have.
func missing(position uint64) error {
	return model.Unavailablef("the log does not have event %d, which this node has read; its copy will be made anew", position)
}
