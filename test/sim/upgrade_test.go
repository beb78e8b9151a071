package sim_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/test/sim"
)

// builds is which nodes run a release below the floor, and what FLEET says of them.
type builds struct {
	old map[string]bool // by node id, for its next start; the driver's

	// The rest belongs to the goroutine that watches FLEET.
	level int
	late  map[string]uint64 // by seat: the epoch that an old build claimed after the upgrade
}

// chooseLevel starts the fleet at the highest level, unless the script has nodes of a release below the floor.
func (w *world) chooseLevel(t *testing.T) {
	w.builds.old, w.builds.late = map[string]bool{}, map[string]uint64{}
	for _, s := range w.script.Steps {
		if s.Do == sim.Build && s.At == 0 {
			w.builds.old[s.Node] = s.How == "old"
		}
	}
	if slices.ContainsFunc(w.script.Steps, func(s sim.Step) bool { return s.Do == sim.Build }) {
		leveltest.Found(t, w.f.Conn, leveltest.OlderLevel)
		w.superviseStarts()
	} else {
		leveltest.Raise(t, w.f.Conn)
	}
}

// superviseStarts starts each node again that has refused to run beside an older one, as Kubernetes would.
func (w *world) superviseStarts() {
	for _, id := range slices.Sorted(maps.Keys(w.nodes)) {
		if p := w.nodes[id]; !p.running() && !p.dead.Load() && errcode.Is(p.Stop(), errcode.OlderNode) {
			w.boot(id)
		}
	}
	w.after(3*time.Second, w.superviseStarts)
}

// upgraded reports whether the fleet has reached the floor, which has every feature that a script uses.
func (w *world) upgraded() bool {
	now, err := broker.FleetLevel(w.ctx, w.f.Conn)
	return err == nil && now >= level.Floor
}

// upgrade asks a node of this build to raise the level from the floor to the highest.
func (w *world) upgrade() {
	for _, p := range slices.Backward(w.all) {
		if n := p.Up(); n != nil && p.running() && !p.old {
			w.acts.Go(func() {
				_, err := n.Operator().Operate(w.ctx, byScript, operation.UpgradeFleet{})
				w.answered(sim.Upgrade, err)
			})
			return
		}
	}
}

// retireOldBuilds stops the nodes of the older release. They come back on this build.
func (w *world) retireOldBuilds() {
	clear(w.builds.old)
	for _, p := range w.all {
		if p.old {
			w.acts.Go(func() { _ = p.Stop() })
		}
	}
}

// checkLevel checks a stored event against the fleet's level.
func (w *world) checkLevel(r events.Recorded) {
	switch b := &w.builds; e := r.Event.(type) {
	case events.CompanyApplied:
		if e.Level < b.level {
			w.fault("revision %d lowers the feature level", e.Revision)
		}
		b.level = e.Level
	case events.LeaseClaimed:
		if e.Level >= level.Floor && b.level < level.Floor {
			w.fault("%s claimed %s before the fleet had reached the floor", e.Owner, e.Lease)
		}
		if e.Lease.Kind == events.KindSeat && e.Level < b.level {
			b.late[e.Lease.ID] = e.Epoch
		}
	case events.SeatEstablished:
		if b.late[e.Handle] == e.Epoch {
			w.fault("%s, of an old build, took %s after the upgrade", e.Owner, e.Handle)
		}
	}
}
