package seat

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/projections"
)

// Config is what a host needs to know. All durations are above zero.
type Config struct {
	NodeID        string
	Facts         events.NodeFacts
	TTL           time.Duration // the fleet's, in force (L7)
	SweepInterval time.Duration // P5
	Limits        Limits
	Local         string // see events.LeaseClaimed
	RunsSeats     bool   // the node has the role "seats"
	Protocol      int    // of its leases: Protocol, but for tests of mixed fleets (V1)

	DeadOwners *[]events.Incarnation // see commands.Claim
	// Witness is the events.WitnessDigest of this process's witness; "" if it has none.
	Witness string
	// CrashLoop makes the node wait until its predecessor's presence has lapsed, even if that one is proven to have ended.
	// Meanwhile healthy peers take the seats.
	CrashLoop bool
}

// Heartbeat is how often a holder renews at the latest (L7).
func (c Config) Heartbeat() time.Duration { return c.TTL / 3 }

// Leases writes and reads leases; *commands.Shell does.
type Leases interface {
	Lease(ctx context.Context, l events.Lease) (aggregates.Lease, error)
	Claim(ctx context.Context, l events.Lease, c commands.Claim, unseen commands.Unseen) (commands.Tenure, error)
	// ClaimEach is Claim for several leases, each answered by itself.
	ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed
	Renew(ctx context.Context, ts []commands.Tenure) []commands.Renewed
	Release(ctx context.Context, t commands.Tenure, reason events.Reason, why string) error
	// Refuse is Release of a seat that this node cannot run.
	Refuse(ctx context.Context, t commands.Tenure, why string) error
	// Report records what a node says of itself under its presence.
	Report(ctx context.Context, t commands.Tenure, facts events.NodeFacts) (commands.Tenure, error)
	// EndNode records that a process has ended, unless that is on record.
	EndNode(ctx context.Context, owner events.Incarnation, secret string) error
	// RevokePulse ends a node's pulse if it has lapsed, and returns the lease as it is afterwards.
	RevokePulse(ctx context.Context, node string, unseen commands.Unseen) (aggregates.Lease, error)
	// Level returns the fleet's feature level, or a lower one.
	Level() int
}

// Reporter records what a holder reports about its seats.
type Reporter interface {
	Established(ctx context.Context, t commands.Tenure) error
	// Unproven and Proven: a teardown keeps failing, and has succeeded (H6, O3).
	Unproven(ctx context.Context, t commands.Tenure, why string) error
	Proven(ctx context.Context, t commands.Tenure) error
}

// Takeover opens seats' cursors for their tenures: the first act after a claim.
type Takeover interface {
	TakeOverEach(ctx context.Context, ts []commands.Tenure) []commands.TakenOver
}

// LogClock judges lapses (L6).
type LogClock interface {
	UnseenFor(seq uint64) (time.Duration, bool)
	Earliest(seq uint64, ttl time.Duration) (time.Duration, bool)
}

// Gates are the inboxes of seats.
type Gates interface {
	handoff.Gates
	// Busy reports whether the seat has a turn in flight.
	Busy(handle string) bool
}

// Deps are the parts a host works with.
type Deps struct {
	Self     events.Incarnation
	Leases   Leases
	Reporter Reporter
	Takeover Takeover
	LogClock LogClock
	Fleet    Fleet
	Handoffs handoff.Steps
	Gates    Gates
	// Parts of each seat, in the order in which they come up.
	Parts []component.Part
	// Preload, if set, prepares many claimed seats at once, before any of their parts comes up. It must bound its own
	// time, and leaves failures for Up to report. discard is called once each seat is up or has failed.
	Preload func(ctx context.Context, tenures []commands.Tenure) (discard func())
	// Sleep, if set, lets seats without work sleep. Of Parts, such a seat has only the first UpAsleep.
	Sleep    sleepWatch
	UpAsleep int
	// ExtraStartTime, if set, returns how much longer than usual the parts of a seat may take to come up.
	ExtraStartTime func(handle string) time.Duration
	// Renewed is told, after every round, which seats were renewed: turns that were deferred may
	// start now (A2). It must not block.
	Renewed func(handles []string)
	// Pulses is nil for a node that can have no peers. Otherwise Quick tells which roles ask for a quick failover, and
	// Pulsed is told of each renewal of the pulse. Neither may block.
	Pulses PulseLog
	Quick  func(handle string) bool
	Pulsed func()
	// Copies, unless nil, is asked by each sweep. It must not block.
	Copies func() CopyReport
	// Progress is told how a shutdown goes on; may be nil.
	Progress Progress
	// Twin is told that another process lives under this node's id; may be nil. It must not block.
	Twin func(err error)
	// Watchdog ends the process when one of the host's loops stalls: the heartbeat, the sweeps, the
	// handoffs (X1). nil: nothing is watched.
	Watchdog *watchdog.Dog
	// Observe is told what there is to count; may be nil.
	Observe Observer
	Now     clock.Source
	Log     *slog.Logger
}

// Host runs the seats of one node.
type Host struct {
	*holdings
	presence *presence
	handoffs *handoff.Runner
	gate     ProtocolGate
	refusals refusals

	takeovers *coalesce.Batcher[commands.Tenure, commands.TakenOver] // of seats that wake

	wake   chan struct{} // one slot: an early pass is wanted
	freed  chan struct{} // one slot: a lease was given back, or a handoff is over, since
	regain chan struct{} // one slot: leases can be claimed that must not wait: quick ones, or those of an ended process
	work   sync.WaitGroup
	life   context.Context // of Run; ends when the node has given everything back

	lastEnd atomic.Pointer[projections.ProcessEnd] // the newest node-ended or pulse-revoked that Edge was given; nil for none

	// What the last pass found, to be read between two passes.
	lastPass  atomic.Pointer[Pass]
	presences atomic.Pointer[rollCall]
	gated     atomic.Pointer[OlderError] // why it might claim nothing (V1)
	gateKnown atomic.Bool                // some pass has set gated
}

// New returns a host that holds nothing yet.
func New(cfg Config, deps Deps) *Host {
	log := deps.Log.With(keyNode, cfg.NodeID)
	h := &Host{
		holdings: &holdings{cfg: cfg, deps: deps, log: log, held: map[string]*holding{}, failed: map[string]time.Time{}},
		presence: &presence{cfg: cfg, deps: deps, log: log, telling: make(chan struct{}, 1)},
		wake:     make(chan struct{}, 1), freed: make(chan struct{}, 1),
		regain: make(chan struct{}, 1),
	}
	h.unpaused.L = &h.mu
	h.lastPass.Store(&Pass{})
	h.presences.Store(&rollCall{})
	h.refusals.first = firstRefusal * cfg.SweepInterval
	h.gate.ttl, h.gate.leases, h.gate.clock = cfg.TTL, deps.Leases, deps.LogClock
	h.takeovers = coalesce.NewBatcher(h.takeOverWaking)
	received := func(time.Duration) {}
	if deps.Observe != nil {
		received = deps.Observe.Received
	}
	h.handoffs = handoff.New(handoff.Deps{
		Self: deps.Self, TTL: cfg.TTL, Host: ends{h}, Steps: deps.Handoffs, Gates: sleepGates{h.holdings},
		Unseen: deps.LogClock.UnseenFor, Watchdog: deps.Watchdog, Received: received, Log: log,
	})
	return h
}

// Wake asks for a pass before the next one is due (P5). It never blocks; asking
// twice asks once.
func (h *Host) Wake() { poke(h.wake) }

// Applied tells the host that this node has applied a revision of the company and that all its
// mailboxes are registered. The presence reports that, and a pass runs early (P5). If the report
// fails, the next pass repeats it.
func (h *Host) Applied(ctx context.Context, revision uint64) {
	h.presence.applied(revision)
	h.handoffs.Reconsider()
	h.Wake()
	h.presence.reportOwed(ctx)
}

// Ready returns nil if this node has its presence, else why it cannot take seats.
func (h *Host) Ready() error { return h.presence.ready() }

// Presence returns the tenure of this node's presence, if it has it.
func (h *Host) Presence() (epoch uint64, ok bool) {
	t, _, ok := h.presence.current()
	return t.Epoch, ok
}

// Edge takes in one event of FLEET, in order; see handoff.Runner.
func (h *Host) Edge(r events.Recorded) {
	h.refusals.edge(r.Event)
	h.handoffs.Edge(r)
	h.hearEnd(r)
}

// Live says that Edge has been given the log up to the head that the start saw.
func (h *Host) Live() { h.handoffs.Live() }

// Failing returns the processes that lately did not take a seat that was handed to them.
func (h *Host) Failing() map[events.Incarnation]bool { return h.handoffs.Failing() }

// poke fills a one-slot channel without blocking.
func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

const (
	// leaveTimeout is how long a shutdown waits for turns in flight. Those that have not ended by then are ended.
	leaveTimeout = 5 * time.Minute
	// partingTimeout bounds the end of a shutdown, after the seats are gone: several writes to a slow broker.
	partingTimeout = 2 * time.Minute
)

// Run holds the node's presence and its seats until ctx ends, then gives
// everything back and returns. Heartbeats go on until the last seat is given
// back.
func (h *Host) Run(ctx context.Context) error {
	h.presence.started = h.deps.Now()
	beating, stop := context.WithCancel(context.WithoutCancel(ctx))
	h.life = beating // before this node holds a seat
	var beats sync.WaitGroup
	beats.Go(func() { h.heartbeats(beating) })
	beats.Go(func() { h.handoffs.Run(beating) })
	(&sweeper{Host: h, batch: h.cfg.Limits.batch()}).run(ctx)
	leaving, cancel := context.WithTimeout(beating, leaveTimeout)
	h.leave(leaving)
	cancel()
	stop()
	beats.Wait()
	h.work.Wait()
	return context.Cause(ctx)
}

// leave gives up every seat, then the presence (H4 drain). From its start on, other nodes do not count
// this one when they share out seats, and it claims nothing (P6, P13).
func (h *Host) leave(ctx context.Context) {
	h.presence.set(&h.presence.draining, true)
	h.handoffs.Reconsider()
	if err := h.presence.report(ctx); err != nil {
		h.log.Warn(logReportFailed, "what", "draining", keyErr, err)
	}
	if err := h.empty(ctx, string(h.deps.Self), h.deps.Progress); err != nil {
		h.log.Warn(logLeaveCut, keyErr, err, "left", h.left())
	}
	// Nothing waits for a seat whose tenure has run out, but its parts must not outlive this process
	// (H7).
	var all sync.WaitGroup
	h.abandon(ctx, &all)
	all.Wait()
	// A long turn may have used up ctx. Unless the presence is released, this node's next process has to
	// wait until it lapses.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partingTimeout)
	defer cancel()
	// A claim may have succeeded without an answer; no later pass will find it (L4).
	if sight, err := h.deps.Fleet.Look(ctx); err == nil {
		h.giveBackUnheld(ctx, sight, func() {})
	}
	h.presence.drop(ctx)
}
