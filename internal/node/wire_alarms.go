package node

import (
	"cmp"
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/projections"
)

// newAlarms returns the board to which modules report. wireAlarms completes it.
func (n *Node) newAlarms() *alarm.Board {
	return &alarm.Board{
		Node: n.Config.Node.ID, Log: n.Log,
		Cell: fleetstate.Cell[alarm.State]{Broker: n.Store, Name: "alarms", Gate: n.gate.Pass},
		Removed: func(k alarm.Key) bool {
			if k.Node != "" && n.wasRemoved(k.Node) {
				return true
			}

			c, known := n.roster.Current()
			return known && n.roster.Converged() && alarm.Removed(c, k) // a node that is behind may not know it yet
		},
	}
}

// wireAlarms shows what keeps failing, and tells approvers of their calls that went wrong.
func (n *Node) wireAlarms(board *alarm.Board, jobs *jobhost.Host, notices *notify.Service) module {
	board.Calls = jobs.FailedCalls
	board.Tell = notices.TellApprover
	n.Metrics.ReadAlarms(board.Recent)
	n.Metrics.ReadCertificates(n.certificates.List)

	probes := alarm.Probes{
		Board: board, StoreStopped: n.StoreStopped, Unread: &n.unreadSecrets,
		Needs:  func(name string) bool { return alarm.NeedsSecret(n.company(), name, n.isNeededFor, n.Hooks != nil) },
		Secret: n.Secrets.Get,
	}
	if n.conversationFiles != "" { // else the node keeps nothing on a disk
		probes.FreeBytes = func() (uint64, error) { return spool.Free(n.Config.DataDir) }
	}

	watchCertificates := func(ctx context.Context) error { return board.WatchCertificates(ctx, n.certificates.List) }

	return module{
		loops:      []task{board.Run, probes.WatchDisk, probes.WatchSecrets, watchCertificates, n.archiveVacancy(board).Watch},
		aroundTick: board.WatchDuty,
		worker:     workerHooks{health: board.Report},
		api:        func(d *graph.Deps) { d.Alarms = board },
	}
}

// archiveVacancy notices a company with an archive that no node writes.
func (n *Node) archiveVacancy(board *alarm.Board) alarm.Vacancy {
	return alarm.Vacancy{
		Duty: dutyArchive, Every: cmp.Or(n.Config.Archive.Tick, nodeconfig.Default().Archive.Tick), Report: board.Report,
		Fix: "set archive.store and archive.key_file on a node with the role workers",
		Vacant: func(ctx context.Context) (vacant, wasHeld bool, err error) {
			if n.company().Archive == nil {
				return false, false, nil
			}

			lease, held, err := n.liveLease(ctx, events.Lease{Kind: events.KindWorker, ID: dutyArchive})
			if err != nil {
				return false, false, err
			}

			return !held, lease.Epoch > 0, nil
		},
	}
}

// isNeededFor reports whether this node runs a seat, or no node does.
func (n *Node) isNeededFor(handle string) bool {
	var row projections.Seat
	_ = n.view(func(r projections.Reader) (err error) { // without a view, no other node is known to run it
		row, _, err = r.Seat(handle)
		return err
	})

	return n.host.Has(handle) || row.State() != projections.SeatHeld
}
