package graph

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/projections"
)

type subscriptionResolver struct{ *resolver }

// Events follows the fleet log behind a cursor: first what the log has, then what comes.
func (s subscriptionResolver) Events(ctx context.Context, filter *model.EventFilter, after *string) (<-chan *model.EventEdge, error) {
	if filter != nil && (filter.From != nil || filter.To != nil) {
		return nil, model.Badf("filter", "from and to are for queries; a subscription begins after the cursor in after")
	}
	wanted, err := eventsWanted(filter)
	if err != nil {
		return nil, err
	}
	c := s.deps.Views.Copy(events.StreamFleet)
	if c.State == projections.CopyRebuilding || c.State == projections.CopyOutOfService {
		return nil, &projections.NotServedError{Stream: c.Stream, State: c.State, Why: c.Why}
	}
	leave, err := s.subscribers.enter(ctx)
	if err != nil {
		return nil, err
	}
	sub := &subscriber{resolver: s.resolver, wanted: wanted, to: make(chan *model.EventEdge)}
	position := func() uint64 { return s.deps.Views.Copy(events.StreamFleet).Position }
	s.deps.Feed.join(position)
	if after == nil {
		sub.reached = position()
	} else if sub.reached, err = s.resume(ctx, after); err != nil {
		s.deps.Feed.leave()
		leave()
		return nil, err
	}
	go func() {
		defer close(sub.to)
		defer leave()
		defer s.deps.Feed.leave()
		if err := s.code.guarded(ctx, func() error { return sub.run(ctx) }); ctx.Err() == nil {
			endedBy(ctx, s.code.present(ctx, s.code.code(ctx, err, "events")))
		}
	}()
	return sub.to, nil
}

// resume reads a cursor, and refuses one that the log cannot go on from.
func (s subscriptionResolver) resume(ctx context.Context, after *string) (uint64, error) {
	key, err := keyOf(cursorEvent, after)
	if err != nil {
		return 0, err
	}
	position, err := strconv.ParseUint(key, 10, 64)
	if err != nil {
		return 0, badCursor()
	}
	bounds, err := s.deps.Events.Bounds(ctx, events.StreamFleet)
	if err == nil {
		_, err = bounds.from(position)
	}
	return position, err
}

// eventsWanted returns the filter as a function.
func eventsWanted(filter *model.EventFilter) (func(*model.Event) bool, error) {
	f, err := eventFilter(filter)
	return func(e *model.Event) bool {
		return (f.Handle == "" || e.Handle != nil && *e.Handle == f.Handle) &&
			(f.Node == "" || events.NodeIn(e.Subject) == f.Node || e.Source != nil && events.Incarnation(*e.Source).NodeID() == f.Node) &&
			(f.Types == nil || slices.Contains(f.Types, e.Type))
	}, err
}

// eventFilter judges what a filter says of seats, nodes and types.
func eventFilter(f *model.EventFilter) (out projections.EventFilter, err error) {
	if f == nil {
		return out, nil
	}
	if f.Handle != nil {
		if err := token("filter.handle", *f.Handle); err != nil {
			return out, err
		}
		out.Handle = *f.Handle
	}
	if f.Node != nil {
		if err := token("filter.node", *f.Node); err != nil {
			return out, err
		}
		out.Node = *f.Node
	}
	for _, name := range f.Types {
		if events.StreamOf(name) != events.StreamFleet || renewal(name) {
			return out, model.Badf("filter.types", "%q is not shown here, but by `tenure event tail`; here are the events of FLEET, without renewals: see docs/reference/events.md", name)
		}
	}
	out.Types = f.Types
	return out, nil
}

func renewal(name string) bool { return strings.HasSuffix(name, "-renewed") }

// subscriber is one subscription to events.
type subscriber struct {
	*resolver
	wanted  func(*model.Event) bool
	to      chan *model.EventEdge // without a buffer: the feed keeps events for all
	reached uint64                // events up to here were sent, or are not wanted
}

var (
	errSlow = model.Unavailablef("events come faster than you read them; subscribe again after your last cursor")
	errLeft = model.Unavailablef("the token or session is no longer valid; sign in again")
)

// run sends events until ctx ends, or says why it cannot go on.
func (s *subscriber) run(ctx context.Context) error {
	for level := false; ; {
		kept, more, since, whole := s.deps.Feed.behind(s.reached)
		if !whole {
			if level {
				return errSlow
			}
			older, read, err := s.older(ctx, since)
			if err == nil {
				err = s.send(ctx, older, read)
			}
			if err != nil {
				return err
			}
			continue
		}
		level = true
		if n := len(kept); n > 0 {
			if err := s.send(ctx, kept, positionOf(kept[n-1])); err != nil {
				return err
			}
			continue
		}
		select {
		case <-more:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// older reads from the log what the feed does not have, some events at a time. It returns how
// far it has read.
func (s *subscriber) older(ctx context.Context, last uint64) (found []*model.EventEdge, read uint64, err error) {
	leave := s.readers.enter(ctx)
	if leave == nil {
		return nil, 0, context.Cause(ctx)
	}
	defer leave()
	span := follow.Span{From: s.reached + 1, To: last, More: follow.Always}
	for m, err := range follow.Read(ctx, oneStream{s.deps.Events, events.StreamFleet}, span) {
		if err != nil {
			return found, read, err
		}
		if !m.Foreign() && !renewal(m.Header.Get(events.HeaderType)) {
			r, err := events.Decode(s.deps.Subjects, m)
			if err != nil {
				return found, read, err
			}
			found = append(found, eventOf(s.deps.Subjects, r))
		}
		read = m.Seq
		if len(found) == maxOlder {
			return found, read, nil
		}
	}
	return found, last, nil
}

// send waits until the client's connection has taken the events.
func (s *subscriber) send(ctx context.Context, batch []*model.EventEdge, read uint64) error {
	if !stillAdmitted(ctx) {
		return errLeft
	}
	batch, err := s.deps.maskEdges(ctx, s.deps.Views.View, batch)
	if err != nil {
		return err
	}
	for _, e := range batch {
		if !s.wanted(e.Node) {
			continue
		}
		select {
		case s.to <- e:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	s.reached = read
	return nil
}
