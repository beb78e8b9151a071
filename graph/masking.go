package graph

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Views mask their own rows. What the API reads from the streams is masked here: answers by the view's marks, and
// exports, which need no view, by the log's.

// A viewer reads the view: a query's snapshot, or a new one.
type viewer func(context.Context, func(projections.Reader) error) error

// masking calls fn with the view's mask, unless nothing was erased.
func (view viewer) masking(ctx context.Context, fn func(erasure.Mask)) error {
	return view(ctx, func(reader projections.Reader) error { return reader.Masking(fn) })
}

// maskEdges returns events of FLEET as they may be shown now. Edges are cached and shared, so it reads those again that
// a later erasure may have named.
func (d *Deps) maskEdges(ctx context.Context, view viewer, edges []*model.EventEdge) ([]*model.EventEdge, error) {
	if !slices.ContainsFunc(edges, func(e *model.EventEdge) bool { return erasure.Maskable(e.Node.Type) }) {
		return edges, nil
	}
	var upTo uint64
	if err := view(ctx, func(reader projections.Reader) (err error) {
		upTo, err = reader.ErasedUpTo()
		return err
	}); err != nil {
		return nil, err
	}
	var positions []uint64
	index := map[uint64]int{}
	for i, e := range edges {
		if at := positionOf(e); at < upTo && erasure.Maskable(e.Node.Type) {
			positions, index[at] = append(positions, at), i
		}
	}
	read, err := d.eventsAt(ctx, positions)
	if err != nil || len(read) == 0 {
		return edges, err
	}
	edges = slices.Clone(edges)
	return edges, view.masking(ctx, func(mask erasure.Mask) {
		for _, r := range read {
			r, _ = mask.Event(r)
			edges[index[r.Seq]] = eventOf(d.Subjects, r)
		}
	})
}

// maskCursors masks the cursors of seats in place. If the view cannot tell what is erased, those that have an error
// text become unknown.
func (r *reading) maskCursors(ctx context.Context, cursors map[string]inbox.Cursor) {
	var failing []string
	for handle, c := range cursors {
		if c.Failed.Why != "" || len(c.Tried) > 0 {
			failing = append(failing, handle)
		}
	}
	if len(failing) == 0 {
		return
	}
	err := viewer(r.read).masking(ctx, func(mask erasure.Mask) {
		for _, handle := range failing {
			c := cursors[handle]
			c.CursorSnapshot, _ = mask.Cursor(handle, c.CursorSnapshot)
			cursors[handle] = c
		}
	})
	if err != nil {
		for _, handle := range failing {
			cursors[handle] = inbox.Cursor{Lost: true}
		}
	}
}

// exportMask masks the messages of one export, or of one follower.
type exportMask struct {
	deps  *Deps
	marks erasure.Marks
	read  uint64 // the position of the newest event of an erasure that was read
}

// catchUp reads what erasures have found by now. Call it after the messages were read that are to be masked.
func (x *exportMask) catchUp(ctx context.Context) error {
	for x.deps.NextErasure != nil {
		m, err := whileUnavailable(ctx, func() (events.Message, error) { return x.deps.NextErasure(ctx, x.read+1) })
		if errors.Is(err, events.ErrNotFound) {
			break
		}
		if err != nil {
			return err
		}
		r, err := events.Decode(x.deps.Subjects, m)
		if err != nil && !m.Foreign() {
			return err
		}
		if x.read = m.Seq; x.marks == nil {
			x.marks = erasure.Marks{}
		}
		x.marks.Add(r)
	}
	return nil
}

// before returns next with the mask in front of it.
func (x *exportMask) before(next func(events.Message) error) func(events.Message) error {
	return func(m events.Message) (err error) {
		if len(x.marks) > 0 {
			if m, err = x.marks.Mask().Message(x.deps.Subjects, m); err != nil {
				return err
			}
		}
		return next(m)
	}
}

func maskableMessage(m events.Message) bool { return erasure.Maskable(m.Header.Get(events.HeaderType)) }
