package process

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/session"
	"github.com/seat-tenure/tenure/internal/backup"
	"github.com/seat-tenure/tenure/internal/budget/meter"
	"github.com/seat-tenure/tenure/internal/budget/parties"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/model/provider"
	"github.com/seat-tenure/tenure/internal/notify"
	"github.com/seat-tenure/tenure/memory"
	"github.com/seat-tenure/tenure/operate"
	"github.com/seat-tenure/tenure/roster"
	"github.com/seat-tenure/tenure/seat"
	"github.com/seat-tenure/tenure/secret"
	"github.com/seat-tenure/tenure/servers"
	"github.com/seat-tenure/tenure/transcript"
	"github.com/seat-tenure/tenure/turn"
)

// Node is one assembled node. It works while Run does.
type Node struct {
	Given
	self    events.Incarnation
	modules modules

	mail     *broker.Mailboxes
	logClock *broker.LogClock
	gate     backup.Gate
	shell    *commands.Shell
	cursors  *commands.Cursors
	bus      *broker.Bus
	feed     *graph.Feed
	foreign  *foreign
	roster   *roster.Keeper
	inboxes  *turn.Inboxes
	pauses   *turn.Pauses
	host     *seat.Host
	duties   *duty.Runner
	operator *operate.Operator
	failing  failing
	twin     twin
	stay     func() // see Start.Stay

	// Each of these is set by a module, for others to use.
	fencer        *upgrade.Fencer
	posture       *posture.Monitor
	logServers    *operate.LogServers
	backups       *backup.Service
	seenSecrets   secret.Seen
	cachedSecrets *hook.SecretCache
	providers     *provider.Pool
	transcripts   *transcript.Transcripts // what agents wrote here
	servers       *servers.Servers
	old           removal // of what those servers left
	sandboxes     sandbox.Provider
	channels      *channel.Router
	unreadEmail   func() map[string]string
	checkSlack    func(context.Context, company.Company) ([]events.PassFinding, error)
	parties       *parties.Registry
	meter         *meter.Meter
	memories      *memory.Memories
	asker         *memory.Asker
	jobs          *jobhost.Host
	slackDirect   notify.Editor
	notices       *notify.Service
	retire        *duty.Mailboxes
	estate        *estate.Service
	sessions      *session.Manager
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
	worker := n.newWorker(lasting)
	// While it is made, a module may use those before it. The host, the inboxes, the duties and later modules exist only
	// once the node runs, so it reaches them through functions. Seat parts, tools, checks, steps of duties and the
	// wrappers of a turn all keep this order.
	n.modules = modules{
		n.wireLevel(),
		n.wirePosture(),
		n.wireTokens(),
		n.wireLogServers(),
		n.wireBackups(),
		n.wireMasking(),
		n.wireRetention(),
		n.wireAllowances(),
		n.wireHooks(),
		n.wireProviders(),
		n.wireTranscripts(),
		n.wireTracing(worker),
		n.wirePreviews(worker),
		n.wirePreflight(),
		n.wireMCP(lasting),
		n.wireSandboxes(),
		n.wireChannels(worker),
		n.wireSlack(worker),
		n.wireCallbacks(),
		n.wireWebChat(),
		n.wireEmail(),
		n.wireBudget(worker),
		n.wireMemory(lasting, worker),
		n.wireRecords(worker),
		n.wireJobs(worker),
		n.wireNotices(),
		n.wireAttachments(worker),
		n.wireLearning(),
		n.wireRetirement(retirer),
		n.wireAskTimeout(),
		n.wireSchedules(),
		n.wireIntegrations(),
		n.wireEstate(worker),
		n.wirePrograms(worker),
		n.wireSessions(worker),
		n.wireErasure(worker),
		n.wireSignIn(),
		n.wireAlerts(),
	}
	n.modules.servePeers()
	n.assembleSeats(worker)
	n.assembleDuties()
	n.operator = n.newOperator()
	return n, insist(ctx, func(ctx context.Context) error { return n.host.OpenHandoffs(ctx, n.Store) })
}

// join makes what every module builds on: the node's name, its access to the log and to other nodes, and the company.
func (n *Node) join(ctx context.Context) (err error) {
	if n.self, err = n.Mint(); err != nil {
		return err
	}
	if err := n.markLog(ctx); err != nil {
		return err
	}
	n.shell = commands.New(n.gate.Log(n.Store), n.Store.Subjects(), n.self)
	n.feed = graph.NewFeed(n.Store.Subjects())
	n.mail = broker.NewMailboxes(n.Store)
	n.mail.Wakes = n.Wakes
	n.foreign = newForeign(n.Log)
	n.cursors = n.cursorsOf(n.shell)
	if n.Runner == nil {
		n.Runner = n.runner
	}
	n.roster = n.newRoster()
	n.roster.KeepApplied = n.Config.Company.KeepApplied
	if err := insist(ctx, func(ctx context.Context) error { return n.roster.Start(ctx, n.Company) }); err != nil {
		return err
	}
	n.bus, err = broker.NewBus(broker.BusConfig{
		Over: n.Bus, Prefix: n.Config.Stream.Prefix, Self: n.self, Moments: n.logClock, Now: n.Now, Log: n.Log,
	})
	return err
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
