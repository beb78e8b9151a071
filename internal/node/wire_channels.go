package node

import (
	"context"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// wireChannels posts replies and notices. Other modules add their channels to the router.
func (n *Node) wireChannels(monitor *posture.Monitor, report health.Reporter) (*channel.Router, module) {
	router := &channel.Router{
		Outbox: channel.NewOutbox(n.shell, n.Log), Self: n.self,
		Role: func(ctx context.Context, handle string) (company.Role, bool) {
			return channel.LastRole(ctx, scheduledFleet{n}, handle)
		},
		Fence: func(handle string, epoch uint64) error { return n.host.Fence(handle, epoch) },
		Behind: func(ctx context.Context) bool {
			if state := monitor.State(); state != posture.Current {
				return state != posture.Isolated // that node may never apply the newest revision, so it must not wait for it
			}
			return monitor.Confirm(ctx, n.roster.Applied()) != nil
		},
	}
	router.Outbox.Health = report
	router.Outbox.LostUntil = broker.RestorationOf(n.Store).LostUntil
	tellOfDelays := func(ctx context.Context) error { return router.TellOfDelays(ctx, n.inboxes) }
	return router, module{loops: []task{router.Outbox.Run, tellOfDelays}, worker: workerHooks{channels: router}, channelErrors: router.Outbox.Delayed}
}
