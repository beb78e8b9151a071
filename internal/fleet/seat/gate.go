package seat

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// The protocol gate: no seat is claimed while a live presence or seat lease is at
// a lower protocol than this build's (V1). Two builds that disagree about what a
// lease obliges them to do must not run seats of one company side by side. It
// only looks down, so the older build goes on until it has left.
//
// The gate costs nothing while no older build runs: a pass reads the view anyway, which has each
// lease's protocol. Only if the view has an older one does the gate ask the log, which alone knows
// whether that lease is still alive (V2).

// Older is a lease of a lower protocol, as the view has it.
type Older struct {
	Lease    events.Lease
	Owner    events.Incarnation
	Epoch    uint64
	Protocol int
}

// OlderError: no seat may be claimed before that lease is over (V1).
type OlderError struct{ Older }

func (e *OlderError) Error() string {
	return fmt.Sprintf("%s is held by %s at lease protocol %d, and this build is at a later one: it claims no seat before that lease is over", e.Lease, e.Owner, e.Protocol)
}

// gateTimeout bounds how long a judgement waits for the log, or for the view to reach a position. What is
// known to be over by then is remembered, so a later pass gets further.
const gateTimeout = 5 * time.Second

// ProtocolGate judges whether seats may be claimed, for all parts of a node that claim seats.
type ProtocolGate struct {
	ttl    time.Duration
	leases Leases
	clock  LogClock
	over   sync.Map // has each Older that is known to be over
}

// Judge says why no seat may be claimed while these leases of a lower protocol are
// seen: *OlderError, or an error that leaves it unknown. Presences come first.
func (g *ProtocolGate) Judge(ctx context.Context, seen []Older) error {
	if len(seen) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, gateTimeout)
	defer cancel()
	for _, o := range seen {
		if _, over := g.over.Load(o); over {
			continue
		}
		alive, err := g.alive(ctx, o)
		if err != nil {
			return fmt.Errorf("whether %s, at an older protocol, is alive: %w", o.Lease, err)
		}
		if alive {
			return &OlderError{o}
		}
		g.over.Store(o, true)
	}
	return nil
}

// alive says whether the tenure is in force and has not lapsed by the log clock;
// what no sample covers counts as alive (L6).
func (g *ProtocolGate) alive(ctx context.Context, o Older) (bool, error) {
	now, err := g.leases.Lease(ctx, o.Lease)
	if err != nil {
		return false, err
	}
	if now.Status == aggregates.LeaseFree || now.Owner != o.Owner || now.Epoch != o.Epoch {
		return false, nil
	}
	age, known := g.clock.UnseenFor(now.Last)
	return events.Judge(g.ttl, age, known) != events.Lapsed, nil
}

// ProtocolGate is the one on this node.
func (h *Host) ProtocolGate() *ProtocolGate { return &h.gate }

// gateClaim judges the gate again at a claim's own position: a node of an older
// build that came up before the claim, and after the pass looked, is seen there.
// One that came later finds the seat held.
func (h *Host) gateClaim(ctx context.Context, position uint64) error {
	// To give up costs a release and another claim, which every view that is behind must read too.
	ctx, cancel := context.WithTimeout(ctx, max(gateTimeout, h.cfg.TTL))
	defer cancel()
	seen, err := h.deps.Fleet.OlderNodes(ctx, position)
	if err != nil {
		return fmt.Errorf("judge the protocol gate at position %d: %w", position, err)
	}
	return h.gate.Judge(ctx, seen)
}

// gateOpen reports whether the gate lets this node take a seat that a handoff offers. The last pass's verdict
// decides, but an offer can come before any pass has one. If that counted as open, the source would release
// a seat that this node must not run, and that no other may have room for.
func (h *Host) gateOpen() bool {
	if h.gateKnown.Load() {
		return h.gated.Load() == nil
	}
	ctx, cancel := context.WithTimeout(h.life, gateTimeout)
	defer cancel()
	sight, err := h.deps.Fleet.Look(ctx)
	return err == nil && h.gate.Judge(ctx, sight.Older) == nil
}
