package node

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

// wireFlags keeps the visitors' marks and the operators' notes on replies.
func (n *Node) wireFlags() (*flags.Store, module) {
	store := &flags.Store{Broker: n.Store, Gate: n.gate.Pass}
	return store, module{api: func(d *graph.Deps) { d.Flags = store }}
}
