package process

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/seat"
)

// Names of duties (Y2).
const (
	dutyMaintenance = "maintenance"
	dutyRetention   = "retention"
	dutyLearning    = "learning"

	// learningEvery is how often the duty looks for nodes that have not been told for a day.
	learningEvery = time.Hour
)

// roleWorkers is the role of nodes that tick duties.
const roleWorkers = "workers"

// wireDuties makes what this node may do for the whole fleet. Retirements claim seats as an
// incarnation of their own, so that the host does not take such a lease for one it forgot.
func (n *Node) wireDuties() error {
	self, err := n.Mint()
	if err != nil {
		return err
	}
	cfg := duty.Config{NodeID: n.Config.Node.ID, TTL: n.Store.LeaseTTL(), Protocol: seat.Protocol, Local: n.local(), DeadOwners: n.deadOwners()}
	shell := commands.New(n.gate.Log(n.Store), n.Store.Subjects(), self)
	n.retire = duty.NewMailboxes(cfg, n.timings(), duty.MailboxesDeps{
		Self: self, Leases: shell, Steps: shell, Boxes: n.cursorsOf(shell), Mail: n.mail, Fleet: n.sight(), EndJobs: n.wireJobRetirement(shell),
		Unseen: n.logClock.UnseenFor, Watched: n.logClock.Watched, Now: n.Now, Log: n.Log,
	})
	renewals := &duty.Renewals{
		TTL: cfg.TTL, Before: n.logClock.Before, Log: n.Log,
		Purge: func(ctx context.Context, below uint64) error {
			return n.Store.Stream(events.StreamFleet).Purge(ctx, n.Store.Subjects().Renewals(), below)
		},
	}
	n.duties = duty.NewRunner(cfg, duty.Deps{
		Leases: n.shell, Unseen: n.logClock.UnseenFor, Now: n.Now, Log: n.Log,
		Watch: n.Watchdog.Watch, Renewed: n.Started.Renewed,
	}, n.withEstateDuties(
		n.integrationDuty(),
		duty.Duty{Name: dutyMaintenance, Every: n.Config.Mailbox.Tick, Tick: n.alsoExpireAsks(n.retire.Tick)},
		n.waiterDuty(),
		duty.Duty{Name: dutyRetention, Every: cmp.Or(n.Prune, n.Config.Retention.Tick), Tick: n.alsoPruneRecords(renewals.Tick)},
		n.schedulerDuty(),
		duty.Duty{Name: dutyLearning, Every: learningEvery, Tick: n.learning().Tick},
	)...)
	return nil
}

// runDuties ticks the duties once this node's views have caught up.
func (n *Node) runDuties(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-n.Views.Ready():
	}
	n.estate.AwaitStart(ctx)
	return n.integrations.Run(ctx, n.duties.Run)
}

// older names a live lease, of a node or a seat, at an older protocol, "" for none (V1, R6).
func (n *Node) older(ctx context.Context, upTo uint64) (string, error) {
	if upTo > 0 {
		if err := n.Views.AwaitPosition(ctx, events.StreamFleet, upTo); err != nil {
			return "", err
		}
	}
	var older []seat.Older
	err := n.view(func(r projections.Reader) (err error) {
		older, err = seat.OlderLeases(r, seat.Protocol)
		return err
	})
	if err != nil {
		return "", err
	}
	var alive *seat.OlderError
	if err = n.host.ProtocolGate().Judge(ctx, older); errors.As(err, &alive) {
		return alive.Lease.String() + " (" + string(alive.Owner) + ")", nil
	}
	return "", err
}

// sight is how the duties see the fleet.
func (n *Node) sight() duty.LiveFleet {
	return duty.LiveFleet{
		Shell: n.shell, Store: n.Store, Mail: n.mail, Views: n.Views,
		Applied: n.roster.Applied, OlderOf: n.older,
	}
}

// timings are the node file's settings for retirements.
func (n *Node) timings() duty.Timings {
	m := n.Config.Mailbox
	return duty.Timings{Grace: m.Grace, Tick: m.Tick, Budget: m.RetireBudget, ResumeAfter: m.ResumeAfter}
}
