package turn

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/sagas"
)

// Pauses holds the inboxes of seats that a person paused (H3). A pause can come while the seat's
// inbox comes up: the inbox calls Since before its first turn.
type Pauses struct {
	Inboxes *Inboxes
	Turns   Stopper
	View    func(fn func(projections.View) error) error

	mu    sync.Mutex    // between a pause that comes and a seat that attaches
	heard uint64        // position of the newest pause that was told; guarded by mu
	news  chan struct{} // closed and replaced when heard grows; guarded by mu
}

// Stopper ends a seat's turn in flight, and lets its turns go on again; *seat.Host does.
type Stopper interface {
	StopTurn(handle string)
	ResumeTurns(handle string)
}

// Since applies a pause, or the end of one, that Told could not apply because the seat was not
// here yet.
func (p *Pauses) Since(handle string) error {
	p.mu.Lock() // else what is read here could undo what Told does
	defer p.mu.Unlock()
	return p.View(func(r projections.View) error {
		s, _, err := r.Seat(handle)
		switch {
		case err != nil:
		case s.Paused != nil:
			p.Inboxes.Pause(handle, s.Paused.Position, false)
		default:
			p.lift(handle)
		}
		return err
	})
}

func (p *Pauses) lift(handle string) {
	p.Inboxes.Lift(handle, func(h sagas.Holds) sagas.Holds { return h.Lift(sagas.HoldPause) })
}

// Told handles an event of FLEET. again means that Told had the event before, and that the view
// has it now. A seat that attached in between saw neither, so Told checks it again.
func (p *Pauses) Told(r events.Recorded, again bool) {
	handle := ""
	switch e := r.Event.(type) {
	case events.SeatPaused:
		handle = e.Handle
	case events.SeatResumed:
		handle = e.Handle
	default:
		return
	}
	if again {
		_ = p.Since(handle) // a view that does not serve let no seat attach
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if e, paused := r.Event.(events.SeatPaused); paused {
		p.Inboxes.Pause(handle, r.Seq, e.StopTurn)
		if e.StopTurn {
			p.Turns.StopTurn(handle)
		}
		p.hear(r.Seq)
		return
	}
	p.Turns.ResumeTurns(handle)
	p.lift(handle)
}

// hear notes that a pause was told. The caller holds p.mu.
func (p *Pauses) hear(position uint64) {
	p.heard = max(p.heard, position)
	if p.news != nil {
		close(p.news)
		p.news = nil
	}
}

// hearFor is how long a person waits for this node to read a pause in the log. A node that keeps up
// needs milliseconds, and one that does not may need minutes.
const hearFor = time.Second

// Found says what the pause at that position of FLEET found on the seat, which this node holds
// under epoch. It waits for hearFor until the pause was told here, and for as long as ctx lasts
// until a turn that it stops has ended.
func (p *Pauses) Found(ctx context.Context, handle string, epoch, position uint64) (PauseFound, error) {
	hearing, cancel := context.WithTimeout(ctx, hearFor)
	defer cancel()
	for {
		p.mu.Lock()
		heard := p.heard >= position
		if !heard && p.news == nil {
			p.news = make(chan struct{})
		}
		news := p.news
		p.mu.Unlock()
		if heard {
			return p.Inboxes.found(ctx, handle, epoch, position)
		}
		select {
		case <-hearing.Done():
			return PauseFound{}, fmt.Errorf("this node has not read the pause in the log yet: %w", context.Cause(hearing))
		case <-news:
		}
	}
}
