package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// maxPause bounds a pause by the node's own clock, whatever becomes of the node that asked for it.
const maxPause = time.Second

// Gate delays a node's writes during a pause. The zero value is open.
type Gate struct {
	mu       sync.Mutex
	pause    *pause // nil while open
	inFlight int
}

type pause struct {
	id      string
	timer   *time.Timer
	over    chan struct{}
	drained chan struct{} // one slot
}

// Pause closes the gate and waits for the writes in flight. It does not prolong a pause that is under way.
func (g *Gate) Pause(ctx context.Context, id string) {
	g.mu.Lock()
	if g.pause != nil {
		g.mu.Unlock()
		return
	}
	p := &pause{id, time.AfterFunc(maxPause, func() { g.Resume(id) }), make(chan struct{}), make(chan struct{}, 1)}
	g.pause = p
	busy := g.inFlight > 0
	g.mu.Unlock()
	if busy {
		select {
		case <-p.drained:
		case <-p.over:
		case <-ctx.Done():
		}
	}
}

// Resume ends the pause with that id.
func (g *Gate) Resume(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.pause; p != nil && p.id == id {
		p.timer.Stop()
		close(p.over)
		g.pause = nil
	}
}

// enter waits for one pause at most.
func (g *Gate) enter(ctx context.Context) error {
	g.mu.Lock()
	if p := g.pause; p != nil {
		g.mu.Unlock()
		select {
		case <-p.over:
		case <-ctx.Done():
			return fmt.Errorf("%w: nothing was sent: %w", events.ErrUnavailable, context.Cause(ctx))
		}
		g.mu.Lock()
	}
	g.inFlight++
	g.mu.Unlock()
	return nil
}

func (g *Gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.inFlight--; g.inFlight == 0 && g.pause != nil {
		select {
		case g.pause.drained <- struct{}{}:
		default:
		}
	}
}

// Log returns a log whose writes pass the gate.
func (g *Gate) Log(store broker.Store) GatedLog {
	return GatedLog{broker.NewLog(store), g, store.Subjects().Prefix() + ".fleet.lease."}
}

// GatedLog is a log whose writes a backup can delay. Leases never wait. Nor does mail,
// which may arrive at any time during a capture.
type GatedLog struct {
	*broker.Log
	gate   *Gate
	leases string // the prefix of their subjects
}

// Append implements commands.Log.
func (l GatedLog) Append(ctx context.Context, st events.Stream, w events.Write) (events.Receipt, error) {
	if st != events.StreamMail && !strings.HasPrefix(w.Subject, l.leases) {
		if err := l.gate.enter(ctx); err != nil {
			return events.Receipt{}, err
		}
		defer l.gate.leave()
	}
	return l.Log.Append(ctx, st, w)
}

// AppendBatch implements commands.Log.
func (l GatedLog) AppendBatch(ctx context.Context, st events.Stream, ws []events.Write) (events.Receipt, error) {
	if err := l.gate.enter(ctx); err != nil {
		return events.Receipt{}, err
	}
	defer l.gate.leave()
	return l.Log.AppendBatch(ctx, st, ws)
}

// AppendEach implements commands.Log.
func (l GatedLog) AppendEach(ctx context.Context, st events.Stream, ws []events.Write) []events.Result {
	if len(ws) > 0 && !strings.HasPrefix(ws[0].Subject, l.leases) {
		if err := l.gate.enter(ctx); err != nil {
			return slices.Repeat([]events.Result{{Err: err}}, len(ws))
		}
		defer l.gate.leave()
	}
	return l.Log.AppendEach(ctx, st, ws)
}
