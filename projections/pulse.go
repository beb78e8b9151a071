package projections

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Revocation says where the log has the end of a pulse that had lapsed.
type Revocation struct {
	Epoch    uint64    `json:"epoch"`
	Position uint64    `json:"position"`
	Heard    time.Time `json:"heard"` // the pulse was last renewed by then
	// Silent is the process that had the pulse, until the node claims the next one.
	Silent events.Incarnation `json:"silent,omitempty"`
}

// Frees reports whether a tenure of the node that names this pulse can be claimed. A patient one names 0.
func (r Revocation) Frees(pulse uint64) bool { return pulse != 0 && pulse <= r.Epoch }

// Silent reports whether the pulse of the process that has the presence is revoked. The node then has no part in the shares.
func (n Node) Silent() bool { return n.Holder != nil && n.Holder.Owner == n.Revoked.Silent }

// revokePulse notes the revocation. The tenures that it frees stay in force until they are claimed, as after a lapse.
func revokePulse(rows Rows, r events.Recorded, e events.PulseRevoked) error {
	n, _, err := get[Node](rows, keyNodes+e.Lease.ID)
	if err != nil {
		return err
	}
	n.ID = e.Lease.ID
	n.Revoked = Revocation{Epoch: e.Epoch, Position: r.Seq, Heard: stamp(r).Add(-e.Unseen.Duration()), Silent: e.Owner}

	return put(rows, keyNodes+n.ID, n)
}

func claimPulse(rows Rows, node string) error {
	n, _, err := get[Node](rows, keyNodes+node)
	if err != nil || n.Revoked.Silent == "" {
		return err
	}
	n.Revoked.Silent = ""

	return put(rows, keyNodes+node, n)
}
