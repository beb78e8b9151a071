package node

import (
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireRequesters tells each turn who asked for it.
func (n *Node) wireRequesters() module {
	n.proveRequesters(n.shell)
	return module{worker: workerHooks{requesters: &turn.Requesters{Of: n.shell.Requester, Apart: perRevision(n, company.Company.UsesRequester)}}}
}

// proveRequesters gives the fleet's key to a shell that reads or sends the mail of users.
func (n *Node) proveRequesters(shell *commands.Shell) {
	key := &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: n.Store, Name: "requester-key", Gate: n.gate.Pass}}
	shell.ProveRequesters(key.Get)
}
