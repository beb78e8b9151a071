package seat

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// A process is proven dead by the secret of its witness, and by nothing else that its peers could notice: a closed
// connection looks the same behind a firewall. Nodes act on the proof only once their view has it as a node-ended.

const (
	// endAgain is the pause before an end is recorded again, as while FLEET elects a leader. After an end,
	// it also takes the place of catchUpPoll.
	endAgain = 20 * time.Millisecond
	// endedBatch is the least size of the first batch of claims after an end. Smaller ones would
	// let the last of many seats wait for the round trips of each.
	endedBatch = 128
)

// Ended takes in a secret that a witness has revealed, and records that its node has ended. Every node then sweeps at once.
// A secret that no presence has the digest of is ignored. Ended keeps trying until ctx ends, and for at most a TTL,
// after which the leases lapse anyway. It is safe for concurrent use.
func (h *Host) Ended(ctx context.Context, secret string) error {
	ctx, cancel := context.WithTimeout(ctx, h.cfg.TTL)
	defer cancel()

	var owner events.Incarnation // kept, because the node's next process may take the presence meanwhile
	for {
		var err error
		if owner == "" {
			owner, err = h.deps.Fleet.Witnessed(ctx, events.WitnessDigest(secret))
		}
		if owner != "" {
			err = h.deps.Leases.EndNode(ctx, owner, secret)
		}
		if err == nil {
			return nil
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("record the end of a node: %w", err)
		case <-time.After(endAgain):
		}
	}
}

// hearEnd asks for a pass when a pulse is revoked or a process has ended, and again when a claim that it had sent is stored after its end.
func (h *Host) hearEnd(r events.Recorded) {
	switch e := r.Event.(type) {
	case events.NodeEnded:
		h.lastEnd.Store(&projections.ProcessEnd{Owner: e.Owner, Position: r.Seq})
		if r.Meta.Source == h.deps.Self {
			h.log.Info(logEndRecorded, "ended", e.Owner)
		}
		poke(h.regain)
	case events.PulseRevoked:
		h.lastEnd.Store(&projections.ProcessEnd{Position: r.Seq})
		if r.Meta.Source == h.deps.Self {
			h.log.Warn(logPulseRevoked, keyOwner, e.Owner, "silent_for", e.Unseen.Duration(), "do", "see whether that node runs and reaches the others; any quick seats that it has move now")
		}
		poke(h.regain)
	case events.LeaseClaimed:
		if end := h.lastEnd.Load(); end != nil && end.Owner == e.Owner {
			poke(h.regain)
		}
	}
}

// afterEnd reports whether a process or a pulse has ended within the last TTL. A pass that fails in this time is soon repeated,
// because the log often elects its leaders then.
func (h *Host) afterEnd() bool {
	end := h.lastEnd.Load()
	if end == nil {
		return false
	}
	age, _ := h.deps.LogClock.UnseenFor(end.Position)

	return age < h.cfg.TTL
}

// widenAfterEnd lets the first claims after each end begin with a large batch.
func (w *sweeper) widenAfterEnd() {
	if end := w.lastEnd.Load(); end != w.widenedFor && w.cfg.Limits.Adaptive && w.afterEnd() {
		w.widenedFor = end
		w.batch = max(w.batch, endedBatch)
	}
}

// EndedFor reports whether the view has the proof that a process has ended. age is how old that proof is at least,
// by the log clock. While the view does not serve, no process is known to have ended.
func (h *Host) EndedFor(owner events.Incarnation) (age time.Duration, ended bool) {
	position := h.deps.endOf(owner)
	if position == 0 {
		return 0, false
	}
	age, _ = h.deps.LogClock.UnseenFor(position)

	return age, true
}

// NodeEndedFor is EndedFor for the process that has a node's presence. It is false again once the node has restarted.
func (h *Host) NodeEndedFor(id string) (age time.Duration, ended bool) {
	n, err := h.deps.Fleet.Node(id)
	if err != nil || n.Holder == nil {
		return 0, false
	}
	return h.EndedFor(n.Holder.Owner)
}

// EndOf implements commands.Ends.
func (h *Host) EndOf(owner events.Incarnation) uint64 { return h.deps.endOf(owner) }

func (d Deps) endOf(owner events.Incarnation) uint64 {
	n, err := d.Fleet.Node(owner.NodeID())
	if err != nil {
		return 0
	}
	return n.EndOf(owner).Position
}

// Node implements Fleet.
func (s *Sighting) Node(id string) (n projections.Node, err error) {
	err = s.View(func(r projections.Reader) (err error) {
		n, _, err = r.Node(id)
		return err
	})
	return n, err
}

// Witnessed implements Fleet. It asks the view first, which answers also while the log does not.
func (s *Sighting) Witnessed(ctx context.Context, digest string) (events.Incarnation, error) {
	var fleet projections.Fleet
	_ = s.View(func(r projections.Reader) (err error) { // without the view, the log tells
		fleet, err = r.Fleet()
		return err
	})
	for _, n := range fleet.Nodes {
		if n.Holder != nil && n.Witness == digest {
			return n.Holder.Owner, nil
		}
	}

	presences, err := s.presences(ctx)
	if err != nil {
		return "", err
	}
	for _, p := range presences {
		if p.Facts.Witness == digest {
			return p.author, nil
		}
	}

	return "", nil
}
