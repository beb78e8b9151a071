package process

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/backup"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/hook"
	"github.com/seat-tenure/tenure/internal/integration"
	"github.com/seat-tenure/tenure/internal/meter"
	"github.com/seat-tenure/tenure/internal/posture"
	"github.com/seat-tenure/tenure/internal/slack"
	"github.com/seat-tenure/tenure/internal/upgrade"
	"github.com/seat-tenure/tenure/memory"
	"github.com/seat-tenure/tenure/operate"
	"github.com/seat-tenure/tenure/roster"
	"github.com/seat-tenure/tenure/seat"
	"github.com/seat-tenure/tenure/servers"
	"github.com/seat-tenure/tenure/tool"
	"github.com/seat-tenure/tenure/transcript"
	"github.com/seat-tenure/tenure/turn"
)

// Node is one assembled node. It works while Run does.
type Node struct {
	Given
	self events.Incarnation
	sandboxParts

	mail     *broker.Mailboxes
	logClock *broker.LogClock
	shell    *commands.Shell
	cursors  *commands.Cursors
	fencer   *upgrade.Fencer
	foreign  *foreign
	roster   *roster.Keeper
	inboxes  *turn.Inboxes
	memories *memory.Memories
	meter    *meter.Meter
	able     *able
	servers  *servers.Servers
	old      removal // of what those servers left
	asker    *memory.Asker
	host     *seat.Host
	operator *operate.Operator
	pauses   *turn.Pauses
	bus      *broker.Bus
	feed     *graph.Feed
	failing  failing
	twin     twin
	duties   *duty.Runner
	retire   *duty.Mailboxes
	stay     func() // see Start.Stay

	commonTools []tool.Tool

	slack         *slack.Connector
	cachedSecrets *hook.SecretCache // of hooks and Slack apps

	posture      *posture.Monitor
	estate       *estate.Service
	integrations *integration.Service

	gate    backup.Gate
	backups *backup.Service

	// transcripts has what agents wrote here, and written what they wrote anywhere.
	transcripts *transcript.Transcripts
	written     *transcript.Collector
}

// Assemble makes a node from what it is given. It reads the log and claims nothing yet.
func Assemble(ctx context.Context, g Given) (*Node, error) {
	n := &Node{Given: g, twin: make(twin, 1)}
	var err error
	if n.self, err = g.Mint(); err != nil {
		return nil, err
	}
	if err := n.markLog(ctx); err != nil {
		return nil, err
	}
	n.shell = commands.New(n.gate.Log(n.Store), n.Store.Subjects(), n.self)
	n.fencer = upgrade.NewFencer(&upgrade.Fleet{Store: n.Store, Shell: n.shell, Views: n.Views, Unseen: n.logClock.UnseenFor}, n.Log)
	n.feed = graph.NewFeed(n.Store.Subjects())
	n.mail = broker.NewMailboxes(n.Store)
	n.mail.Wakes = n.Wakes
	n.foreign = newForeign(n.Log)
	n.cursors = n.cursorsOf(n.shell)
	n.transcripts = transcript.New()
	if n.Runner == nil {
		n.Runner = n.runner
	}
	if n.Started == nil {
		n.Started = &child.Started{}
	}
	n.roster = n.newRoster()
	n.posture = n.newPosture()
	n.wireEstate()
	if err := insist(ctx, func(ctx context.Context) error { return n.roster.Start(ctx, g.Company) }); err != nil {
		return nil, err
	}
	n.wireSandboxes()
	n.meter = meter.New(n.Store, n.shell, n.roster.Current, n.Log)
	n.wireSeats(ctx)
	if err := n.wireDuties(); err != nil {
		return nil, err
	}
	if n.operator, err = n.newOperator(); err != nil {
		return nil, err
	}
	n.wireIntegrations()
	n.wireBackups()
	return n, insist(ctx, func(ctx context.Context) error { return n.host.OpenHandoffs(ctx, n.Store) })
}

// cursorsOf returns a shell's side of the mailboxes, which logs what it finds.
func (n *Node) cursorsOf(shell *commands.Shell) *commands.Cursors {
	cursors := shell.Cursors(n.mail)
	cursors.Replaced = n.foreign.replaced
	cursors.Unanswered = func(seat, asker string, why error) {
		n.Log.Warn("question_not_answered", "seat", seat, "asker", asker, "err", why)
	}
	return cursors
}

// markLog starts the log clock, and marks the log's streams as this fleet's.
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
	if err := insist(ctx, n.createStreams); err != nil {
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
	// When a part fails, the node gives its seats back in order, too.
	hosting, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	defer context.AfterFunc(serving, func() { leave(context.Cause(serving)) })()
	g.Go(func() error { // it stops when a shutdown begins (X2)
		_ = n.Watchdog.Run(hosting)
		return nil
	})
	for _, part := range n.parts() {
		g.Go(func() error { return part(serving) })
	}
	g.Go(func() error {
		n.estate.AwaitStart(hosting)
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
	n.memories.Close()
	n.servers.Close()
	n.old.wait(context.WithoutCancel(ctx), removeAtEnd)
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// Host runs the node's seats.
func (n *Node) Host() *seat.Host { return n.host }

// Operator carries out operators' commands.
func (n *Node) Operator() graph.Operator { return n.operator }
