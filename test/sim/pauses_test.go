package sim_test

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// pauses are what a process has heard of people's pauses. Once it has heard of one, a turn
// that is under way may go on, and no other may begin (H3).
type pauses struct {
	mu     sync.Mutex
	since  map[string]time.Time // when it heard that the seat is paused; guarded by mu
	free   map[string]time.Time // since when it has had a seat, or one of its conversations, without a turn; guarded by mu
	newest uint64               // position of the newest pause that it has heard of; guarded by mu
}

// resuming ends the pauses that the batch resumes before the process sees it, because a turn may begin while the process
// is still handling the batch.
func (p *pauses) resuming(s events.Subjects, batch []events.Message) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.since) == 0 {
		return
	}
	for _, msg := range batch {
		r, _ := events.Decode(s, msg) // the world's own reader reports errors
		if e, is := r.Event.(events.SeatResumed); is {
			delete(p.since, e.Handle)
		}
	}
}

// heard takes in events that the process was told of, and returns the seats whose turns are to stop now.
func (p *pauses) heard(s events.Subjects, batch []events.Message) (stop []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, msg := range batch {
		r, err := events.Decode(s, msg)
		if err != nil {
			continue // the world's own reader says so
		}
		switch e := r.Event.(type) {
		case events.SeatPaused:
			if p.since[e.Handle].IsZero() {
				p.since[e.Handle] = time.Now()
			}
			if e.StopTurn && msg.Seq > p.newest {
				stop = append(stop, e.Handle)
			}
			p.newest = max(p.newest, msg.Seq)
		case events.SeatResumed: // its pause may be in the same batch
			delete(p.since, e.Handle)
		}
	}
	return stop
}

// idle notes that no turn runs on a seat now, or in a lane of it.
func (p *pauses) idle(lane string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free[lane] = time.Now()
}

// laneOf names the turns that have to end before that one is admitted: those of its conversation, or of its seat.
func (w *world) laneOf(d sim.Deed) string {
	switch {
	case !w.wide(d.Seat):
		return d.Seat
	case d.Conversation == "":
		return fmt.Sprint(d.Seat, " mail ", d.Mails)
	}
	return d.Seat + " conversation " + d.Conversation
}

// checkPause checks that a turn was not admitted after its process had heard of a pause. It was if the seat came up
// since, its lane became free, or its mail arrived. The caller calls done when the turn ends.
func (a agent) checkPause(d sim.Deed) (done func()) {
	p, lane := &a.p.pauses, a.p.w.laneOf(d)
	var arrived time.Time
	if len(d.Seqs) > 0 {
		arrived = a.p.w.mailAt(d.Seqs[0]).stored
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if since, paused := p.since[d.Seat]; paused && slices.ContainsFunc([]time.Time{p.free[d.Seat], p.free[lane], arrived}, since.Before) {
		a.p.w.fault("%v, and %s has known since %s that a person paused the seat", d, d.Owner, since.UTC().Format("15:04:05.000"))
	}
	return func() { p.idle(lane) }
}
