package node

import (
	"context"
	"io"
	"log/slog"
	"math"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node/transcript"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// NotServed returns the reason that /ready gives for a copy that cannot answer.
func NotServed(c projections.Copy) string { return notServed(c) }

var ReportedLiveness = reportedLiveness

// Booted is a running node and the machine it stands on: tests of whole nodes look at its
// parts, where a user has a process and its API.
type Booted struct {
	*Node
	machine *machine
}

// Boot opens everything of a node, and Run runs it.
func Boot(ctx context.Context, cfg nodeconfig.Config, log *slog.Logger, doc *roster.Document, version string) (*Booted, error) {
	m, n, err := boot(ctx, Start{Config: cfg, Company: doc, Version: version}, log)
	return &Booted{n, m}, err
}

// OpenLog opens a node's log, with what opens its file again.
func OpenLog(ctx context.Context, s nodeconfig.LoggingSection) (log *slog.Logger, reopen, stop func(), err error) {
	log, file, stop, err := openLogger(ctx, s, nil)
	return log, func() { reopenLogFile(file, log) }, stop, err
}

// OpenDir opens a node's directory alone.
func OpenDir(ctx context.Context, dir string) (release func(), err error) {
	return OpenDirAnd(ctx, dir, slog.New(slog.DiscardHandler))
}

// OpenDirAnd is OpenDir with a log.
func OpenDirAnd(ctx context.Context, dir string, log *slog.Logger) (release func(), err error) {
	m := &machine{Given: Given{Config: nodeconfig.Config{DataDir: dir}, Log: log}}
	m.Config.Stream.Type = nodeconfig.StreamEmbedded
	return m.close, m.openDir(ctx)
}

// Run runs the node and closes what it stands on.
func (n *Booted) Run(ctx context.Context) error {
	defer n.machine.close()
	return n.Node.Run(ctx)
}

func (n *Booted) Close() { n.machine.close() }

func (n *Node) URL() string              { return n.API.URL() }
func (n *Node) LogClock() broker.Moments { return n.logClock }
func (n *Node) Shell() *commands.Shell   { return n.shell }
func (n *Node) Deps() graph.Deps         { return n.apiDeps() }
func (n *Node) Tools() []tool.Tool       { return n.modules.tools(context.Background(), "") }
func (n *Node) Converged() bool          { return n.roster.Converged() }

// Holds is what a reader of a seat's memory asks.
func (n *Node) Holds(handle string, epoch uint64) error { return n.holds(handle, epoch) }

// OpenMail returns the ids of the mail whose files a seat keeps.
func (n *Node) OpenMail(ctx context.Context, handle string) (map[string]bool, error) {
	return n.openMail(ctx, handle)
}

// Writes is where the node keeps what agents write.
func (n *Node) Writes() program.Transcript {
	return n.apiDeps().Transcripts.(*transcript.Collector).Here
}

// Worker is what runs the node's turns.
func (n *Node) Worker() *turn.Worker { return n.apiDeps().Jobs.(jobAccess).host.Worker }

// CloseModules closes a list of modules, each of which has one of these as its close.
func CloseModules(ctx context.Context, closers ...func(context.Context)) {
	var ms modules
	for _, c := range closers {
		ms = append(ms, module{close: c})
	}
	ms.close(ctx)
}

// PartNames lists the parts of a seat in the order in which they come up.
func (n *Node) PartNames() (names []string) {
	for _, p := range n.seatParts() {
		names = append(names, p.Name())
	}
	return names
}

// TurnHooks lists the hooks that wrap or limit a turn, in the order in which they take effect.
func (n *Node) TurnHooks() (names []string) {
	for _, m := range n.modules {
		h := m.worker
		for name, set := range map[string]bool{
			"around": h.around != nil, "limits": h.limits != nil, "previews": h.previews != nil, "meter": h.meter != nil, "sessions": h.sessions != nil,
		} {
			if set { // no module has two
				names = append(names, name)
			}
		}
	}
	return names
}

// StandStill makes the node look as if it stood still for so long after each command came.
func (n *Node) StandStill(pause time.Duration) {
	var since time.Duration
	n.operator.Now = func() clock.Instant {
		since += pause
		return n.Now().Add(since)
	}
}

// Retire has the node's retirements done with other mailboxes than its own.
func (n *Node) Retire(boxes func(*commands.Cursors) duty.Boxes) error {
	self, err := n.Mint()
	if err != nil {
		return err
	}
	shell := commands.New(broker.NewLog(n.Store), n.Store.Subjects(), self)
	n.operator.Retire = duty.NewMailboxes(
		duty.Config{NodeID: n.Config.Node.ID, TTL: n.Store.LeaseTTL(), Protocol: seat.Protocol}, n.timings(),
		duty.MailboxesDeps{
			Self: self, Leases: shell, Steps: shell, Boxes: boxes(shell.Cursors(n.mail)), Mail: n.mail, Fleet: n.sight(),
			Unseen: n.logClock.UnseenFor, Watched: n.logClock.Watched, Now: n.Now, Log: n.Log,
		}).Retire
	return nil
}

// Roster is the company as the node's duties judge by it.
func (n *Node) Roster(ctx context.Context) (duty.Roster, error) { return n.sight().Roster(ctx) }

// TellAgain gives the node events that its view has already, up to told.
func (n *Node) TellAgain(told uint64, again ...events.Recorded) {
	s := &viewSource{n: n, stream: events.StreamFleet, told: told}
	s.tell(again, true)
}

// FollowFull follows FLEET twice for a view whose disk is full, and returns up to where the node was told
// of it after each time.
func (n *Node) FollowFull(ctx context.Context, from uint64) (told [2]uint64, err error) {
	s := &viewSource{n: n, stream: events.StreamFleet}
	for i := range told {
		err = s.Follow(ctx, from, func(badgerstore.Batch) error { return badgerstore.ErrFull })
		told[i] = s.told
	}
	return told, err
}

// Pending follows FLEET as a view does until it has caught up, and returns how many events were said to
// follow each batch.
func (n *Node) Pending(ctx context.Context) (pending []uint64, err error) {
	s := &viewSource{n: n, stream: events.StreamFleet, told: math.MaxUint64}
	err = s.Follow(ctx, 1, func(b badgerstore.Batch) error {
		if len(b.Events) > 0 {
			pending = append(pending, b.Pending)
		}
		if b.CaughtUp {
			return io.EOF
		}
		return nil
	})
	return pending, err
}

// Share is which part of a company's mailboxes the node registers, of how many.
func (n *Node) Share() (at, of int, err error) { return n.roster.Share() }

// What a start insists on and reads, what views follow.
var (
	Insist      = insist
	ReadTokens  = readTokens
	MintedToken = mintedToken

	Followed = followed
)

const (
	OneRequest    = oneRequest
	InsistFor     = insistFor
	InsistEach    = insistEach
	MaxTokensFile = maxTokensFile
)

// PlaceIn is what a seat is told of its place in the company.
var PlaceIn = placeIn

// AnswerFor is how a node serves its API's port while it starts.
var AnswerFor = answerFor

// Expiry is expiry.
var Expiry = expiry

// OpenStreams opens a fleet's streams as a starting node does, over a connection to server.
func OpenStreams(ctx context.Context, cfg nodeconfig.Config, log *slog.Logger, server *server.Server, c *broker.Conn) (*broker.JetStream, error) {
	m := &machine{Given: Given{Config: cfg, Log: log, server: server}}
	return m.openStreams(ctx, c)
}

// TraceWith has the node record its spans with tracer.
func (g *Given) TraceWith(tracer tracing.Tracer) { g.tracer = tracer }

// WithProviders gives a node an environment, and what answers the requests to its providers.
func (g *Given) WithProviders(env map[string]string, transport http.RoundTripper) {
	g.getenv, g.modelTransport = func(name string) string { return env[name] }, transport
}

// AddRunner adds the constructor of a kind of runner. It must be called from an init function.
func AddRunner(key string, construct func(*Node, company.Role) runner.Runner) {
	constructors[key] = func(r runners, role company.Role) runner.Runner { return construct(r.n, role) }
}

// AdoptRestore is the step of a node's start that discards its copies of a log that was restored since.
func AdoptRestore(ctx context.Context, store broker.Store, dir string) error {
	m := &machine{Given: Given{Config: nodeconfig.Config{DataDir: dir}, Store: store, Log: slog.New(slog.DiscardHandler)}}
	return m.adoptRestore(ctx)
}

// ServerSpecs returns the servers of a seat as the node would start them.
func (n *Node) ServerSpecs(ctx context.Context, handle string) ([]toolserver.Spec, error) {
	return agents{n}.servers(ctx, handle)
}
