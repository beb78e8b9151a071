package aggregates

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// LeaseStatus is the state of a lease after its last event.
type LeaseStatus int

// The states of a lease. Lapsed is not one of them: the log clock decides that a held or fenced
// lease has lapsed, and the log does not record it.
const (
	LeaseFree   LeaseStatus = iota // never claimed, or released: claimable at once
	LeaseHeld                      // claimed or renewed last
	LeaseFenced                    // fenced by an operator: not renewable, not free yet
)

// Lease is one lease as the newest event of its family has it. It never mixes
// that event with projected state (docs/design/leases.md), and needs no older one.
type Lease struct {
	Last   uint64 // sequence of the family's newest event; 0: none
	Epoch  uint64 // of the newest tenure; 0: none yet
	Owner  events.Incarnation
	Status LeaseStatus
	Former events.Incarnation // who held the tenure that a release ended
	Local  string             // the lock of the holder's data directory
	// TTL is the tenure's, as the newest event has it; 0 if that names none, which means the fleet's.
	TTL time.Duration
	// Pulse is the epoch of the pulse that a quick tenure names. A fence names none, so a fenced lease has to lapse.
	Pulse uint64

	// The released lease is reserved for Successor until the log has gone on for
	// ReservedFor after the release; Saga names the handoff that did it.
	Successor   events.Incarnation
	ReservedFor time.Duration
	Saga        string
	Declined    events.Incarnation // who ended such a reservation, last
}

// EvolveLease applies the event at seq. It is total.
func EvolveLease(s Lease, seq uint64, e events.Event) Lease {
	switch e := e.(type) {
	case events.LeaseClaimed:
		return Lease{Last: seq, Epoch: e.Epoch, Owner: e.Owner, Status: LeaseHeld, Local: e.Local, TTL: e.TTL.Duration(), Pulse: e.Pulse}
	case events.LeaseRenewed:
		return Lease{Last: seq, Epoch: e.Epoch, Owner: e.Owner, Status: LeaseHeld, Local: e.Local, TTL: e.TTL.Duration(), Pulse: e.Pulse}
	case events.NodeReported:
		// What the node says is for views: a lease keeps of it what it keeps of
		// a renewal, so that the family's newest event goes on telling all.
		return Lease{Last: seq, Epoch: e.Epoch, Owner: e.Owner, Status: LeaseHeld, Local: e.Local}
	case events.LeaseFenced:
		return Lease{Last: seq, Epoch: e.Epoch, Owner: e.Owner, Status: LeaseFenced, Local: e.Local, TTL: e.TTL.Duration()}
	case events.LeaseReleased:
		return Lease{
			Last: seq, Epoch: e.Epoch, Status: LeaseFree, Former: e.Owner,
			Successor: e.Successor, ReservedFor: e.ReservedFor.Duration(), Saga: e.Saga,
		}
	case events.LeaseDeclined:
		return Lease{Last: seq, Epoch: e.Epoch, Status: LeaseFree, Former: e.Owner, Declined: e.By}
	case events.PulseRevoked:
		return Lease{Last: seq, Epoch: e.Epoch, Status: LeaseFree}
	default:
		panic(fmt.Sprintf("aggregates: a lease cannot evolve by %T", e))
	}
}

// LeaseCommand is what can be asked of a lease.
type LeaseCommand interface{ leaseCommand() }

// ClaimLease asks for a new tenure.
type ClaimLease struct {
	Lease     events.Lease
	Owner     events.Incarnation
	Preferred string
	TTL       time.Duration // the fleet's (L7), or that of a pulse
	Pulse     uint64        // see events.LeaseClaimed
	Protocol  int
	Level     int    // the highest feature level that the claimant supports
	Local     string // see events.LeaseClaimed
	Node      *events.NodeFacts
	Floor     uint64 // the lowest epoch that may be claimed, after a restore (L2)

	// Unseen is how long ago the log clock passed the state's Last. Known
	// is false while no sample covers it: unknown, hence not lapsed.
	Unseen time.Duration
	Known  bool
	// DeadLocal names the data directory whose exclusive lock the claimant
	// took at this boot: a tenure that names it has no living holder.
	DeadLocal string
	// DeadOwners, unless nil, limits DeadLocal to the tenures of these processes.
	DeadOwners *[]events.Incarnation
	// Ended is the position of the proof that the state's Obstacle has ended (events.NodeEnded), or 0.
	Ended uint64
	// Revoked is the position of the event that has revoked the state's Pulse, or 0.
	Revoked uint64
	// Saga names the handoff whose reservation for Owner the claim uses, or
	// nothing. Such a claim counts in no pass (P2), so it fails if the
	// reservation is over.
	Saga string
}

// RenewLease asks to extend the tenure (L3, L8).
type RenewLease struct {
	Lease events.Lease
	Owner events.Incarnation
	Epoch uint64
}

// ReportNode replaces everything that a node's presence says about the node (P8, P11, P13). It
// is an event of the tenure, and extends it as a renewal does.
type ReportNode struct {
	Lease events.Lease
	Owner events.Incarnation
	Epoch uint64
	Node  events.NodeFacts
}

// ReleaseLease: the owner ends its tenure.
type ReleaseLease struct {
	Lease  events.Lease
	Owner  events.Incarnation
	Epoch  uint64
	Reason events.Reason
	Why    string // the error behind the reason
	Unfit  bool   // the owner's node cannot run the seat

	// Successor, if any, may claim alone for ReservedFor, and name Saga.
	Successor   events.Incarnation
	ReservedFor time.Duration
	Saga        string
}

// DeclineLease: the successor gives up its reservation.
type DeclineLease struct {
	Lease  events.Lease
	By     events.Incarnation
	Epoch  uint64 // of the released tenure
	Reason events.DeclineReason
}

// FenceLease: an operator ends the renewals of the tenure.
type FenceLease struct {
	Lease  events.Lease
	Epoch  uint64
	Reason string
	By     string
}

// RevokePulse asks to end a pulse that has lapsed. Unseen and Known are as in ClaimLease.
type RevokePulse struct {
	Lease  events.Lease
	Unseen time.Duration
	Known  bool
}

func (RevokePulse) leaseCommand()  {}
func (ClaimLease) leaseCommand()   {}
func (RenewLease) leaseCommand()   {}
func (ReportNode) leaseCommand()   {}
func (ReleaseLease) leaseCommand() {}
func (FenceLease) leaseCommand()   {}
func (DeclineLease) leaseCommand() {}

// HeldError refuses a claim: the lease has a tenure that may still be good.
type HeldError struct {
	Lease  events.Lease
	Owner  events.Incarnation
	Epoch  uint64
	Last   uint64 // the event whose age decides
	Fenced bool
	TTL    time.Duration // by which that event was judged
}

func (e *HeldError) Error() string {
	how := "held"
	if e.Fenced {
		how = "fenced, but not yet lapsed, from"
	}
	return fmt.Sprintf("%s is %s by %s at epoch %d", e.Lease, how, e.Owner, e.Epoch)
}

// EndedError refuses an act on a tenure that is over (L8): it moved, was
// released or fenced. It has the lease as it is now.
type EndedError struct {
	Lease events.Lease
	Epoch uint64 // of the tenure that the command named
	Now   Lease
}

func (e *EndedError) Error() string {
	now := "no node holds it"
	if e.Now.Status != LeaseFree {
		now = fmt.Sprintf("%s has epoch %d", e.Now.Owner, e.Now.Epoch)
	}
	return fmt.Sprintf("the tenure of %s at epoch %d is over: %s", e.Lease, e.Epoch, now)
}

// Refusal is its code.
func (*EndedError) Refusal() errcode.Code { return errcode.NotHeld }

// DecideLease returns the event that cmd causes in state s. No event means it has
// happened already; *HeldError, *ReservedError, *EndedError or another refusal means it
// may not.
func DecideLease(s Lease, cmd LeaseCommand) ([]events.Event, error) {
	switch cmd := cmd.(type) {
	case ClaimLease:
		return decideClaim(s, cmd)
	case RenewLease:
		if !s.renewable(cmd.Owner, cmd.Epoch) {
			return nil, &EndedError{cmd.Lease, cmd.Epoch, s}
		}
		return []events.Event{events.LeaseRenewed{Lease: cmd.Lease, Epoch: s.Epoch, Owner: s.Owner, Local: s.Local, Pulse: s.Pulse}}, nil
	case RevokePulse:
		return decideRevocation(s, cmd), nil
	case ReportNode:
		if !s.renewable(cmd.Owner, cmd.Epoch) {
			return nil, &EndedError{cmd.Lease, cmd.Epoch, s}
		}
		return []events.Event{events.NodeReported{Lease: cmd.Lease, Epoch: s.Epoch, Owner: s.Owner, Local: s.Local, Node: cmd.Node}}, nil
	case ReleaseLease:
		if s.Status == LeaseFree && s.Former == cmd.Owner && s.Epoch == cmd.Epoch {
			return nil, nil
		}
		if s.Status == LeaseFree || s.Owner != cmd.Owner || s.Epoch != cmd.Epoch {
			return nil, &EndedError{cmd.Lease, cmd.Epoch, s}
		}
		return []events.Event{events.LeaseReleased{
			Lease: cmd.Lease, Epoch: s.Epoch, Owner: s.Owner, Reason: cmd.Reason, Why: cmd.Why, Unfit: cmd.Unfit,
			Successor: cmd.Successor, ReservedFor: events.MillisOf(cmd.ReservedFor), Saga: cmd.Saga,
		}}, nil
	case DeclineLease:
		return decideDecline(s, cmd)
	case FenceLease:
		if s.Status == LeaseFree || s.Epoch != cmd.Epoch {
			return nil, &EndedError{cmd.Lease, cmd.Epoch, s}
		}
		if s.Status == LeaseFenced {
			return nil, errcode.New(errcode.AlreadyFenced, "the tenure of %s at epoch %d is fenced already; a successor may claim once it has lapsed", cmd.Lease, cmd.Epoch)
		}
		return []events.Event{events.LeaseFenced{Lease: cmd.Lease, Epoch: s.Epoch, Owner: s.Owner, Reason: cmd.Reason, By: cmd.By, Local: s.Local}}, nil
	default:
		panic(fmt.Sprintf("aggregates: no lease command %T", cmd))
	}
}

// Obstacle returns the process that a claim may have to wait for: the holder, or else the successor; "" if there is none.
func (s Lease) Obstacle() events.Incarnation { return cmp.Or(s.Owner, s.Successor) }

// renewable says whether owner may extend the tenure of that epoch (L8).
func (s Lease) renewable(owner events.Incarnation, epoch uint64) bool {
	return s.Status == LeaseHeld && s.Owner == owner && s.Epoch == epoch
}

// provesDead reports whether the claimant holds the lock that the lease's holder would hold if it lived.
func (c ClaimLease) provesDead(s Lease) bool {
	return c.DeadLocal != "" && s.Local == c.DeadLocal && s.Owner != c.Owner &&
		(c.DeadOwners == nil || slices.Contains(*c.DeadOwners, s.Owner))
}

// decideClaim mints the next epoch, also for the same owner (L3): over a free
// lease, over a lapsed one with the evidence for it (L6), over one whose pulse is revoked,
// or over one whose holder is proven dead, by its lock or its witness (docs/design/leases.md).
func decideClaim(s Lease, cmd ClaimLease) ([]events.Event, error) {
	claim := events.LeaseClaimed{
		Lease: cmd.Lease, Epoch: max(s.Epoch+1, cmd.Floor), Owner: cmd.Owner, Preferred: cmd.Preferred,
		TTL: events.MillisOf(cmd.TTL), Pulse: cmd.Pulse, Protocol: cmd.Protocol, Local: cmd.Local, Node: cmd.Node, Level: cmd.Level,
	}
	if cmd.Saga != "" && !s.reservedTo(cmd.Owner, cmd.Saga) {
		return nil, s.notReserved(cmd.Lease, cmd.Owner)
	}
	if s.Status == LeaseFree {
		return claimFree(s, cmd, claim)
	}
	over := &events.Over{Epoch: s.Epoch, Owner: s.Owner, LastSeq: s.Last}
	ttl := cmp.Or(s.TTL, cmd.TTL) // the holder's. What the claimant asks for says nothing about it
	switch {
	case cmd.provesDead(s):
		over.Local = true
	case cmd.Ended != 0 && s.Status != LeaseFenced: // a restore's fence also keeps out holders that came after the backup
		over.Ended = cmd.Ended
	case cmd.Revoked != 0 && s.Pulse != 0:
		over.Revoked = cmd.Revoked
	case events.Judge(ttl, cmd.Unseen, cmd.Known) == events.Lapsed:
		over.Unseen = events.MillisOf(cmd.Unseen)
	default:
		return nil, &HeldError{cmd.Lease, s.Owner, s.Epoch, s.Last, s.Status == LeaseFenced, ttl}
	}
	claim.Over = over
	return []events.Event{claim}, nil
}

// decideRevocation returns no event for a pulse that has ended, or may be alive by the TTL that its holder has stated last.
func decideRevocation(s Lease, cmd RevokePulse) []events.Event {
	if s.Status == LeaseFree || events.Judge(s.TTL, cmd.Unseen, cmd.Known) != events.Lapsed {
		return nil
	}

	return []events.Event{events.PulseRevoked{
		Lease: cmd.Lease, Epoch: s.Epoch, Owner: s.Owner, LastSeq: s.Last, TTL: events.MillisOf(s.TTL), Unseen: events.MillisOf(cmd.Unseen),
	}}
}
