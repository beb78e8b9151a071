package events

import (
	"errors"
	"fmt"
	"time"
)

// PulseTTL is the TTL of a pulse, unless a slow node states a longer one.
const PulseTTL = 1500 * time.Millisecond

// PulseLease is the pulse of the node with that id.
func PulseLease(id string) Lease { return Lease{KindPulse, id} }

// PulseRevoked ends a pulse that has lapsed. Its holder can then never act again under a tenure that names this
// pulse or an earlier one of the node, so those seats may be claimed from here on.
//
// The event is in the pulse's family: of it and a late renewal, only one is stored.
type PulseRevoked struct {
	Lease   Lease       `json:"-"`
	Epoch   uint64      `json:"epoch"`
	Owner   Incarnation `json:"owner"`
	LastSeq uint64      `json:"last_seq"`      // the family's last event, the write's check
	TTL     Millis      `json:"ttl_ms"`        // as that event has it
	Unseen  Millis      `json:"unseen_for_ms"` // its age, by the writer's log clock
	Kept
}

func (e PulseRevoked) validate() error {
	var misplaced error
	if e.Lease != PulseLease(e.Owner.NodeID()) {
		misplaced = fmt.Errorf("%s is not the pulse of %s", e.Lease, e.Owner)
	}
	return errors.Join(tenure(e.Epoch, e.Owner), misplaced, positive("last_seq", e.LastSeq))
}
