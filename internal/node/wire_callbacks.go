package node

import (
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/callback"
)

// wireCallbacks posts the results of work to the company's callbacks.
func (n *Node) wireCallbacks(secrets secretReader, channels *channel.Router) module {
	channels.Add(&callback.Channel{Company: n.company, Secret: secrets, Transport: n.CallbackTransport})
	return module{}
}
