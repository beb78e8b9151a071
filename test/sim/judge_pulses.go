package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// The numbers of docs/design/leases.md. They are not the product's constants, so that a change of those is noticed.
const (
	leastPulse  = 1500 * time.Millisecond
	pulseMargin = 250 * time.Millisecond
)

// pulse is one tenure of a node's pulse.
type pulse struct {
	epoch   uint64
	owner   events.Incarnation
	beats   []beat    // its claim and its renewals
	ended   time.Time // zero while it is in force
	revoked bool
}

// beat is a write that keeps a pulse fresh.
type beat struct{ landed, until time.Time }

// PulseTally is how much a Judge has seen of pulses.
type PulseTally struct {
	Revoked int
	Taken   int // seats that were claimed because of a revocation
	Resumed int // pulses that were renewed after they had lapsed
}

// Add adds another tally.
func (t *PulseTally) Add(o PulseTally) {
	t.Revoked += o.Revoked
	t.Taken += o.Taken
	t.Resumed += o.Resumed
}

// Quick reports whether the seat's tenure of that epoch names a pulse.
func (j *Judge) Quick(seat string, epoch uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.tenureOf(events.SeatLease(seat), epoch)

	return t != nil && t.pulse != nil
}

// Calm takes in that no tenure of a seat may end before that time.
func (j *Judge) Calm(until time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.calm = until
}

func (j *Judge) checkCalm(l events.Lease, at time.Time) {
	if l.Kind == events.KindSeat && at.Before(j.calm) {
		j.fault("at %s a tenure of %s has ended, and every node was to keep its seats until %s", clockOf(at), l.ID, clockOf(j.calm))
	}
}

// pulseOf returns a node's pulse of that epoch, or nil.
func (j *Judge) pulseOf(node string, epoch uint64) *pulse {
	for _, p := range j.pulses[node] {
		if p.epoch == epoch {
			return p
		}
	}

	return nil
}

// pulsed takes in an event of a pulse, or a fence, which no revocation lifts. It ignores all others.
func (j *Judge) pulsed(event events.Event, at time.Time) {
	switch e := event.(type) {
	case events.LeaseClaimed:
		if e.Lease.Kind == events.KindPulse {
			j.pulseClaimed(e, at)
		}
	case events.LeaseRenewed:
		if p := j.pulseInForce(e.Lease, e.Epoch, at); p != nil {
			j.beat(p, e.TTL.Duration(), at)
		}
	case events.LeaseReleased:
		if p := j.pulseInForce(e.Lease, e.Epoch, at); p != nil {
			p.ended = at
		}
	case events.LeaseFenced:
		if t := j.tenureOf(e.Lease, e.Epoch); t != nil {
			t.fenced = true
		}
	case events.PulseRevoked:
		if p := j.pulseInForce(e.Lease, e.Epoch, at); p != nil {
			j.revoked(p, at)
		}
	}
}

// pulseInForce returns the pulse that an event is about, or nil if the lease is none or the event comes too late.
func (j *Judge) pulseInForce(l events.Lease, epoch uint64, at time.Time) *pulse {
	if l.Kind != events.KindPulse {
		return nil
	}

	p := j.pulseOf(l.ID, epoch)
	if p == nil || !p.ended.IsZero() {
		j.fault("at %s the log has an event of pulse %d of %s, which is not in force", clockOf(at), epoch, l.ID)
		return nil
	}

	return p
}

func (j *Judge) pulseClaimed(e events.LeaseClaimed, at time.Time) {
	for _, before := range j.pulses[e.Lease.ID] {
		if e.Epoch <= before.epoch {
			j.fault("at %s %s claimed pulse %d, after pulse %d", clockOf(at), e.Owner, e.Epoch, before.epoch)
		}
		if before.ended.IsZero() {
			before.ended = at
		}
	}

	p := &pulse{epoch: e.Epoch, owner: e.Owner}
	j.pulses[e.Lease.ID] = append(j.pulses[e.Lease.ID], p)
	j.beat(p, e.TTL.Duration(), at)
}

func (j *Judge) beat(p *pulse, ttl time.Duration, at time.Time) {
	if ttl < leastPulse || ttl > max(leastPulse, j.ttl/3) {
		j.fault("at %s %s stated a pulse of %v, in a fleet with a TTL of %v", clockOf(at), p.owner, ttl, j.ttl)
	}
	if len(p.beats) > 0 && at.After(p.freshUntil(at)) {
		j.tally.Pulses.Resumed++
	}
	p.beats = append(p.beats, beat{at, at.Add(ttl)})
}

func (j *Judge) revoked(p *pulse, at time.Time) {
	if until := p.freshUntil(at); at.Before(until.Add(pulseMargin)) {
		j.fault("at %s pulse %d of %s was revoked, and it is fresh until %s", clockOf(at), p.epoch, p.owner, clockOf(until))
	}
	p.ended, p.revoked = at, true
	j.tally.Pulses.Revoked++
}

// freshUntil returns when the pulse lapses by the newest write that had landed at that time. Peers go by that one alone.
func (p *pulse) freshUntil(at time.Time) time.Time {
	for _, b := range slices.Backward(p.beats) {
		if !b.landed.After(at) {
			return b.until
		}
	}

	return time.Time{}
}

// forbids says why nothing may be done at that time under a tenure that names the pulse, or returns "". p may be nil.
func (p *pulse) forbids(at time.Time) string {
	switch {
	case p == nil:
		return ""
	case !p.ended.IsZero() && p.ended.Before(at):
		return fmt.Sprintf("its pulse had ended at %s", clockOf(p.ended))
	case !at.Before(p.freshUntil(at)):
		return fmt.Sprintf("its pulse had lapsed at %s", clockOf(p.freshUntil(at)))
	}

	return ""
}

// namedPulse returns the pulse of a quick tenure, or nil for a patient one.
func (j *Judge) namedPulse(e events.LeaseClaimed, at time.Time) *pulse {
	p := j.pulseOf(e.Owner.NodeID(), e.Pulse)
	if e.Pulse != 0 && (p == nil || p.owner != e.Owner) {
		j.fault("at %s %s claimed %s under pulse %d, which is not its own", clockOf(at), e.Owner, e.Lease.ID, e.Pulse)
	}

	return p
}

// checkTaken judges a claim over a quick tenure, or one that cites a revocation. Unless the tenure was given back, has
// lapsed or has a dead holder, it must be quick and not fenced, and its pulse or a later one of that node must be revoked.
func (j *Judge) checkTaken(before *tenure, e events.LeaseClaimed, at time.Time) {
	if before.pulse == nil && (e.Over == nil || e.Over.Revoked == 0) {
		return // the audit judges lapses
	}

	lapsed := !at.Before(before.proven(at).Add(before.ttl))
	if lapsed || !before.released.IsZero() || e.Over.Dead() {
		return
	}

	frees := func(p *pulse) bool { return p.revoked && p.epoch >= before.pulse.epoch }
	if before.pulse == nil || before.fenced || !slices.ContainsFunc(j.pulses[before.owner.NodeID()], frees) {
		j.fault("at %s %s took %s from %s, whose lease has not lapsed, and no revocation frees it", clockOf(at), e.Owner, e.Lease.ID, before.owner)
		return
	}
	j.tally.Pulses.Taken++
}
