// Package borrow claims the lease of a seat that no node runs, for a short piece of work that only a holder may do (D4).
// The lease is never renewed, so the work is bounded by half a TTL (R6).
package borrow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// releaseTimeout bounds the release. A lease that was not released lapses.
const releaseTimeout = 10 * time.Second

// ErrExpired means that a borrowed lease can no longer be relied on.
var ErrExpired = errors.New("the time for which the seat's lease was borrowed is over")

// HeldError means that the seat is held by another process, or reserved for one.
type HeldError struct {
	By  events.Incarnation
	Err error
}

func (e *HeldError) Error() string { return e.Err.Error() }
func (e *HeldError) Unwrap() error { return e.Err }

// Leases writes leases; *commands.Shell does. It must write as an incarnation of its own, or the node's host would take
// the lease for one that it forgot.
type Leases interface {
	Claim(ctx context.Context, l events.Lease, c commands.Claim, unseen commands.Unseen) (commands.Tenure, error)
	Release(ctx context.Context, t commands.Tenure, reason events.Reason, why string) error
}

// Terms say how a lease is borrowed.
type Terms struct {
	Leases   Leases
	Unseen   commands.Unseen
	Now      clock.Source
	TTL      time.Duration // the fleet's
	Protocol int
	Reason   events.Reason // of the release

	// Limit bounds the claim and the work together. Half the TTL applies if it is zero or more than that.
	Limit time.Duration
	// Finish lets the claim and the work go on after the caller's context has ended.
	Finish bool
	// Gate fails if a node of an older protocol may be alive, as of a position in FLEET; 0 is what this node has read.
	Gate func(ctx context.Context, upTo uint64) error
	// NotReleased is told if the release fails.
	NotReleased func(commands.Tenure, error)
}

// Seat claims a seat's lease, calls work and releases the lease. It returns the error of the gate, of the claim or of work.
func Seat(ctx context.Context, handle string, t Terms, work func(context.Context, Lease) error) error {
	if err := t.Gate(ctx, 0); err != nil {
		return err
	}
	l := Lease{now: t.Now, began: t.Now(), limit: min(cmp.Or(t.Limit, t.TTL), t.TTL/2)}
	if t.Finish {
		ctx = context.WithoutCancel(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, l.limit)
	defer cancel()
	var err error
	if l.Tenure, err = t.claim(ctx, handle); err != nil {
		return err
	}
	defer t.release(ctx, l.Tenure)
	// An older node that came up before the claim, and after it was looked for, is seen here. One that comes later finds
	// the seat held (docs/design/upgrades.md).
	if err := t.Gate(ctx, l.Claimed); err != nil {
		return err
	}
	return work(ctx, l)
}

func (t Terms) claim(ctx context.Context, handle string) (commands.Tenure, error) {
	tenure, err := t.Leases.Claim(ctx, events.SeatLease(handle), commands.Claim{TTL: t.TTL, Protocol: t.Protocol}, t.Unseen)
	var held *aggregates.HeldError
	var reserved *aggregates.ReservedError
	switch {
	case errors.As(err, &held):
		err = &HeldError{held.Owner, err}
	case errors.As(err, &reserved):
		err = &HeldError{reserved.Successor, err}
	case err != nil:
		err = fmt.Errorf("claim seat %s for %s: %w", handle, t.Reason, err)
	}
	return tenure, err
}

func (t Terms) release(ctx context.Context, tenure commands.Tenure) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := t.Leases.Release(ctx, tenure, t.Reason, ""); err != nil && !errors.As(err, new(*aggregates.EndedError)) {
		t.NotReleased(tenure, err)
	}
}

// Lease is a borrowed lease. It implements turn.Admission.
type Lease struct {
	commands.Tenure
	now   clock.Source
	began clock.Instant // before the claim was sent
	limit time.Duration
}

// Err returns ErrExpired once the limit has passed. Unlike the work's context, it notices that the machine was suspended.
func (l Lease) Err() error {
	if clock.HolderElapsed(l.began, l.now()) >= l.limit {
		return ErrExpired
	}
	return nil
}

// MayStart implements turn.Admission.
func (l Lease) MayStart(string) (epoch uint64, _ error) { return l.Epoch, l.Err() }

// Fence implements turn.Admission.
func (l Lease) Fence(string, uint64) error { return l.Err() }
