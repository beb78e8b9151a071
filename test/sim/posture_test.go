package sim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// postures is what the world keeps about revisions that fail, and about the passes of its integrations.
type postures struct {
	// For the driver's goroutine alone.
	edits  int  // of the company document
	healed bool // the integration is removed, so that the log can come to rest

	newest sync.Map // of *newestPass, by kind: each has its own lease
}

type newestPass struct {
	mu              sync.Mutex
	epoch, revision uint64
}

// integrationKeys gives the company an integration in the scripts where revisions fail.
func (w *world) integrationKeys() string {
	if w.postures.healed || !slices.ContainsFunc(w.script.Steps, func(s sim.Step) bool { return s.Do == sim.Unreadable }) {
		return ""
	}
	return fmt.Sprintf("integrations: {accounts: {exec: [simulated, v%d], every: 15s}}\n", w.postures.edits)
}

// unreadable applies a revision that fails on one node, or on all.
func (w *world) unreadable(s sim.Step) {
	for id, p := range w.nodes {
		if (s.Node == "" || s.Node == id) && p.Up() != nil {
			p.rejects.Add(1)
			w.after(s.For, func() { p.rejects.Add(-1) })
		}
	}
	w.postures.edits++
	w.apply()
}

func (p *process) acceptRevision(revision uint64) error {
	if p.rejects.Load() > 0 {
		return errors.New("this node cannot read it")
	}
	p.w.judge.Adopted(p.Self, revision, time.Now())
	return nil
}

// integrate is a pass. It must never act once a later one has begun, nor on an
// older company than the pass before. Nodes that the script freezes are exempt:
// a real program is killed by its keeper then, which is not simulated.
func (p *process) integrate(ctx context.Context, kind string, revision, epoch uint64) ([]events.PassFinding, error) {
	entry, _ := p.w.postures.newest.LoadOrStore(kind, &newestPass{})
	w, newest := p.w, entry.(*newestPass)
	for range 1 + drawFor(w.script.Seed, "pass", int(epoch)).IntN(40) {
		if p.gate.wait(); p.dead.Load() || ctx.Err() != nil {
			return nil, errNobody
		}
		newest.mu.Lock()
		if (epoch < newest.epoch || revision < newest.revision) && !p.everFrozen.Load() {
			w.fault("%s runs pass %d of %s on revision %d, after pass %d on revision %d", p.Self, epoch, kind, revision, newest.epoch, newest.revision)
		}
		newest.epoch, newest.revision = max(newest.epoch, epoch), max(newest.revision, revision)
		newest.mu.Unlock()
		_ = pass(ctx, time.Second)
	}
	w.answered(sim.Unreadable, nil)
	return []events.PassFinding{{Problem: fmt.Sprint("revision ", revision)}}, nil
}
