package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
)

// wirePosture judges how this node stands to the newest revision of the company.
func (n *Node) wirePosture() (*posture.Monitor, module) {
	monitor := &posture.Monitor{
		Revisions: func() posture.Revisions {
			return posture.Revisions{Failed: n.roster.Failed(), Applied: n.roster.Applied(), Peer: n.host.PeerRevision()}
		},
		Newest: func(ctx context.Context) (uint64, error) {
			r, _, err := n.shell.Company(ctx)
			newest, _ := r.Event.(events.CompanyApplied)
			return newest.Revision, err
		},
		Changed: func(s posture.State) {
			if !s.Failed() {
				s = "" // the revision in the presence tells current from behind
			}
			n.host.SetPosture(string(s), s.Withdrawn())
		},
		Retry: n.roster.Retry, Log: n.Log,
	}
	state := func() string { return string(monitor.State()) }
	return monitor, module{loops: []task{monitor.Run}, api: func(d *graph.Deps) { d.Posture = state }}
}
