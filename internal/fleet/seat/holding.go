package seat

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// holdings are the seats that this node has the lease of: which they are, and whether
// a turn may start or go on.
type holdings struct {
	cfg  Config
	deps Deps
	log  *slog.Logger

	withdrawn atomic.Bool // see Host.SetPosture
	locks     sync.Map    // of seatLock, by handle
	gating    sync.Mutex  // held while a nap's holds change or move to the inbox; taken before mu

	mu     sync.Mutex // guards what follows; never held while calling out
	held   map[string]*holding
	failed map[string]time.Time // seats that could not be brought up here, and when
	pulse  pulse
	// unpaused is broadcast when the pulse is renewed, when a tenure is lost, and around a teardown.
	unpaused sync.Cond
}

// handles lists the seats held in any phase, sorted. The caller holds x.mu.
func (x *holdings) handles() []string {
	return slices.Sorted(maps.Keys(x.held))
}

// phases returns the phase of each seat that is not absent. A seat whose tenure the log has ended is
// left out: the lease is another node's or free, and costs this one no room, even while its teardown fails.
func (x *holdings) phases() map[string]phase {
	x.mu.Lock()
	defer x.mu.Unlock()
	phases := make(map[string]phase, len(x.held))
	for handle, s := range x.held {
		if !s.refused {
			phases[handle] = s.phase
		}
	}
	return phases
}

// Held lists the seats this node runs: those it has the lease of and tears
// nothing down on (O1).
func (x *holdings) Held() []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.DeleteFunc(x.handles(), func(handle string) bool {
		p := x.held[handle].phase
		return p == undead || p == letGo
	})
}

// Has reports whether this node has the seat's lease, as it knew at its last heartbeat.
func (x *holdings) Has(handle string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	return ok && !s.over && s.phase != letGo
}

// Lasts returns how long the seat's lease is good for without a further renewal. held is false if
// this node does not have the lease.
func (x *holdings) Lasts(handle string) (left time.Duration, held bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	if !ok || s.over || s.phase == letGo {
		return 0, false
	}
	return x.cfg.TTL - clock.HolderElapsed(s.good, x.deps.Now()), true
}

// Unproven says how long each seat's teardown has been failing, by handle; it
// is empty in a working system (O3).
func (x *holdings) Unproven() map[string]time.Duration {
	x.mu.Lock()
	defer x.mu.Unlock()
	now, out := x.deps.Now(), map[string]time.Duration{}
	for handle, s := range x.held {
		if s.phase == undead {
			out[handle] = clock.HolderElapsed(s.unproven, now)
		}
	}
	return out
}

// stuck says whether this node still has the seat from a tenure that is over, or that it cannot end.
func (x *holdings) stuck(handle string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	return ok && (s.over || s.phase == undead || s.phase == letGo)
}

// renewed records a renewal that succeeded. It returns false if this node has let the tenure go
// meanwhile.
func (x *holdings) renewed(t commands.Tenure, sent clock.Instant) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[t.Lease.ID]
	if !ok || s.tenure.Epoch != t.Epoch {
		return false
	}
	s.tenure.Last, s.good, s.unrenewed = t.Last, sent, false
	// A renewal whose answer was held up by an outage proves the past, not the present.
	if s.stale && clock.HolderElapsed(sent, x.deps.Now()) <= x.cfg.Heartbeat() {
		s.stale = false
		x.log.Info(logAdmissionBack, keySeat, t.Lease.ID, keyEpoch, t.Epoch)
	}
	return true
}

// renewalFailed stops new turns until a renewal succeeds (A2).
func (x *holdings) renewalFailed(t commands.Tenure) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s, ok := x.held[t.Lease.ID]; ok && s.tenure.Lease == t.Lease && s.tenure.Epoch == t.Epoch {
		s.unrenewed = true
	}
}

// startLeaving stops new turns at once, before the teardown begins. It returns the epoch of the tenure
// that leaves, and false if the seat is not held. epoch 0 means the present tenure.
func (x *holdings) startLeaving(handle string, epoch uint64, reason events.Reason) (uint64, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	if !ok || s.phase != held || s.over || epoch != 0 && epoch != s.tenure.Epoch {
		return 0, false
	}
	s.leave(component.Voluntary, reason)
	return s.tenure.Epoch, true
}

func (x *holdings) endMove(handle string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s, ok := x.held[handle]; ok {
		s.moving = false
	}
}

// lock returns the seat's lock. Locks are never removed: there is one for each seat that this process
// ever held.
func (x *holdings) lock(handle string) seatLock {
	l, _ := x.locks.LoadOrStore(handle, make(seatLock, 1))
	return l.(seatLock)
}

// seatLock is held while a part comes up or goes down, perhaps for minutes: only work on the same seat
// may wait for it.
type seatLock chan struct{}

func (l seatLock) Lock()   { l <- struct{}{} }
func (l seatLock) Unlock() { <-l }

func (l seatLock) TryLock() bool {
	select {
	case l <- struct{}{}:
		return true
	default:
		return false
	}
}
