package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/job/asktimeout"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// wireAskTimeout fails the questions between seats that wait too long.
func (n *Node) wireAskTimeout(jobs *jobhost.Host, meter *meter.Meter) module {
	// blocked asks a holder whether a seat waits for a job, a cap or a usage limit.
	blocked := peer.Method[string, bool]{
		Name: "seat-blocked", Bus: n.bus, Self: n.self,
		Handle: func(ctx context.Context, handle string) (bool, error) {
			return jobs.Holding(handle) != "" || n.inboxes.Waiting(handle) != nil || meter.Admit(ctx, handle) != nil, nil
		},
	}
	m := module{peers: []func(){blocked.Serve, n.expireOnHolder().Serve}}
	if n.Config.Mailbox.AskTimeout == 0 { // a Config that was not made from the defaults
		return m
	}
	s := &asktimeout.Sweeper{
		Timeout: n.Config.Mailbox.AskTimeout, Interval: n.Config.Mailbox.Tick, Subjects: n.Store.Subjects(), Mail: n.mail,
		Seat: func(ctx context.Context, handle string) (asktimeout.Seat, error) {
			return n.askedSeat(ctx, handle, blocked)
		},
		Expire: n.expireAsks,
		Cursor: func(ctx context.Context, handle string) (events.CursorSnapshot, bool, error) {
			c, found, err := newInboxReader(n).Cursor(ctx, handle)
			return c.CursorSnapshot, found && !c.Lost, err
		},
	}
	m.maintain = s.Tick
	return m
}

type expireArgs struct {
	Handle string   `json:"handle"`
	Epoch  uint64   `json:"epoch"`
	Mail   []uint64 `json:"mail"`
	Reason string   `json:"reason"`
}

func (n *Node) expireOnHolder() peer.Method[expireArgs, struct{}] {
	return peer.Method[expireArgs, struct{}]{
		Name: "expire-asks", Bus: n.bus, Self: n.self,
		Handle: func(ctx context.Context, a expireArgs) (struct{}, error) {
			return struct{}{}, n.inboxes.Expire(ctx, a.Handle, a.Epoch, a.Mail, a.Reason)
		},
	}
}

func (n *Node) askedSeat(ctx context.Context, handle string, blocked peer.Method[string, bool]) (asktimeout.Seat, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	s := asktimeout.Seat{Handle: handle}
	lease, held, err := n.liveLease(ctx, events.SeatLease(handle))
	if err != nil {
		return s, err
	}
	if !held {
		last, err := broker.FactsOf(n.Store, events.StreamFleet).Last(ctx, n.Store.Subjects().Family(events.SeatLease(handle)))
		if s.Stopped = last.At; errors.Is(err, events.ErrNotFound) { // it never had a holder
			s.Stopped, err = time.Unix(0, 0), nil
		}
		return s, err
	}
	s.Node, s.Epoch = lease.Owner.NodeID(), lease.Epoch
	if s.Blocked, err = blocked.Call(ctx, s.Node, handle); err != nil {
		return s, err
	}
	err = n.view(func(r projections.Reader) error {
		row, _, err := r.Seat(handle)
		if row.Paused != nil {
			s.Stopped = row.Paused.Since
		}
		return err
	})
	return s, err
}

func (n *Node) expireAsks(ctx context.Context, s asktimeout.Seat, seqs []uint64) error {
	ctx, cancel := context.WithTimeout(ctx, bus.MaxAsk)
	defer cancel()
	reason := fmt.Sprintf("ask_timeout: %s did not answer within %v", s.Handle, n.Config.Mailbox.AskTimeout)
	if s.Node == "" {
		return n.expireUnheld(ctx, s.Handle, seqs, reason)
	}
	_, err := n.expireOnHolder().Call(ctx, s.Node, expireArgs{s.Handle, s.Epoch, seqs, reason})
	if errcode.Is(err, errcode.TurnRunning, errcode.NotHeld) { // it may yet answer
		return nil
	}
	return err
}

// expireUnheld parks the questions of a seat that no node runs. It does nothing while a node of an older protocol is alive.
func (n *Node) expireUnheld(ctx context.Context, handle string, seqs []uint64, reason string) error {
	err := n.borrow(ctx, handle, events.ReasonAskTimeout, func(ctx context.Context, shell *commands.Shell, lease borrow.Lease) error {
		cursors := n.borrowedCursors(shell)
		boxes, err := cursors.TakeOver(ctx, lease.Tenure)
		if err != nil {
			return err
		}
		worker := &turn.Worker{
			Subjects: n.Store.Subjects(), Admission: lease, Cursors: cursors, Ledger: shell,
			Send: agents{n}.send, Requesters: turn.Requesters{Of: n.shell.Requester}, Observe: n.Metrics.Turns(), Log: n.Log,
		}
		return worker.Expire(ctx, n.mail, boxes[events.Inbox], seqs, reason)
	})
	if errors.Is(err, errOlderNode) {
		return nil
	}
	return err
}
