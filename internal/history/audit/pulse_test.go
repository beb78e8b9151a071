package audit_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

var pulse = events.PulseLease(alpha.NodeID())

// beat has alpha claim a pulse that states a TTL, and returns where.
func (s *shop) beat(epoch uint64, stated events.Millis) uint64 {
	return s.put(events.LeaseClaimed{Lease: pulse, Epoch: epoch, Owner: alpha, TTL: stated, Protocol: 4})
}

func (s *shop) beatAgain(stated events.Millis) uint64 {
	return s.put(events.LeaseRenewed{Lease: pulse, Epoch: 1, Owner: alpha, TTL: stated})
}

// quick gives alpha a new tenure of dev, which names a pulse.
func (s *shop) quick(epoch uint64) {
	s.put(released(dev, s.epoch, s.holder))
	s.epoch++
	s.put(with(claimed(dev, s.epoch, alpha), func(c *events.LeaseClaimed) { c.Pulse = epoch }))
}

// revoke has beta revoke alpha's pulse as soon as the event at last has lapsed, if that states this TTL.
func (s *shop) revoke(epoch, last uint64, stated events.Millis) uint64 {
	unseen := events.MillisOf(events.LapsesAfter(stated.Duration()))
	return s.write(events.StreamFleet, tenureKey{}, beta, events.PulseRevoked{Lease: pulse, Epoch: epoch, Owner: alpha, LastSeq: last, TTL: stated, Unseen: unseen})
}

// takeRevoked has beta claim dev over its holder, by the revocation at a position.
func (s *shop) takeRevoked(revocation uint64) {
	s.put(takenOver(dev, s.epoch+1, beta, events.Over{Epoch: s.epoch, Owner: s.holder, LastSeq: s.claimed[tenureKey{"dev", s.epoch}], Revoked: revocation}))
}

// takePulse has alpha's next process claim the pulse over the event at last.
func (s *shop) takePulse(last uint64, unseen events.Millis) {
	s.put(takenOver(pulse, 2, "node-0:00000002", events.Over{Epoch: 1, Owner: alpha, LastSeq: last, Unseen: unseen}))
}

var pulseForgeries = []forgery{
	{audit.RuleClaim, "lapses after 1.75s", func(s *shop) {
		s.add(events.PulseRevoked{Lease: pulse, Epoch: 1, Owner: alpha, LastSeq: s.beat(1, 1500), TTL: 1500, Unseen: 1749})
	}},
	{audit.RuleClaim, "lapses after 1.75s", func(s *shop) { s.revoke(1, s.beat(1, 1000), 1000) }},
	{audit.RuleClaim, "lapses after 4.25s", func(s *shop) { s.beat(1, 1500); s.revoke(1, s.beatAgain(4000), 1500) }},
	{audit.RuleClaim, "lapses after 4.25s", func(s *shop) { s.beat(1, 1500); s.takePulse(s.beatAgain(4000), 1750) }},
	{audit.RuleClaim, "lapses after 4.25s", func(s *shop) {
		s.beat(1, 1500)
		last := s.beatAgain(4000)
		s.purge(events.StreamFleet, last)
		s.add(events.PulseRevoked{Lease: pulse, Epoch: 1, Owner: alpha, LastSeq: last, TTL: 4000, Unseen: 1750})
	}},
	{audit.RuleClaim, "lapses after 1.75s", func(s *shop) {
		s.beat(1, 1500)
		last := s.beatAgain(1500)
		s.purge(events.StreamFleet, last)
		s.revoke(1, last, 1000)
	}},
	{audit.RuleClaim, "but its last event is at", func(s *shop) {
		stale := s.beat(1, 1500)
		s.beatAgain(1500)
		s.revoke(1, stale, 1500)
	}},
	{audit.RuleEnded, "was revoked, but epoch 1", func(s *shop) { s.revoke(2, s.beat(1, 1500), 1500) }},
	{audit.RuleEnded, "was revoked, but the lease had no holder", func(s *shop) { s.revoke(1, s.revoke(1, s.beat(1, 1500), 1500), 1500) }},
	{audit.RuleEnded, "was renewed, but the lease had no holder", func(s *shop) { s.revoke(1, s.beat(1, 1500), 1500); s.beatAgain(1500) }},
	{audit.RuleClaim, "was renewed with a TTL of 1s", func(s *shop) { s.beat(1, 1500); s.beatAgain(1000) }},

	{audit.RuleClaim, "was renewed with pulse 0, but was claimed with 1", func(s *shop) { s.quick(1); s.put(renewed(dev, s.epoch, alpha)) }},
	{audit.RuleClaim, "was renewed with pulse 1, but was claimed with 0", adds(events.LeaseRenewed{Lease: dev, Epoch: 1, Owner: alpha, Pulse: 1})},
	{audit.RuleClaim, "was claimed without one", func(s *shop) { s.takeRevoked(s.revoke(1, s.beat(1, 1500), 1500)) }},
	{audit.RuleClaim, "does not prove that", func(s *shop) { s.quick(1); s.takeRevoked(s.beat(1, 1500)) }},
	{audit.RuleClaim, "does not prove that", func(s *shop) { s.quick(1); s.takeRevoked(s.beat(1, 1500) + 2) }},
	{audit.RuleClaim, "says that epoch 2 of", func(s *shop) {
		earlier := s.revoke(1, s.beat(1, 1500), 1500)
		s.beat(2, 1500)
		s.quick(2)
		s.takeRevoked(earlier)
	}},
	{audit.RuleClaim, "does not prove that", func(s *shop) {
		s.quick(1)
		other := events.PulseLease(beta.NodeID())
		last := s.put(events.LeaseClaimed{Lease: other, Epoch: 1, Owner: beta, TTL: 1500})
		s.takeRevoked(s.put(events.PulseRevoked{Lease: other, Epoch: 1, Owner: beta, LastSeq: last, TTL: 1500, Unseen: 1750}))
	}},
	{audit.RuleClaim, "took a fenced lease over", func(s *shop) {
		s.quick(1)
		s.claimed[tenureKey{"dev", s.epoch}] = s.put(fenced(dev, s.epoch, alpha))
		s.takeRevoked(s.revoke(1, s.beat(1, 1500), 1500))
	}},
}

func TestAFalseRevocationEntitlesToNoClaim(t *testing.T) {
	s := newShop()
	s.quick(1)
	s.takeRevoked(s.revoke(1, s.beat(1, 4000), 1500))
	if r := s.check(); len(r.Violations) != 2 || !strings.Contains(r.Violations[1].Message, "does not prove that") {
		t.Errorf("want the revocation and the claim, found\n%s", found(r))
	}
}

func TestAClaimOnAnUnreadRevocationIsOnlyNoted(t *testing.T) {
	s := newShop()
	s.quick(1)
	revocation := s.revoke(1, s.beat(1, 1500), 1500)
	s.takeRevoked(revocation)
	s.edit(events.StreamFleet, revocation, func(m *events.Message) { m.Header.Set(events.HeaderVersion, "2") })
	if r := s.check(); len(r.Violations) != 1 || r.Violations[0].Rule != audit.RuleDecode || !strings.Contains(found(r), "which cannot be read") {
		t.Errorf("found\n%s", found(r))
	}
}

// Nodes prune all but their newest renewals, and an archive has none.
func TestLegalTakeoversByAPulse(t *testing.T) {
	for name, stated := range map[string][]events.Millis{"steady": {1500, 1500, 1500}, "slowing": {1500, 1500, 4000}, "recovering": {9000, 6750, 1500}} {
		for pruned := range 3 {
			for how, take := range map[string]func(s *shop, last uint64){
				"revoked": func(s *shop, last uint64) { s.takeRevoked(s.revoke(1, last, stated[2])) },
				"a later pulse revoked": func(s *shop, last uint64) {
					s.revoke(1, last, stated[2])
					s.takeRevoked(s.revoke(2, s.beat(2, 1500), 1500))
				},
				"restarted": func(s *shop, last uint64) { s.takePulse(last, stated[2]+250) },
			} {
				s := newShop()
				s.beat(1, stated[0])
				s.quick(1)
				renewals := []uint64{s.beatAgain(stated[1])}
				s.claimed[tenureKey{"dev", s.epoch}] = s.put(events.LeaseRenewed{Lease: dev, Epoch: s.epoch, Owner: alpha, Pulse: 1})
				renewals = append(renewals, s.beatAgain(stated[2]))
				take(s, renewals[1])

				gone := slices.Clone(renewals[:pruned])
				if pruned == len(renewals) {
					gone = append(gone, s.claimed[tenureKey{"dev", s.epoch}])
				}
				for _, seq := range gone {
					s.purge(events.StreamFleet, seq)
				}
				if r := s.check(); !r.OK() {
					t.Errorf("%s, %s, %d renewals pruned:\n%s", name, how, len(gone), found(r))
				}
			}
		}
	}
}
