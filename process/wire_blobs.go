package process

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/attach"
	"github.com/seat-tenure/tenure/internal/blob"
)

// blobs returns the fleet's store for attachments and sessions.
func (n *Node) blobs() *blob.Store {
	return &blob.Store{Broker: n.Store, Gate: n.gate.Pass, Limit: func() int64 { return 5 << 30 }}
}

// attachments returns the store for the files of mail.
func (n *Node) attachments() *attach.Store {
	return &attach.Store{Blobs: n.blobs(), Level: n.fleetLevel, Mode: func(handle string) events.ScopeMode {
		mode, _ := agents{n}.scopeMode(handle)
		return mode
	}}
}
