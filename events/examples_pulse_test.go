package events_test

import "github.com/seat-tenure/tenure/events"

func addPulses(all map[string]example) {
	l := events.PulseLease("node-0")
	add(all, example{
		events.LeaseClaimed{
			Lease: l, Epoch: 8, Owner: alpha, TTL: 2500, Protocol: 4, Local: "d-1", Level: 7,
			Over: &events.Over{Epoch: 7, Owner: "node-0:00000001", LastSeq: 4810, Local: true},
		},
		events.LeaseClaimed{Lease: l, Epoch: 1, Owner: alpha, TTL: 1500},
	})
	add(all, example{
		events.LeaseRenewed{Lease: l, Epoch: 7, Owner: alpha, Local: "d-1", TTL: 2500},
		events.LeaseRenewed{Lease: l, Epoch: 1, Owner: alpha, TTL: 1500},
	})
	add(all, example{
		events.LeaseReleased{Lease: l, Epoch: 7, Owner: alpha, Reason: events.ReasonDrain},
		events.LeaseReleased{Lease: l, Epoch: 1, Owner: alpha, Reason: events.ReasonNotHeld},
	})
	add(all, example{
		events.PulseRevoked{Lease: l, Epoch: 7, Owner: alpha, LastSeq: 4810, TTL: 2500, Unseen: 2790},
		events.PulseRevoked{Lease: l, Epoch: 1, Owner: alpha, LastSeq: 1, TTL: 1500, Unseen: 1750},
	})
}
