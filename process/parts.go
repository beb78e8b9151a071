package process

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/streams"
	"github.com/seat-tenure/tenure/memory"
	"github.com/seat-tenure/tenure/operate"
	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/plain"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/roster"
	"github.com/seat-tenure/tenure/seat"
	"github.com/seat-tenure/tenure/transcript"
	"github.com/seat-tenure/tenure/turn"
)

// followed are the streams of which a node keeps a copy.
var followed = streams.Projected()

// wireSeats makes what runs seats: the host, and each seat's parts.
func (n *Node) wireSeats(ctx context.Context) {
	ctx = context.WithoutCancel(ctx) // what a seat does outlives the start
	cfg := seat.Config{
		NodeID: n.Config.Node.ID, Facts: events.NodeFacts{Roles: n.Config.Node.Roles, Labels: n.Config.Node.Labels, Answers: true},
		TTL: n.Store.LeaseTTL(), SweepInterval: n.Config.Seat.SweepInterval,
		Limits: seat.Limits{
			Claim: n.Config.Seat.ClaimLimitPerSweep, Release: n.Config.Seat.ReleaseLimitPerSweep,
			Adaptive: n.Config.Seat.Limits == "adaptive",
		},
		RunsSeats: slices.Contains(n.Config.Node.Roles, events.RoleSeats), Protocol: seat.Protocol, Local: n.local(), DeadOwners: n.deadOwners(),
	}
	rows := broker.NewMemories(n.Store)
	rows.Foreign = n.foreign.passed
	n.memories = memory.New(memory.Deps{
		Subjects: n.Store.Subjects(), Shell: n.shell, Rows: rows, Embeddings: n.Embeddings, Chat: n.Chat, Meter: n.meter, Place: agents{n}.place, Revision: n.roster.Applied, Reflects: agents{n}.reflects, ScopeMode: agents{n}.scopeMode, Now: n.Now, Log: n.Log,
		Served: answers{n}.served, GiveBack: func(handle string) { _ = n.host.GiveBackUnprepared(ctx, handle) }, // it may be leaving already
	})
	n.commonTools = agents{n}.commonTools()
	n.able = newAble(n)
	n.wireServers(ctx)
	worker := &turn.Worker{
		Subjects: n.Store.Subjects(), Cursors: n.cursors, Ledger: n.shell, Parked: n.shell.Parked,
		Agents: agents{n}, Tools: n.leveledTools, Send: agents{n}.send, Memory: n.memories, Scope: n.memories.ScopeOf, Observe: n.Metrics.Turns(), Log: n.Log,
		// Given back for its mail, the seat is claimed anew and refused at the takeover,
		// in every pass: the alarm stays as long as the stream is wrong. Given back for a
		// program that does not end, it is undead until that is gone (H6).
		GiveBack: func(handle string) { _ = n.host.GiveBackUnprepared(ctx, handle) },
	}
	n.wireJobs(worker)
	worker.Unrecorded = (&unrecorded{n: n}).proves
	n.wireSlack(worker)
	n.wireBudget(worker)
	worker.Trace(n.tracer, agents{n}.provider)
	n.inboxes = turn.NewInboxes(worker, n.mail, n.Started, n.Log)
	n.inboxes.Watch = n.Watchdog.Watch
	n.pauses = &turn.Pauses{Inboxes: n.inboxes, View: n.Views.View}
	n.inboxes.Holds = n.pauses.Since
	n.host = seat.New(cfg, seat.Deps{
		Self: n.self, Leases: n.shell, Reporter: n.shell, Takeover: n.cursors, LogClock: n.logClock,
		Handoffs: n.shell, Gates: n.inboxes, Progress: n.progress,
		Fleet: &seat.Sighting{
			View: n.view, Subjects: n.Store.Subjects(),
			Presences: func(ctx context.Context) ([]events.Message, error) {
				return broker.FactsOf(n.Store, events.StreamFleet).LastPerSubject(ctx, n.Store.Subjects().Families(events.KindNode))
			},
			Behind: func() bool {
				return answers{n}.Copy(events.StreamFleet).State != projections.CopyCurrent || n.estate.CatchingUp()
			},
			Converged: n.roster.Converged,
			Reached: func(ctx context.Context, position uint64) error {
				return n.Views.AwaitPosition(ctx, events.StreamFleet, position)
			},
			Protocol: seat.Protocol,
		},
		Parts: n.seatParts(), ExtraStartTime: n.serversStartTime, Renewed: n.renewed, Copies: n.copyReport, Twin: n.twin.found,
		Watchdog: n.Watchdog, Observe: n.Metrics.Seats(), Now: n.Now, Log: n.Log,
	})
	worker.Admission, n.pauses.Turns = n.host, n.host
	n.Started.Lasts = n.lasts
	n.inboxes.Reflect = worker.Reflecting(reflecting{agents{n}}, n.memories.LookBackTools)
}

// seatParts lists the parts of a seat, in the order in which they come up.
func (n *Node) seatParts() []part.Part {
	return append(slices.Clone(n.Parts), n.able, n.servers, n.memories, n.jobs, n.inboxes)
}

// renewed is told which seats' leases were renewed.
func (n *Node) renewed(handles []string) {
	n.inboxes.Renewed(handles)
	n.Started.Renewed()
}

// lasts implements child.Lasts. Some owners are parts of a seat, as seat:servers.
func (n *Node) lasts(owner string) (left time.Duration, known bool) {
	if lease, ok := strings.CutPrefix(owner, workerOwner); ok {
		return n.duties.Lasts(lease), true
	}
	handle, _, _ := strings.Cut(owner, ":")
	return n.host.Lasts(handle)
}

// newRoster makes what keeps this node on the company's newest revision.
func (n *Node) newRoster() *roster.Keeper {
	return roster.New(roster.Deps{
		Node: n.Config.Node.ID, Patience: n.timings().Patience(), Accept: n.AcceptRevision,
		Store: n.Store, Shell: n.shell, Cursors: n.cursors, Mail: n.mail, Views: n.Views, Copy: answers{n}.Copy,
		Watched: n.logClock.Watched, Lapsed: answers{n}.lapsed,
		Working: func(what string) func() { return n.Watchdog.Working(what, workFor) },
		Complete: func(ctx context.Context, revision uint64) {
			for _, p := range n.seatParts() {
				if updater, ok := p.(part.Updater); ok {
					updater.Applied()
				}
			}
			n.estate.Revised()
			n.host.Applied(ctx, revision)
		},
		Now: n.Now, Log: n.Log,
	})
}

// newOperator makes what carries out operators' commands.
func (n *Node) newOperator() (*operate.Operator, error) {
	bus, err := broker.NewBus(broker.BusConfig{
		Over: n.Bus, Prefix: n.Config.Stream.Prefix, Self: n.self, Moments: n.logClock, Now: n.Now, Log: n.Log,
	})
	if err != nil {
		return nil, err
	}
	n.asker = &memory.Asker{Here: n.memories, Self: n.self, Bus: bus, Seen: answers{n}.holding, Holds: n.holds}
	n.asker.Serve()
	n.written = &transcript.Collector{Here: n.transcripts, Self: n.self, Bus: bus, View: n.view}
	n.written.Serve()
	n.sandboxRouter.Serve(bus, n.self)
	n.estate.Serve(bus)
	n.bus = bus
	n.learns()
	n.lastPass().Serve()
	n.seatBlocked().Serve()
	n.expireOnHolder().Serve()
	return operate.New(operate.Deps{
		LogServers: n.newLogServers(),

		Self: n.self, Bus: bus, Host: n.host, Store: n.Store, Shell: n.shell, Views: n.Views,
		Copy: answers{n}.Copy, Company: n.roster.Current, Lapsed: answers{n}.lapsed, Unseen: n.logClock.UnseenFor, Retire: n.retire.Retire,
		Progress: n.progress, Mail: answers{n}, Memories: n.memories, Pauses: n.pauses, Jobs: n.jobAccess(), Now: n.Now, Log: n.Log,
	}), nil
}

// progress logs what a shutdown or a drain still waits for, once for each change.
func (n *Node) progress(left map[string]string) {
	if len(left) == 0 {
		n.Log.Info("node_emptied")
		return
	}
	waits := make([]string, 0, len(left))
	for handle, why := range left {
		waits = append(waits, handle+": "+why)
	}
	slices.Sort(waits)
	n.Log.Info("node_emptying", "seats", len(left), "waiting", strings.Join(waits[:min(len(waits), 10)], "; "))
}

func (n *Node) view(fn func(projections.Reader) error) error {
	return n.Views.View(func(v projections.View) error { return fn(v) })
}

// parts lists what runs beside the host.
func (n *Node) parts() []func(context.Context) error {
	parts := []func(context.Context) error{
		n.runLogClock,
		n.fencer.Run,
		func(ctx context.Context) error {
			return n.marks().Run(ctx, func(err error) { n.Log.Warn("stream_mark_failed", "err", err) })
		},
		n.able.run,
		n.memories.Run,
		n.meter.Run,
		n.transcripts.Run,
		n.localSandboxes.Run,
		n.waiter.Run,
		n.jobRetirer.Run,
		n.jobs.Run,
		n.slack.Outbox.Run,
		n.inboxes.Run,
		n.Started.ReuseKeepers,
		n.roster.Run,
		n.posture.Run,
		n.estate.Run,
		n.operator.Run,
	}
	if slices.Contains(n.Config.Node.Roles, roleWorkers) {
		parts = append(parts, n.runDuties)
	}
	if n.Config.Clustered() {
		parts = append(parts, n.twin.await, func(ctx context.Context) error { return watchCopies(ctx, n.Store, n.nodeIDs, n.Log) })
	}
	if n.Metrics != nil && n.operator.LogServers.Wanted > 1 {
		parts = append(parts, n.operator.LogServers.Run)
	}
	if n.Hooks != nil {
		parts = append(parts, n.serveHooks)
	}
	if n.Gateway != nil {
		parts = append(parts, n.Gateway.Serve)
	}
	for _, st := range followed {
		parts = append(parts, func(ctx context.Context) error {
			return n.Views.Project(ctx, &viewSource{n: n, stream: st}, st)
		})
	}
	if n.API != nil {
		handler := n.handler()
		parts = append(parts, func(ctx context.Context) error { return graph.Serve(ctx, n.API.Listener, handler, n.Log) })
	}
	return parts
}

// NotReady implements graph.Readiness. A node is ready when the broker answers, its
// views are in service and have caught up once, and it has its presence. A view that falls
// behind later still answers, and says so.
func (n *Node) NotReady() []string {
	var missing []string
	for _, st := range followed {
		if c := n.Views.Copy(st); c.State == projections.CopyOutOfService || c.State == projections.CopyRebuilding {
			missing = append(missing, notServed(c))
		}
	}
	select {
	case <-n.Views.Ready():
	default:
		missing = append(missing, "the read model has not caught up with the log yet")
	}
	if !n.Store.Connected() {
		missing = append(missing, "the broker is not connected")
	} else if n.logClock.Silence() > n.Store.LeaseTTL() { // longer than an election takes
		missing = append(missing, "the log does not answer: most of the servers that carry it must run and reach each other")
	}
	if n.StoreStopped != nil && n.StoreStopped() {
		missing = append(missing, "the broker in this node refuses writes to the log: make room on the disk of its data directory, then restart the node")
	}
	if err := n.host.Ready(); err != nil {
		missing = append(missing, err.Error())
	}
	return missing
}

// notServed says why a copy cannot answer. An error is left to the node's log: it may name seats, and /ready asks for no token.
func notServed(c projections.Copy) string {
	why := "the node's log says why"
	if c.Why == projections.StillReading {
		why = c.Why
		if c.LagKnown {
			why += ", " + plain.Count(c.Lag, "event") + " left"
		}
	}
	return fmt.Sprintf("the read model of %s is %s: %s", c.Stream, strings.ToLower(strings.ReplaceAll(string(c.State), "_", " ")), why)
}
