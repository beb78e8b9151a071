package node

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

// A module is what one capability adds to a node. Each wire_*.go has one function that returns a module. Its arguments
// are what it needs of other modules, and its other results are what they need of it; see Node.wire.
//
// Any field may be left out. Where several modules set a field, they take effect in the order of the list.
type module struct {
	// loops run as long as the node does, also while it releases its seats. One that fails stops the node.
	loops []task
	// awaitStop returns an error once the node should stop as at a signal, with all loops serving, and end with that error.
	// It returns nil when its context ends.
	awaitStop task
	// parts come up with each seat, before its inbox, and go down in reverse.
	parts []component.Part
	// preload prepares parts for many seats at once; see seat.Deps.Preload. Only one module sets it.
	preload preloader
	// sleeps says that a seat which sleeps has neither these parts nor any later ones. Only one module sets it.
	sleeps bool
	// preflight returns what this node lacks to run a seat, which it then refuses or releases (H8). It is also asked
	// about roles that are not applied yet, so it must start nothing.
	preflight func(context.Context, company.Role) error

	// worker has what the module adds to every turn.
	worker workerHooks
	// tools lists tools that every agent has. Those of seatTools follow them all.
	tools     func() []tool.Tool
	seatTools func(ctx context.Context, handle string) []tool.Tool

	// duties each run on one node of the fleet.
	duties []duty.Duty
	// maintain, retain and learn are steps of the duties that modules share. A failed step does not stop the next.
	maintain, retain, learn task
	// retiring is called, at least once, under the borrowed lease of a removed seat: after its jobs have ended, and before
	// its mail is deleted.
	retiring func(ctx context.Context, handle string)
	// forget drops what the module keeps on this node of the work that an erasure has found. It is called at least once.
	forget func(context.Context, finder.Set) error
	// aroundTick wraps the tick of every duty.
	aroundTick func(duty string, tick func(context.Context) error) func(context.Context) error
	// aroundDuties calls run, which ticks the duties and renews their leases, on a node that has the role workers.
	aroundDuties func(ctx context.Context, run task) error

	// routes are those of the hooks listener, by the first element of their path.
	routes map[string]hookRoute
	// pages are like routes, but answer their requests themselves.
	pages map[string]http.Handler
	// linkPage serves the links of notices on the API's listener, without a token. Only one module sets it.
	linkPage http.Handler
	// api, operator and metrics set what the API, operators' commands and /metrics use of the module.
	api      func(*graph.Deps)
	operator func(*admin.Deps)
	metrics  func(*metrics.State)
	// channelErrors says, by seat, why messages from or to outside do not arrive. A later module's reason wins.
	channelErrors func() map[string]string
	// peers register the methods that other nodes call. They are called before the bus runs.
	peers []func()

	// awaitStart delays the node's first sweep and first duties, for a bounded time.
	awaitStart func(context.Context)
	// revised is called when a revision of the company has been applied. It must not block.
	revised func()
	// observe is told of the events that the node's views read, some more than once. It must not block.
	observe func(events.Event)
	// decoded is observe for a module that needs the events' positions too. It is called first.
	decoded func(events.Recorded)
	// presence is told of the newest events of each node's presence, at every pass over the seats. It must not block.
	presence func(node string, seq uint64)
	// behind reports whether the module's copy of some data is catching up. The node claims no seat meanwhile.
	behind func() bool
	// report adds the state of that copy to the node's presence.
	report func(*seat.CopyReport)
	// close is called once all loops have ended, in the reverse order of the list.
	close func(context.Context)
}

type (
	task      = func(context.Context) error
	hookRoute = func(c company.Company, name string) (hook.Route, bool)
	preloader = func(context.Context, []commands.Tenure) (discard func())
	// secretReader reads one of the node's secrets through a cache.
	secretReader = func(ctx context.Context, name string) (string, error)
)

// modules are a node's capabilities. Their methods combine one field of all.
type modules []module

func (ms modules) loops() (all []task) {
	for _, m := range ms {
		all = append(all, m.loops...)
	}
	return all
}

// awaitStop calls stop once a module asks for that. wait returns its reason, or nil, after ctx has ended.
func (ms modules) awaitStop(ctx context.Context, stop func()) (wait func() error) {
	var g errgroup.Group
	for _, m := range ms {
		if m.awaitStop == nil {
			continue
		}

		g.Go(func() error {
			defer stop()
			return m.awaitStop(ctx)
		})
	}

	return g.Wait
}

func (ms modules) parts() (all []component.Part) {
	for _, m := range ms {
		all = append(all, m.parts...)
	}
	return all
}

func (ms modules) preload() preloader {
	for _, m := range ms {
		if m.preload != nil {
			return m.preload
		}
	}

	return nil
}

func (ms modules) preflight(ctx context.Context, role company.Role) error {
	for _, m := range ms {
		if m.preflight == nil {
			continue
		}
		if err := m.preflight(ctx, role); err != nil {
			return err
		}
	}
	return nil
}

func (ms modules) tools(ctx context.Context, handle string) []tool.Tool {
	var common, own []tool.Tool
	for _, m := range ms {
		if m.tools != nil {
			common = append(common, m.tools()...)
		}
		if m.seatTools != nil {
			own = append(own, m.seatTools(ctx, handle)...)
		}
	}
	return append(common, own...)
}

// duties returns the shared duties and those of the modules, with their ticks wrapped.
func (ms modules) duties(shared []duty.Duty) []duty.Duty {
	all := slices.Clone(shared)
	for _, m := range ms {
		all = append(all, m.duties...)
	}

	for _, m := range ms {
		for i, d := range all {
			if m.aroundTick != nil {
				all[i].Tick = m.aroundTick(d.Name, d.Tick)
			}
		}
	}

	return all
}

// steps returns the tick of a shared duty, which runs that step of each module.
func (ms modules) steps(of func(module) task) task {
	return func(ctx context.Context) error {
		var errs []error
		for _, m := range ms {
			if step := of(m); step != nil {
				errs = append(errs, step(ctx))
			}
		}
		return errors.Join(errs...)
	}
}

func (ms modules) retiring(ctx context.Context, handle string) {
	for _, m := range ms {
		if m.retiring != nil {
			m.retiring(ctx, handle)
		}
	}
}

// aroundDuties wraps run, the first module outermost.
func (ms modules) aroundDuties(run task) task {
	for _, m := range slices.Backward(ms) {
		if inner := run; m.aroundDuties != nil {
			run = func(ctx context.Context) error { return m.aroundDuties(ctx, inner) }
		}
	}
	return run
}

func (ms modules) routes() map[string]hookRoute {
	all := map[string]hookRoute{}
	for _, m := range ms {
		maps.Copy(all, m.routes)
	}
	return all
}

func (ms modules) pages() map[string]http.Handler {
	all := map[string]http.Handler{}
	for _, m := range ms {
		maps.Copy(all, m.pages)
	}
	return all
}

func (ms modules) api(deps *graph.Deps) {
	for _, m := range ms {
		if m.api != nil {
			m.api(deps)
		}
	}
}

func (ms modules) operator(deps *admin.Deps) {
	for _, m := range ms {
		if m.operator != nil {
			m.operator(deps)
		}
	}
}

func (ms modules) metrics(state *metrics.State) {
	for _, m := range ms {
		if m.metrics != nil {
			m.metrics(state)
		}
	}
}

func (ms modules) channelErrors() map[string]string {
	why := map[string]string{}
	for _, m := range ms {
		if m.channelErrors != nil {
			maps.Copy(why, m.channelErrors())
		}
	}
	return why
}

func (ms modules) servePeers() {
	for _, m := range ms {
		for _, serve := range m.peers {
			serve()
		}
	}
}

func (ms modules) awaitStart(ctx context.Context) {
	for _, m := range ms {
		if m.awaitStart != nil {
			m.awaitStart(ctx)
		}
	}
}

func (ms modules) revised() {
	for _, m := range ms {
		if m.revised != nil {
			m.revised()
		}
	}
}

func (ms modules) observe(r events.Recorded) {
	for i := range ms { // it runs for every event, so no module is copied
		if decoded := ms[i].decoded; decoded != nil {
			decoded(r)
		}
		if observe := ms[i].observe; observe != nil {
			observe(r.Event)
		}
	}
}

func (ms modules) sawPresences(msgs []events.Message) {
	for i := range ms {
		for _, msg := range msgs {
			if saw := ms[i].presence; saw != nil && !msg.Foreign() {
				saw(events.NodeIn(msg.Subject), msg.Seq)
			}
		}
	}
}

func (ms modules) behind() bool {
	return slices.ContainsFunc(ms, func(m module) bool { return m.behind != nil && m.behind() })
}

func (ms modules) report(r *seat.CopyReport) {
	for _, m := range ms {
		if m.report != nil {
			m.report(r)
		}
	}
}

func (ms modules) close(ctx context.Context) {
	for _, m := range slices.Backward(ms) {
		if m.close != nil {
			m.close(ctx)
		}
	}
}

func (ms modules) forget(ctx context.Context, set finder.Set) (err error) {
	for _, m := range ms {
		if m.forget != nil {
			err = errors.Join(err, m.forget(ctx, set))
		}
	}

	return err
}
