package node

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// pulses returns nil for a single node: nobody could take its seats.
func (n *Node) pulses() seat.PulseLog {
	joinable := n.hasPeers() || n.Config.Stream.Listen != ""
	if n.Config.Coordination.Type == nodeconfig.CoordinationLocal || !joinable {
		return nil
	}
	return broker.Pulses{Store: n.Store, Clock: n.logClock}
}

func (n *Node) quick(handle string) bool {
	role, _ := n.company().Role(handle)
	return role.Quick
}

// fresh tells the keepers when to stop an owner's programs. Owners are as in lasts.
func (n *Node) fresh(owner string) (left time.Duration, quick bool) {
	if strings.HasPrefix(owner, workerOwner) {
		return 0, false
	}
	handle, _, _ := strings.Cut(owner, ":")

	return n.host.Fresh(handle)
}
