package process

import "github.com/seat-tenure/tenure/internal/channel/callback"

// wireCallbacks posts the results of work to the company's callbacks.
func (n *Node) wireCallbacks() module {
	n.channels.Add(&callback.Channel{Company: n.company, Secret: n.cachedSecrets.Get, Transport: n.CallbackTransport})
	return module{}
}
