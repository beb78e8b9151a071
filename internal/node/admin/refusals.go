package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

const nearestNames = 3 // offered for an unknown name

// present returns the process that has that node's presence. It refuses a node that is unknown,
// has left or is dead. It accepts one that may or may not be alive: the bus will tell.
func (o *Operator) present(id string) (events.Incarnation, error) {
	var known projections.Node
	var found bool
	var ids []string
	err := o.Views.View(func(r projections.View) (err error) {
		if known, found, err = r.Node(id); err != nil || found {
			return err
		}
		fleet, err := r.Fleet()
		for _, n := range fleet.Nodes {
			ids = append(ids, n.ID)
		}
		return err
	})
	switch {
	case err != nil:
		return "", err
	case known.Removed != nil:
		return "", errcode.New(errcode.DepartedNode, "node %q was removed from the fleet by %s", id, known.Removed.By)
	case found && known.Holder == nil:
		return "", errcode.New(errcode.DepartedNode, "node %q has taken leave; start it again to give it anything to do", id)
	case found && o.Lapsed(known.Holder.Owner):
		return "", errcode.New(errcode.DepartedNode, "node %q is dead or cut off: its presence has lapsed, and its seats are the others' to take", id)
	case found:
		return known.Holder.Owner, nil
	case id == o.Self.NodeID():
		return o.Self, nil
	case o.Copy(events.StreamFleet).State != projections.CopyCurrent:
		return "", fmt.Errorf("%w: this node has not read the whole log yet, and cannot tell whether there is a node %q", events.ErrUnavailable, id)
	}
	return "", errcode.New(errcode.UnknownNode, "the fleet has never had a node %q%s", id, display.DidYouMean(strictyaml.Nearest(id, ids, nearestNames), "`tenure node ls` lists its nodes"))
}

// known refuses a handle that is not an agent's seat. A seat that the company has removed is
// known for as long as a node holds it, and one that it has added before this node reads of it.
func (o *Operator) known(ctx context.Context, handle string) error {
	c, applied := o.Company()
	role, listed := c.Role(handle)
	if listed && role.Kind == company.Agent {
		return nil
	}
	held := false
	err := o.Views.View(func(r projections.View) error {
		s, _, err := r.Seat(handle)
		held = s.Holder != nil
		return err
	})
	if err != nil || held {
		return err
	}
	there, err := o.Shell.HasSeat(ctx, handle)
	switch {
	case err != nil || there:
		return err
	case listed:
		return errcode.New(errcode.UnknownSeat, "%q is a person's seat: no node runs anything on it", handle)
	case !applied:
		return errcode.New(errcode.UnknownSeat, "there is no company yet, so there are no seats")
	}
	return errcode.New(errcode.UnknownSeat, "the company has no seat %q%s", handle, display.DidYouMean(c.Nearest(handle, nearestNames), roster.ListsSeats))
}

// holder asks the log's leader which process holds the seat, and under which epoch.
func (o *Operator) holder(ctx context.Context, handle string) (events.Incarnation, uint64, error) {
	now, err := o.Shell.Lease(ctx, events.SeatLease(handle))
	if err != nil {
		return "", 0, err
	}
	if now.Status != aggregates.LeaseFree {
		return now.Owner, now.Epoch, nil
	}
	err = o.Views.View(func(r projections.View) error {
		s, open, err := r.OpenHandoff(handle)
		if open {
			return errcode.New(errcode.Moving, "seat %q is on its way to node %q (%s); see `tenure saga ls --open`", handle, s.To.NodeID(), s.ID)
		}
		return err
	})
	if err == nil {
		err = errcode.New(errcode.NotHeld, "no node holds seat %q; `tenure seat explain %s` says why", handle, handle)
	}
	return "", 0, err
}

// refusedBy translates another node's error for the operator who asked this one.
func refusedBy(err error, node string) error {
	switch told := errcode.Of(err); {
	case errcode.Is(err, errcode.OtherIncarnation):
		return errcode.New(errcode.NotHeld, "node %q was restarted and does not hold the seat any more; look again", node)
	case errcode.Is(err, errcode.Panicked, errcode.Failed, errcode.ReplyUnusable, errcode.Unreadable, errcode.IDReused):
		return fmt.Errorf("%s (%s)", err.Error(), told.Code) // a fault of one of the nodes, not a refusal
	}
	return err
}

// withCause adds to NOT_HELD and MOVING why this node cannot hold seats, such as a full broker.
func (o *Operator) withCause(err error) error {
	if !errcode.Is(err, errcode.NotHeld, errcode.Moving) || errors.Is(err, events.ErrUnknown) {
		return err
	}
	if unready := o.Host.Ready(); unready != nil {
		return errcode.New(errcode.Of(err).Code, "%s; %v", errcode.Of(err).Message, unready)
	}
	return err
}
