package fleettest

import (
	"cmp"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Tenure is one tenure of a seat, as the log has it.
type Tenure struct {
	epoch      uint64
	Owner      events.Incarnation
	Claimed    time.Time
	last       time.Time // when its lease was claimed or renewed
	ttl        time.Duration
	pulse      uint64 // that a quick tenure names, until it is fenced
	released   bool
	Superseded time.Time // when the next one was claimed; zero for the newest
	lock       string    // the data directory's lock that its claim names
	// Crashed reports that the node's next process, or another on a witness's word, took over without waiting for the TTL.
	// The log cannot show that Owner was dead by then, so a test that kills nodes should check it.
	Crashed bool
	// Revoked reports that its pulse was revoked before the next one was claimed. Owner may still run, but must not act.
	Revoked bool
}

// restartedBy reports whether the claim is that of a later process of the same node, with the same lock.
func (t *Tenure) restartedBy(e events.LeaseClaimed) bool {
	return e.Over != nil && e.Over.Local && t.lock != "" && e.Local == t.lock &&
		e.Owner != t.Owner && e.Owner.NodeID() == t.Owner.NodeID()
}

// Tenures reads the tenures of seats from a history and names every place where two of
// a seat overlap: a claim over one that was neither released nor unseen for its TTL (except after a crash or
// the revocation of its pulse), an event of one after the next was claimed, an epoch that is not the next, a pulse that is revoked
// early or goes on afterwards. ttl is the fleet's; a claim may name a shorter one. It shares no code with the product's own audit.
func Tenures(all []events.Recorded, ttl time.Duration) (tenures map[string][]*Tenure, overlaps []string) {
	tenures = map[string][]*Tenure{}
	wrong := func(format string, args ...any) { overlaps = append(overlaps, fmt.Sprintf(format, args...)) }
	touch := func(r events.Recorded, handle string, epoch uint64, released bool) {
		known := tenures[handle]
		if len(known) == 0 || known[len(known)-1].epoch != epoch {
			wrong("FLEET %d: %s of %s at epoch %d, which is not its newest", r.Seq, events.Name(r.Event), handle, epoch)
			return
		}
		now := known[len(known)-1]
		if now.released {
			wrong("FLEET %d: %s of %s at epoch %d after it was released", r.Seq, events.Name(r.Event), handle, epoch)
		}
		now.released = now.released || released
		if _, is := r.Event.(events.SeatEstablished); !is { // which renews no lease
			now.last = r.At
		}
	}
	witnesses := map[events.Incarnation]string{}
	ended := map[events.Incarnation]bool{}
	beats := pulses{}
	for _, r := range all {
		if err := beats.follow(r); err != nil {
			wrong("FLEET %d: %v", r.Seq, err)
		}

		switch e := r.Event.(type) {
		case events.NodeReported:
			witnesses[e.Owner] = e.Node.Witness
		case events.NodeEnded:
			if ended[e.Owner] = witnesses[e.Owner] == events.WitnessDigest(e.Secret); !ended[e.Owner] {
				wrong("FLEET %d: %s has ended by a secret that is not its witness's", r.Seq, e.Owner)
			}
		case events.LeaseClaimed:
			if e.Node != nil {
				witnesses[e.Owner] = e.Node.Witness
			}
			if e.Lease.Kind != events.KindSeat {
				continue
			}
			known := tenures[e.Lease.ID]
			if want := uint64(len(known) + 1); e.Epoch != want {
				wrong("FLEET %d: %s is claimed at epoch %d, want %d", r.Seq, e.Lease, e.Epoch, want)
			}
			if len(known) > 0 {
				before := known[len(known)-1]
				before.Crashed = before.restartedBy(e) || (e.Over.Dead() && ended[before.Owner])
				before.Revoked = before.pulse != 0 && before.pulse <= beats[before.Owner.NodeID()].revoked
				over := before.released || before.Crashed || before.Revoked
				if unseen := r.At.Sub(before.last); !over && unseen < before.ttl {
					wrong("FLEET %d: %s is claimed by %s over %s, unseen for %v", r.Seq, e.Lease, e.Owner, before.Owner, unseen)
				}
				before.Superseded = r.At
			}
			own := min(ttl, cmp.Or(e.TTL.Duration(), ttl))
			tenures[e.Lease.ID] = append(known, &Tenure{epoch: e.Epoch, Owner: e.Owner, Claimed: r.At, last: r.At, ttl: own, pulse: e.Pulse, lock: e.Local})
		case events.LeaseRenewed:
			if e.Lease.Kind == events.KindSeat {
				touch(r, e.Lease.ID, e.Epoch, false)
			}
		case events.LeaseReleased:
			if e.Lease.Kind == events.KindSeat {
				touch(r, e.Lease.ID, e.Epoch, true)
			}
		case events.LeaseFenced:
			if known := tenures[e.Lease.ID]; e.Lease.Kind == events.KindSeat && len(known) > 0 {
				known[len(known)-1].pulse = 0
			}
		case events.SeatEstablished:
			touch(r, e.Handle, e.Epoch, false)
		}
	}
	return tenures, overlaps
}

// pulses has the pulse of each node, by its id.
type pulses map[string]pulse

type pulse struct {
	last    events.Recorded // its newest claim or renewal
	ttl     time.Duration   // as that states it
	revoked uint64          // the newest epoch that was
}

// follow notes an event, and returns what is wrong with it if it is of a pulse.
func (all pulses) follow(r events.Recorded) error {
	switch e := r.Event.(type) {
	case events.LeaseClaimed:
		return all.beat(r, e.Lease, e.Epoch, e.TTL)
	case events.LeaseRenewed:
		return all.beat(r, e.Lease, e.Epoch, e.TTL)
	case events.PulseRevoked:
		p := all[e.Lease.ID]
		p.revoked = e.Epoch
		all[e.Lease.ID] = p
		if e.LastSeq > p.last.Seq { // that renewal is pruned, and may have stated less
			p.ttl = events.PulseTTL
		}
		if unseen := r.At.Sub(p.last.At); unseen < p.ttl {
			return fmt.Errorf("%s is revoked, unseen for %v", e.Lease, unseen)
		}
	}

	return nil
}

func (all pulses) beat(r events.Recorded, l events.Lease, epoch uint64, ttl events.Millis) error {
	if l.Kind != events.KindPulse {
		return nil
	}
	revoked := all[l.ID].revoked
	all[l.ID] = pulse{last: r, ttl: ttl.Duration(), revoked: revoked}
	if epoch <= revoked {
		return fmt.Errorf("%s at epoch %d after it was revoked", events.Name(r.Event), epoch)
	}

	return nil
}
