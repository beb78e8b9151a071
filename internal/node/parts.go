package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// followed are the streams of which a node keeps a copy.
var followed = streams.Projected()

// assembleSeats makes the worker, the inboxes, and the host that runs seats.
func (n *Node) assembleSeats(ctx context.Context) {
	worker := n.newWorker(ctx)
	cfg := seat.Config{
		NodeID: n.Config.Node.ID, Facts: events.NodeFacts{Roles: n.Config.Node.Roles, Labels: n.Config.Node.Labels, Answers: true},
		TTL: n.Store.LeaseTTL(), SweepInterval: n.Config.Seat.SweepInterval,
		Limits: seat.Limits{
			Claim: n.Config.Seat.ClaimLimitPerSweep, Release: n.Config.Seat.ReleaseLimitPerSweep,
			Adaptive: n.Config.Seat.Limits == "adaptive",
		},
		RunsSeats: slices.Contains(n.Config.Node.Roles, events.RoleSeats), Protocol: seat.Protocol, Local: n.local(), DeadOwners: n.deadOwners(),
		Witness: n.WitnessDigest, CrashLoop: n.CrashLoop,
	}
	n.inboxes = turn.NewInboxes(worker, n.mail, n.Started, n.Log)
	n.inboxes.Watch = n.Watchdog.Watch
	n.pauses = &turn.Pauses{Inboxes: n.inboxes, View: n.Views.View}
	n.inboxes.Holds = n.pauses.Since
	n.host = seat.New(cfg, seat.Deps{
		Self: n.self, Leases: n.shell, Reporter: n.shell, Takeover: n.cursors, LogClock: n.logClock,
		Handoffs: n.shell, Gates: n.inboxes, Progress: n.progress,
		Fleet: &seat.Sighting{
			View: n.view, Subjects: n.Store.Subjects(),
			Presences: n.readPresences,
			Behind: func() bool {
				return answers{n}.Copy(events.StreamFleet).State != projections.CopyCurrent || n.modules.behind()
			},
			Converged: n.roster.Converged,
			Reached: func(ctx context.Context, position uint64) error {
				return n.Views.AwaitPosition(ctx, events.StreamFleet, position)
			},
			Protocol: seat.Protocol,
		},
		Pulses: n.pulses(), Quick: n.quick, Pulsed: n.Started.Pulsed,
		Sleep: n.newSleepWatch(), UpAsleep: n.upAsleep(),
		Parts: n.seatParts(), Preload: n.modules.preload(),
		ExtraStartTime: n.serversStartTime, Renewed: n.renewed, Copies: n.copyReport, Twin: n.twin.found,
		Watchdog: n.Watchdog, Observe: n.Metrics.Seats(), Now: n.Now, Log: n.Log,
	})
	worker.Admission, n.pauses.Turns = n.host, n.host
	n.inboxes.Sleepers = n.host
	n.Started.Lasts, n.Started.Fresh = n.lasts, n.fresh
	for _, m := range n.modules {
		if programs := m.worker.programs; programs != nil {
			n.inboxes.Programs = programs
		}
		if r := m.worker.reflecting; r != nil { // Reflecting copies the worker, so it comes last
			n.inboxes.Reflect = worker.Reflecting(r, r.memories.LookBackTools)
		}
	}
}

// seatParts lists the parts of a seat, in the order in which they come up.
func (n *Node) seatParts() []component.Part {
	return slices.Concat(n.Parts, n.modules.parts(), []component.Part{n.inboxes})
}

// copyReport is what the node's presence says of its copies of the fleet's data.
func (n *Node) copyReport() (r seat.CopyReport) {
	n.modules.report(&r)
	for _, st := range followed {
		if n.Views.Copy(st).State != projections.CopyCurrent {
			r.Lagging++
		}
	}
	return r
}

// renewed is told which seats' leases were renewed.
func (n *Node) renewed(handles []string) {
	n.inboxes.Renewed(handles)
	n.Started.Renewed()
}

// lasts implements subprocess.Lasts. Some owners are parts of a seat, as seat:servers.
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
			n.modules.revised()
			n.inboxes.Applied()
			n.inboxes.Revised()
			n.rousePollers() //nolint:contextcheck // a seat wakes under the node's context
			n.host.Applied(ctx, revision)
		},
		Now: n.Now, Log: n.Log,
	})
}

// newOperator makes what carries out operators' commands.
func (n *Node) newOperator() *admin.Operator {
	deps := admin.Deps{
		Self: n.self, Bus: n.bus, Host: n.host, Store: n.Store, Shell: n.shell, Views: n.Views,
		Inboxes: newInboxReader(n), Stored: n.mail.Waiting, ChannelErrors: n.modules.channelErrors,
		Copy: answers{n}.Copy, Company: n.roster.Current, Lapsed: answers{n}.lapsed, Unseen: n.logClock.UnseenFor,
		Progress: n.progress, Mail: newInboxReader(n), Pauses: n.pauses, Now: n.Now, Log: n.Log,
	}
	n.modules.operator(&deps)
	return admin.New(deps)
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

// company returns the company in force here, which is empty until the fleet has one.
func (n *Node) company() company.Company {
	c, _ := n.roster.Current()
	return c
}

// loops lists what runs beside the host.
func (n *Node) loops() []task {
	loops := append(n.modules.loops(),
		n.runLogClock,
		func(ctx context.Context) error {
			return n.marks().Run(ctx, func(err error) { n.Log.Warn("stream_mark_failed", "err", err) })
		},
		n.inboxes.Run,
		n.Started.ReuseKeepers,
		n.roster.Run,
		n.operator.Run,
	)
	if slices.Contains(n.Config.Node.Roles, roleWorkers) {
		loops = append(loops, n.runDuties)
	}
	if n.Gateway != nil {
		loops = append(loops, n.Gateway.Serve)
	}
	for _, st := range followed {
		loops = append(loops, func(ctx context.Context) error {
			return n.Views.Project(ctx, &viewSource{n: n, stream: st}, st)
		})
	}
	if n.API != nil {
		handler := n.handler()
		loops = append(loops, func(ctx context.Context) error { return graph.Serve(ctx, n.API.Listener, handler, n.Log) })
	}
	return loops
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
			why += ", " + display.Count(c.Lag, "event") + " left"
		}
	}
	return fmt.Sprintf("the read model of %s is %s: %s", c.Stream, strings.ToLower(strings.ReplaceAll(string(c.State), "_", " ")), why)
}
