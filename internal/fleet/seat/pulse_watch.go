package seat

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A pulseWatch revokes the pulses of silent peers. What it hears only tells it when to try: each revocation is decided on
// the leader's answer, by the log clock.
type pulseWatch struct {
	*Host

	heardMu sync.Mutex
	heard   map[string]aggregates.Lease // of the peers, by node id
}

// run watches until ctx ends.
func (w *pulseWatch) run(ctx context.Context) {
	w.heard = map[string]aggregates.Lease{}
	var following sync.WaitGroup
	defer following.Wait()
	following.Go(func() {
		for again := true; again; again = retry.Sleep(ctx, time.Second) {
			_ = w.deps.Pulses.Follow(ctx, w.hear) // meanwhile each pulse is read whenever it looks lapsed
		}
	})

	for pause := events.PulseTTL / beatsPerPulse; retry.Sleep(ctx, pause); {
		w.heardMu.Lock()
		pulses := maps.Clone(w.heard)
		w.heardMu.Unlock()

		pause = events.PulseTTL
		for node, pulse := range pulses {
			if pulse.Status == aggregates.LeaseHeld {
				pause = sooner(pause, w.check(ctx, node, pulse), true)
			}
		}
	}
}

func (w *pulseWatch) hear(r events.Recorded) {
	pulse := aggregates.EvolveLease(aggregates.Lease{}, r.Seq, r.Event)
	if node := events.NodeIn(r.Subject); node == w.cfg.NodeID {
		w.overhear(pulse)
	} else {
		w.note(node, pulse)
	}
}

func (w *pulseWatch) note(node string, pulse aggregates.Lease) {
	w.heardMu.Lock()
	defer w.heardMu.Unlock()
	if pulse.Last >= w.heard[node].Last {
		w.heard[node] = pulse
	}
}

// check revokes a pulse if it has lapsed, and returns when to check it again.
func (w *pulseWatch) check(ctx context.Context, node string, pulse aggregates.Lease) time.Duration {
	if wait, _ := w.deps.LogClock.Earliest(pulse.Last, pulse.TTL); wait > 0 {
		return wait
	}
	if w.EndOf(pulse.Owner) != 0 { // its seats are free already
		w.note(node, aggregates.Lease{Last: pulse.Last})
		return events.PulseTTL
	}
	if _, blamed := w.silence(pulse.Last); !blamed {
		return 0
	}

	now, err := w.deps.Leases.RevokePulse(ctx, node, w.silence)
	if err == nil {
		w.note(node, now)
	} else if ctx.Err() == nil && !errors.Is(err, events.ErrConflict) {
		w.log.Warn(logSweepFailed, "what", "revoke the pulse of "+node, keyErr, err)
		return passAgain
	}

	return 0
}

// silence is the age of a pulse's newest event. It is unknown while the fault may be the log's, or this node's.
func (w *pulseWatch) silence(seq uint64) (time.Duration, bool) {
	age, known := w.deps.LogClock.UnseenFor(seq)
	w.mu.Lock()
	defer w.mu.Unlock()

	return age, known && w.pulse.blames(age, w.deps.Now())
}

// revocationOf implements commands.Revocations by the view.
func (h *Host) revocationOf(node string, pulse uint64) uint64 {
	n, err := h.deps.Fleet.Node(node)
	if err != nil || !n.Revoked.Frees(pulse) {
		return 0
	}
	return n.Revoked.Position
}
