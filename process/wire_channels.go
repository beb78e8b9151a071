package process

import (
	"context"
	"maps"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/turn"
)

// wireChannels posts replies and notices. The modules after it add their channels to n.channels.
func (n *Node) wireChannels(w *turn.Worker) module {
	n.channels = &channel.Router{
		Outbox: channel.NewOutbox(n.shell, n.Log), Self: n.self,
		Role: func(ctx context.Context, handle string) (company.Role, bool) {
			return channel.LastRole(ctx, scheduledFleet{n}, handle)
		},
		Fence: func(handle string, epoch uint64) error { return n.host.Fence(handle, epoch) },
	}
	w.Deliver, w.SecondKey, w.FromChannel = n.channels.Deliver, n.channels.SecondKey, n.channels.Received
	tellOfDelays := func(ctx context.Context) error { return n.channels.TellOfDelays(ctx, n.inboxes) }
	return module{loops: []task{n.channels.Outbox.Run, tellOfDelays}}
}

// channelErrors says, by seat, why its e-mail is not read, or else why its posts wait.
func (n *Node) channelErrors() map[string]string {
	why := n.channels.Outbox.Delayed()
	maps.Copy(why, n.unreadEmail())
	return why
}
