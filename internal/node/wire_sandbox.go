package node

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

const (
	dutySandboxWaiter = "sandbox-waiter"
	// sandboxesDir and cachesDir are beside the seats' folders. No handle starts with an underscore.
	sandboxesDir = "_sandboxes"
	cachesDir    = "_caches"
)

// wireSandboxes runs the sandboxes of jobs, and the duty that polls them.
func (n *Node) wireSandboxes(
	meter *meter.Meter, erased func(ctx context.Context, seat string) (uint64, error),
) (sandbox.Provider, *sandbox.Fleet, *sandbox.Router, module) {
	reader := jobstore.Reader{Store: n.Store}
	cfg := sandbox.LocalConfig{Secrets: n.secret, Isolation: n.isolation().Sandbox, Send: n.shell.Send, InUse: reader.InUse, Log: n.Log}
	cfg.Counted = chargeLaunch(reader, meter.LaunchCorrected)
	cfg.Erased = erased

	if n.SeatsDir != "" {
		cfg.Dir, cfg.DataDir = filepath.Join(n.SeatsDir, sandboxesDir), filepath.Dir(n.SeatsDir)
		cfg.CacheDir = filepath.Join(n.SeatsDir, cachesDir)
	}
	local := sandbox.NewLocal(cfg)
	fleet := n.sandboxFleet(local, reader)
	absences := &sandbox.Absences{MaxGap: n.Store.LeaseTTL()/3 + 2*n.Config.Seat.SweepInterval, Watched: n.logClock.Watched}
	fleet.Absence = n.seenAbsent(absences)

	router := &sandbox.Router{Local: fleet.Host, Program: sandbox.Program{Secrets: n.secret}, LeaseTTL: n.Store.LeaseTTL(), Gone: n.goneFor(fleet)}
	router.ReadLocal = fleet.Host.Read
	sandboxes := n.Sandboxes
	if sandboxes == nil {
		sandboxes = router
	}
	waiter := coding.NewWaiter(coding.WaiterDeps{
		Reader: reader, Sandboxes: sandboxes, Send: n.shell.Send, Log: n.Log, Absence: router.Absence,
		Counted: chargeLaunch(reader, meter.LaunchPolled),
		Polled:  func(s sandbox.State) { n.Metrics.SandboxPolled(string(s)) },
	})

	return sandboxes, fleet, router, module{
		loops:     []task{local.Run, waiter.Run},
		preflight: n.checkSandbox,
		presence:  absences.Saw,
		forget:    func(ctx context.Context, _ finder.Set) error { return local.DropErasedCaches(ctx) },
		duties:    []duty.Duty{{Name: dutySandboxWaiter, Every: waiter.Interval(), Tick: waiter.Tick}},
		peers:     []func(){func() { router.Serve(n.bus, n.self) }, func() { fleet.Serve(n.bus) }},
	}
}

// chargeLaunch returns a function that charges a count to the launch's seat and party.
func chargeLaunch(reader jobstore.Reader, charge func(ctx context.Context, seat, id, party string, count budget.Count) error) sandbox.Charge {
	return func(ctx context.Context, ref sandbox.Ref, count budget.Count) error {
		j, err := reader.Get(ctx, ref.Seat, ref.Job)
		if err != nil && !errcode.Is(err, errcode.UnknownJob) { // the job of an erased customer is charged without her
			return err
		}

		return charge(ctx, ref.Seat, launchName(ref), j.Baggage.Party, count)
	}
}

// readPresences returns the newest events of all presences, and shows them to the modules.
func (n *Node) readPresences(ctx context.Context) ([]events.Message, error) {
	msgs, err := broker.FactsOf(n.Store, events.StreamFleet).LastPerSubject(ctx, n.Store.Subjects().Families(events.KindNode))
	if err != nil {
		return nil, err
	}

	n.modules.sawPresences(msgs)

	return msgs, nil
}

// seenAbsent returns a function that tells how long this process has seen a node be absent. It asks the event log's leader for a
// newer event first.
func (n *Node) seenAbsent(absences *sandbox.Absences) func(ctx context.Context, node string) (time.Duration, error) {
	return func(ctx context.Context, node string) (time.Duration, error) {
		presence, err := n.shell.Lease(ctx, events.NodeLease(node))
		if err != nil {
			return 0, err
		}

		absences.Saw(node, presence.Last)

		return absences.Of(node), nil
	}
}

// goneFor returns a function that tells how long ago, at least, a node last renewed or released its presence. If the node has missed
// a heartbeat, it asks the others too, because this process may have started or been frozen since.
func (n *Node) goneFor(fleet *sandbox.Fleet) func(ctx context.Context, node string) (time.Duration, error) {
	return func(ctx context.Context, node string) (time.Duration, error) {
		absent, err := fleet.Absence(ctx, node)
		if err != nil {
			return 0, err
		}
		if absent > n.Store.LeaseTTL()/2 {
			absent = max(absent, fleet.LongestAbsence(ctx, node))
		}

		return absent, nil
	}
}

// checkSandbox returns what this node lacks to hold a seat with a sandbox (H8). A placed one is checked by its host.
func (n *Node) checkSandbox(ctx context.Context, role company.Role) error {
	if role.Sandbox == nil || role.Sandbox.Placement != nil {
		return nil
	}
	return n.canHostSandbox(ctx, role.Handle, *role.Sandbox)
}

func (n *Node) canHostSandbox(ctx context.Context, handle string, spec events.SandboxSpec) error {
	if n.Sandboxes != nil || n.SandboxMachine != nil {
		return nil
	}
	return sandbox.Check(ctx, spec, n.secret, n.isolation().Sandbox(handle, spec))
}

// canRunSandbox returns an error if no node would poll a new sandbox. One that may be restarting counts.
func (n *Node) canRunSandbox(events.SandboxSpec) error {
	if slices.Contains(n.Config.Node.Roles, roleWorkers) {
		return nil
	}
	return n.view(func(r projections.Reader) error {
		fleet, err := r.Fleet()
		if err != nil || slices.ContainsFunc(fleet.Nodes, func(node projections.Node) bool {
			return node.Holder != nil && slices.Contains(node.Roles, roleWorkers) && answers{n}.livenessByTTL(node.Holder.Owner) != events.Lapsed
		}) {
			return err
		}
		return errors.New("no live node has the role workers, which watches sandboxes; add it to node.roles of one node")
	})
}
