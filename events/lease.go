package events

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Event is a fact that a fleet recorded. The set is closed: see table.go.
type Event interface {
	event()
	kept() Fields
	// validate says what is missing or impossible in the payload, or nil.
	validate() error
}

// Millis is a duration in whole milliseconds on the wire.
type Millis int64

// MillisOf rounds d down to whole milliseconds.
func MillisOf(d time.Duration) Millis { return Millis(d.Milliseconds()) }

// Duration is the same as a time.Duration.
func (m Millis) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

// LeaseClaimed begins a tenure: Epoch is the family's last epoch plus one, or the floor of a restore (L2).
type LeaseClaimed struct {
	Lease     Lease       `json:"-"`
	Epoch     uint64      `json:"epoch"`
	Owner     Incarnation `json:"owner"`
	Preferred string      `json:"preferred,omitempty"` // node id, a placement hint
	TTL       Millis      `json:"ttl_ms"`
	Protocol  int         `json:"protocol"`
	// Local names the lock that the claimant holds while it lives: the id of its data directory under local
	// coordination, and in a fleet a digest that also covers the running kernel. "" if there is none.
	Local string `json:"local,omitempty"`
	// Pulse makes a seat's tenure quick: it acts only while the owner's pulse of that epoch is fresh. 0 for none.
	Pulse uint64 `json:"pulse,omitempty"`
	// Over is the evidence for taking a tenure that was never released.
	Over *Over `json:"over,omitempty"`
	// Saga names the handoff whose reservation the claim uses; such a claim
	// counts in no pass (P2).
	Saga string `json:"saga,omitempty"`
	// Waited is the evidence for claiming what was reserved for another.
	Waited *Waited    `json:"waited,omitempty"`
	Node   *NodeFacts `json:"node,omitempty"` // on presence only
	// Level is the highest feature level that the claimant supports; 0 means 1.
	Level int `json:"level,omitempty"`
	Kept
}

// Over says which unreleased tenure a claim took over, and why it might.
type Over struct {
	Epoch   uint64      `json:"epoch"`
	Owner   Incarnation `json:"owner"`
	LastSeq uint64      `json:"last_seq"` // the family's last event, the claim's check
	// Unseen is how old the event at LastSeq was, by the claimant's log clock.
	Unseen Millis `json:"unseen_for_ms,omitempty"`
	// Local: the claimant holds the exclusive lock of the data directory that
	// the tenure names, so its holder is dead.
	Local bool `json:"local,omitempty"`
	// Ended is the position of the NodeEnded that proves the holder dead, or 0.
	Ended uint64 `json:"ended,omitempty"`
	// Revoked is the position of the PulseRevoked that has ended the tenure's pulse, or 0.
	Revoked uint64 `json:"revoked,omitempty"`
}

// Dead reports whether the claim rests on a proof that the holder is dead, and not on a lapse. o may be nil.
func (o *Over) Dead() bool { return o != nil && (o.Local || o.Ended != 0) }

// NodeFacts is what views keep of a node. Each claim or report replaces all of it: a fact that
// the new event leaves out no longer holds.
type NodeFacts struct {
	Roles     []string          `json:"roles,omitempty"`
	Labels    map[string]string `json:"labels,omitempty"`
	Draining  bool              `json:"draining,omitempty"`  // it hands its seats over and claims none (P6)
	Cordoned  bool              `json:"cordoned,omitempty"`  // an operator told it to claim none
	Withdrawn bool              `json:"withdrawn,omitempty"` // it gave every seat back, being unserviceable (P8)
	// SeatsHeld is how many seats it holds (P11); nil: it does not say.
	SeatsHeld *int `json:"seats_held,omitempty"`
	// CompanyRevision is what it has applied, mailboxes and all; 0: it does not say.
	CompanyRevision uint64 `json:"company_revision,omitempty"`
	// Posture is shed, stuck or isolated while a revision of the company fails to apply there.
	Posture string `json:"posture,omitempty"`
	// Estate is the state of its copy of the estate, if it keeps one. Lagging counts its other copies that are not current (P10).
	Estate  string `json:"estate,omitempty"`
	Lagging int    `json:"lagging,omitempty"`
	// Answers says that its seats answer the questions of others. Only the presences of the first release lack it.
	// It must be set, because release 0.6.0 asks no questions beside a node without it.
	Answers bool `json:"answers,omitempty"`
	// Level is the highest feature level that it supports; 0 means 1.
	Level int `json:"level,omitempty"`
	// Witness is the WitnessDigest of the secret that proves this process's end; "" if it has no witness.
	Witness string `json:"witness,omitempty"`
}

// RoleSeats is the role of nodes that run seats.
const RoleSeats = "seats"

// RunsSeats says whether seats may be placed on the node. One without roles has all.
func (f NodeFacts) RunsSeats() bool { return len(f.Roles) == 0 || slices.Contains(f.Roles, RoleSeats) }

// LeaseRenewed extends a tenure. It carries nothing that views keep.
type LeaseRenewed struct {
	Lease Lease       `json:"-"`
	Epoch uint64      `json:"epoch"`
	Owner Incarnation `json:"owner"`
	Local string      `json:"local,omitempty"` // as the claim has it
	// TTL is 0 for the fleet's. A pulse states its own, and so do the short leases of release 0.6.0.
	TTL Millis `json:"ttl_ms,omitempty"`
	// Pulse is as in the claim, since a taker reads only the newest event.
	Pulse uint64 `json:"pulse,omitempty"`
	Kept
}

// NodeReported: a node reports new facts about itself (P8, P11, P13). The event has the same
// subject as the claims of the node's presence, and proves as much as a renewal.
type NodeReported struct {
	Lease Lease       `json:"-"`
	Epoch uint64      `json:"epoch"`
	Owner Incarnation `json:"owner"`
	Local string      `json:"local,omitempty"` // as the claim has it
	Node  NodeFacts   `json:"node"`
	Kept
}

// LeaseReleased: the owner ended its tenure.
type LeaseReleased struct {
	Lease  Lease       `json:"-"`
	Epoch  uint64      `json:"epoch"`
	Owner  Incarnation `json:"owner"`
	Reason Reason      `json:"reason"`
	Why    string      `json:"why,omitempty"` // the error behind the reason
	// Unfit says that this node cannot run the seat: a program, a secret, a user or a server is
	// missing there. Without it a release says nothing of the node.
	Unfit bool `json:"unfit,omitempty"`
	// Successor is whom the seat is handed to: until the release is ReservedFor
	// old, no other node may claim (docs/design/leases.md).
	Successor   Incarnation `json:"successor,omitempty"`
	ReservedFor Millis      `json:"reserved_for_ms,omitempty"`
	Saga        string      `json:"saga,omitempty"`
	Kept
}

// LeaseFenced: an operator ended the renewals of a tenure. A successor still waits until the
// lease has provably lapsed, unless the holder releases it first (docs/design/leases.md).
type LeaseFenced struct {
	Lease  Lease       `json:"-"`
	Epoch  uint64      `json:"epoch"`
	Owner  Incarnation `json:"owner"`
	Reason string      `json:"reason"`
	By     string      `json:"by"`
	Local  string      `json:"local,omitempty"`  // as the claim has it
	TTL    Millis      `json:"ttl_ms,omitempty"` // as in LeaseRenewed
	Kept
}

// Reason says why a tenure or an attachment ended (H4, H5).
type Reason string

// Reasons of voluntary (H4) and fenced (H5) releases, and of giving back a
// lease in this incarnation's name that it does not hold.
const (
	ReasonDrain         Reason = "drain"
	ReasonRebalance     Reason = "rebalance"
	ReasonRoleGone      Reason = "role_gone"
	ReasonMoved         Reason = "placement_moved"
	ReasonOperator      Reason = "operator"
	ReasonUnprepared    Reason = "unprepared" // the node lacks what it needs to go on with the seat
	ReasonRenewRefused  Reason = "renew_refused"
	ReasonTTLGrace      Reason = "ttl_grace"
	ReasonPulseLost     Reason = "pulse_lost"
	ReasonFailover      Reason = "failover" // the tenure is quick and its role patient, or the reverse
	ReasonAcquireFailed Reason = "acquire_failed"
	ReasonPosture       Reason = "posture"       // the node cannot apply the company that its peers run
	ReasonUnserviceable Reason = "unserviceable" // the node cannot reach the estate
	ReasonNotHeld       Reason = "not_held"
	ReasonOlder         Reason = "older_protocol" // V1
	ReasonRetirement    Reason = "retirement"     // the claim of a mailbox's retirement, R6
	ReasonAskTimeout    Reason = "ask_timeout"    // maintenance claimed the seat to fail overdue questions
	ReasonErasure       Reason = "erasure"        // an erasure claimed the seat to end a customer's work
	ReasonCancellation  Reason = "cancellation"   // a cancellation claimed the seat to complete the work that waits there
)

func (e LeaseClaimed) validate() error {
	var over error
	if o := e.Over; o != nil {
		over = errors.Join(tenure(o.Epoch, o.Owner), positive("over.last_seq", o.LastSeq))
	}
	return errors.Join(tenure(e.Epoch, e.Owner), positive("ttl_ms", uint64(max(e.TTL, 0))), over, e.Waited.validate())
}

func (e LeaseRenewed) validate() error { return tenure(e.Epoch, e.Owner) }

func (e NodeReported) validate() error {
	var errs []error
	if e.Lease.Kind != KindNode {
		errs = append(errs, fmt.Errorf("only a node reports on itself, not %s", e.Lease))
	}
	if n := e.Node.SeatsHeld; n != nil && *n < 0 {
		errs = append(errs, fmt.Errorf("node.seats_held is %d, below zero", *n))
	}
	return errors.Join(tenure(e.Epoch, e.Owner), errors.Join(errs...))
}

func (e LeaseReleased) validate() error {
	return errors.Join(tenure(e.Epoch, e.Owner), present("reason", string(e.Reason)), reservation(e.Successor, e.ReservedFor))
}

func (e LeaseFenced) validate() error {
	return errors.Join(tenure(e.Epoch, e.Owner), present("reason", e.Reason), present("by", e.By))
}
