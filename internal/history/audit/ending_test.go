package audit_test

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// witness has alpha name a witness whose secret is "secret".
func (s *shop) witness() {
	s.put(events.NodeReported{Lease: node, Epoch: 1, Owner: alpha, Node: events.NodeFacts{Witness: events.WitnessDigest("secret")}})
}

// end has beta say that alpha has ended, and returns where.
func (s *shop) end(secret string) uint64 {
	return s.write(events.StreamFleet, tenureKey{}, beta, events.NodeEnded{Node: alpha.NodeID(), Owner: alpha, Secret: secret})
}

// takeEnded has a process claim dev over its holder, by the proof at a position.
func (s *shop) takeEnded(taker events.Incarnation, proof uint64) {
	claim := claimed(dev, s.epoch+1, taker)
	claim.Over = &events.Over{Epoch: s.epoch, Owner: s.holder, LastSeq: s.claimed[tenureKey{"dev", s.epoch}], Ended: proof}
	s.put(claim)
	s.epoch, s.holder = s.epoch+1, taker
}

var endingForgeries = []forgery{
	{audit.RuleClaim, "names no witness", func(s *shop) { s.end("secret") }},
	{audit.RuleClaim, "the secret is not its witness's", func(s *shop) { s.witness(); s.end("guess") }},
	{audit.RuleClaim, "has ended itself", func(s *shop) {
		s.witness()
		s.add(events.NodeEnded{Node: alpha.NodeID(), Owner: alpha, Secret: "secret"})
	}},
	{audit.RuleClaim, "took a fenced lease over", func(s *shop) {
		s.witness()
		s.claimed[tenureKey{"dev", s.epoch}] = s.put(events.LeaseFenced{Lease: dev, Epoch: s.epoch, Owner: s.holder, Reason: "sick", By: "ops"})
		s.takeEnded(beta, s.end("secret"))
	}},
	{audit.RuleClaim, "does not prove that", func(s *shop) { s.witness(); s.takeEnded(beta, 1) }},
	{audit.RuleClaim, "does not prove that", func(s *shop) { s.witness(); s.takeEnded(beta, s.end("secret")+2) }},
	{audit.RuleClaim, "says that " + string(beta) + " has ended", func(s *shop) {
		s.witness()
		proof := s.end("secret")
		s.takeEnded(beta, proof)
		s.takeEnded("node-2:00000002", proof)
	}},
	{audit.RuleClaim, "says that " + string(beta) + " has ended", func(s *shop) {
		s.witness()
		proof := s.end("secret")
		release := s.handOver(new(moving(1, 1, alpha, beta)))
		s.put(waited(claimed(dev, 2, "node-2:00000002"), events.Waited{Successor: beta, LastSeq: release, Ended: proof}))
	}},
}
