package node

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/projections"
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

// assembleDuties makes what this node may do for the whole fleet: the duties that modules share, and their own.
func (n *Node) assembleDuties() {
	shared := []duty.Duty{
		{Name: dutyMaintenance, Every: n.Config.Mailbox.Tick, Tick: n.modules.steps(func(m module) task { return m.maintain })},
		{Name: dutyRetention, Every: cmp.Or(n.Prune, n.Config.Retention.Tick), Tick: n.modules.steps(func(m module) task { return m.retain })},
		{Name: dutyLearning, Every: learningEvery, Tick: n.modules.steps(func(m module) task { return m.learn })},
	}
	n.duties = duty.NewRunner(n.dutyConfig(), duty.Deps{
		Leases: n.shell, Unseen: n.logClock.UnseenFor, Ends: n.host.EndOf, Now: n.Now, Log: n.Log,
		Watch: n.Watchdog.Watch, Renewed: n.Started.Renewed,
	}, n.modules.duties(shared)...)
	n.lastPass().Serve()
}

func (n *Node) dutyConfig() duty.Config {
	return duty.Config{NodeID: n.Config.Node.ID, TTL: n.Store.LeaseTTL(), Protocol: seat.Protocol, Local: n.local(), DeadOwners: n.deadOwners()}
}

// runDuties ticks the duties once this node's views have caught up.
func (n *Node) runDuties(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-n.Views.Ready():
	}
	n.modules.awaitStart(ctx)
	return n.modules.aroundDuties(n.duties.Run)(ctx)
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
