package sim_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/restart"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
	"github.com/seat-tenure/tenure/test/sim"
)

// process is one run of a node.
type process struct {
	*nodetest.Node
	w   *world
	old bool // it runs the previous release

	afterRemoval bool // its node had been removed when it began to start

	gate *gate // shut while it stands still
	wire *wire
	log  *ears
	api  *pipes // nil unless the script erases
	dead atomic.Bool
	pauses

	cancellations sync.Map // when it handled each, by the token of the chain

	rejects atomic.Int32 // revisions fail to apply while it is positive

	everFrozen atomic.Bool // by a step that names its node, or as the archiver

	mu      sync.Mutex
	trouble map[sim.Verb][]trouble // of hooks to come; guarded by mu

	// For the driver's goroutine alone.
	stopped, uncounted bool
	cuts, stales       int
	runs               restart.Record
	crashedInPlace     bool
}

// trouble is how something is to go wrong.
type trouble struct {
	how  string
	for_ time.Duration
}

// pruneEvery is how often renewals are pruned: often enough to meet every fault.
const pruneEvery = 20 * time.Second

// boot starts a process of that node id.
func (w *world) boot(id string) {
	p := &process{
		w: w, old: w.builds.old[id], afterRemoval: w.isExpelled(id), gate: &gate{}, trouble: map[sim.Verb][]trouble{},
		pauses: pauses{since: map[string]time.Time{}, free: map[string]time.Time{}},
	}
	nodetest.Start(w.ctx, w.f, id, func(n *nodetest.Node, g *node.Given) {
		p.Node = n // before anything of it runs
		p.wire = &wire{Store: n.Conn, p: p, turns: writes{attempts: map[tenureOf]map[uint64]int{}, admitted: map[admission]uint64{}}}
		p.log = &ears{Handler: g.Log.Handler(), p: p, heard: &heard{reran: map[string]int{}}}
		g.Log, g.Store, g.Prune = slog.New(p.log), p.wire, pruneEvery
		withPulse(g)
		p.inherit(w.nodes[id], g)
		p.connectSlack(g)
		p.serveAPI(g)
		p.connectArchive(g)

		g.Sandboxes = &w.boxes
		g.Tools = append(p.teamTools(), p.orderTool(), p.serverTool())
		if w.script.Seed%3 == 1 { // so short that timeouts race with turns, moves and crashes
			g.Config.Mailbox.AskTimeout, g.Config.Mailbox.Tick = time.Second, 2*time.Second
		}
		if p.old {
			g.Store = leveltest.Older(g.Store)
		} else {
			g.WitnessDigest = events.WitnessDigest(p.secret())
		}
		g.AcceptRevision, g.Integrate = p.acceptRevision, p.integrate
		g.Parts, g.Runner = []component.Part{tools{p}}, p.runner
		g.PartsUpAsleep = true
	})
	w.note(string(p.Self) + " starts")
	w.all = append(w.all, p)
	w.nodes[id] = p
}

// running says whether the process is there, leaving or not.
func (p *process) running() bool {
	select {
	case <-p.Ended():
		return false
	default:
		return !p.dead.Load()
	}
}

// tools are a part of each seat that goes wrong when it is to.
type tools struct{ p *process }

func (tools) Name() string                       { return "tools" }
func (tools) Warm(context.Context, string) error { return nil }

func (t tools) Up(ctx context.Context, s component.Held) error {
	defer t.p.idle(s.Tenure.Lease.ID)
	return t.meet(ctx, sim.Up)
}

func (t tools) Down(ctx context.Context, _ string, _ component.Mode) error {
	return t.meet(ctx, sim.Down)
}

func (t tools) meet(ctx context.Context, hook sim.Verb) error {
	t.p.gate.wait()
	t.p.mu.Lock()
	var x trouble
	if all := t.p.trouble[hook]; len(all) > 0 {
		x, t.p.trouble[hook] = all[0], all[1:]
	}
	t.p.mu.Unlock()
	switch x.how {
	case "fail":
		return errors.New("the hook fails")
	case "panic":
		panic("the hook panics")
	case "hang":
		return pass(ctx, x.for_)
	}
	return nil
}
