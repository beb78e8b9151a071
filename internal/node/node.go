package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
)

// Node is one assembled node. It works while Run does.
//
// Its fields are the core, which every module may use. What a module makes is not among them: see wire.
type Node struct {
	Given
	self    events.Incarnation
	modules modules
	exposed exposed

	mail     *broker.Mailboxes
	logClock *broker.LogClock
	gate     backup.Gate
	shell    *commands.Shell
	cursors  *commands.Cursors
	bus      *bus.Bus
	feed     *graph.Feed
	foreign  *foreign
	roster   *roster.Keeper
	inboxes  *turn.Inboxes
	pauses   *turn.Pauses
	host     *seat.Host
	duties   *duty.Runner
	operator *admin.Operator
	failing  inbox.Failures
	twin     twin
	stay     func() // see Start.Stay

	seenSecrets   secret.Seen
	unreadSecrets sync.Map // see alarm.Probes
}

// Assemble makes a node from what it is given. It reads the log and claims nothing yet.
func Assemble(ctx context.Context, g Given) (*Node, error) {
	n := &Node{Given: g.withDefaults(), twin: make(twin, 1)}
	if err := n.join(ctx); err != nil {
		return nil, err
	}
	retirer, err := n.Mint()
	if err != nil {
		return nil, err
	}
	lasting := context.WithoutCancel(ctx) // what a seat does outlives the start
	n.modules = n.wire(lasting, retirer)
	n.modules.servePeers()
	n.assembleSeats(lasting)
	n.assembleDuties()
	n.operator = n.newOperator()
	return n, insist(ctx, func(ctx context.Context) error { return n.host.OpenHandoffs(ctx, n.Store) })
}

// join makes what every module builds on: the node's name, its access to the log and to other nodes, and the company.
func (n *Node) join(ctx context.Context) (err error) {
	if n.self, err = n.Mint(); err != nil {
		return err
	}
	// This comes before the node's first write, which may be a stale company file.
	if err := insist(ctx, func(ctx context.Context) error { return removed.Check(ctx, n.Store, n.Config.Node.ID) }); err != nil {
		return err
	}
	n.shell = commands.New(n.gate.Log(n.Store), n.Store.Subjects(), n.self)
	if err := n.markLog(ctx); err != nil {
		return err
	}
	n.feed = graph.NewFeed(n.Store.Subjects())
	n.mail = broker.NewMailboxes(n.Store)
	n.mail.Wakes = n.Wakes
	n.foreign = newForeign(n.Log)
	n.cursors = n.cursorsOf(n.shell, n.mail)
	n.roster = n.newRoster()
	n.roster.KeepApplied = n.Config.Company.KeepApplied
	if err := insist(ctx, func(ctx context.Context) error { return n.roster.Start(ctx, n.Company) }); err != nil {
		return err
	}
	if err := n.refuseLostMail(ctx); err != nil {
		return err
	}
	n.bus, err = bus.New(bus.Config{
		Over: n.Bus, Prefix: n.Config.Stream.Prefix, Self: n.self, Moments: n.logClock, Now: n.Now, Log: n.Log,
	})
	return err
}

// cursorsOf returns a shell's side of the mailboxes, which logs what it finds.
func (n *Node) cursorsOf(shell *commands.Shell, mail commands.MailIdentity) *commands.Cursors {
	cursors := shell.Cursors(mail)
	cursors.Replaced = n.foreign.replaced
	cursors.Unanswered = func(seat, asker string, why error) {
		n.Log.Warn("question_not_answered", "seat", seat, "asker", asker, "err", why)
	}
	return cursors
}

// markLog starts the log clock, raises an old fleet to the floor, and marks the log's streams as this fleet's.
func (n *Node) markLog(ctx context.Context) error {
	if ttl := n.Store.LeaseTTL(); ttl != n.Config.TTL() { // L7
		n.Log.Warn("lease_ttl_adopted", "fleet", ttl, "file", n.Config.TTL(),
			"do", "set coordination.lease_ttl_seconds to the fleet's value; only a new fleet can have another")
	}
	n.logClock = broker.NewLogClock(n.Store.Stream(events.StreamFleet), n.Now, n.Store.LeaseTTL())
	// The clock knows from now on that what is written later is younger than this node.
	if err := insist(ctx, n.logClock.Sample); err != nil {
		return err
	}
	if err := insist(ctx, func(ctx context.Context) error { return n.fleet().AwaitOlderNodes(ctx, n.logClock, n.Log) }); err != nil {
		return err
	}
	if err := insist(ctx, func(ctx context.Context) error { return n.fleet().RaiseToFloor(ctx, n.Log) }); err != nil {
		return err
	}

	return insist(ctx, func(ctx context.Context) error { _, err := n.marks().Mark(ctx); return err })
}

func (n *Node) marks() broker.Marker { return broker.Marker{Store: n.Store, Source: n.self} }

// Run runs the node until ctx ends. Then it gives the seats back while the log, the views and the
// API still serve, and stops the rest.
func (n *Node) Run(ctx context.Context) error {
	serving, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	g, serving := errgroup.WithContext(serving)
	// When a loop fails, the node gives its seats back in order, too.
	hosting, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	defer context.AfterFunc(serving, func() { leave(context.Cause(serving)) })()
	g.Go(func() error { // it stops when a shutdown begins (X2)
		_ = n.Watchdog.Run(hosting)
		return nil
	})
	for _, loop := range n.loops() {
		g.Go(func() error { return loop(serving) })
	}
	stopped := n.modules.awaitStop(hosting, func() { leave(nil) })
	g.Go(func() error {
		n.modules.awaitStart(hosting)
		err := n.host.Run(hosting)
		if n.Config.Clustered() {
			upgrade.AwaitSuccessors(serving, n.Views, n.self)
		}
		if n.stay != nil && ctx.Err() != nil {
			n.Log.Info("node_seats_returned", "node", n.Config.Node.ID)
			n.stay()
		}
		stop(err)
		return err
	})
	err := g.Wait()
	n.modules.close(context.WithoutCancel(ctx))
	leave(nil)
	if errors.Is(err, context.Canceled) {
		err = nil
	}

	return cmp.Or(err, stopped())
}

// Host runs the node's seats.
func (n *Node) Host() *seat.Host { return n.host }

// Operator carries out operators' commands.
func (n *Node) Operator() graph.Operator { return n.operator }

// exposed is what the exported methods below need of modules. It is for programs that embed a node, not for modules.
type exposed struct {
	posture *posture.Monitor
	backups backups
	estate  *estate.Service
}

// Posture returns the node's config posture: current, behind, shed, stuck or isolated.
func (n *Node) Posture() string { return string(n.exposed.posture.State()) }

// Backup writes a backup of the whole fleet to w, on behalf of actor.
func (n *Node) Backup(ctx context.Context, w io.Writer, actor string) error {
	return n.exposed.backups.take(ctx, w, actor)
}

// Estate serves the company's shared records.
func (n *Node) Estate() *estate.Service { return n.exposed.estate }
