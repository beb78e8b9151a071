package broker

import (
	"context"
	"sync"

	"github.com/seat-tenure/tenure/events"
)

// newestMarker reads the newest marker of a stream. One read answers all who asked before it began: each
// learns how the stream was after it asked.
type newestMarker struct {
	mu   sync.Mutex
	next *markerRead // for callers since the last read began; nil: none
	busy bool

	proven markerCount // used by the one goroutine that reads
}

// markerCount is the position of the newest marker of a copy that has so many.
type markerCount struct{ seq, count uint64 }

type markerRead struct {
	done chan struct{} // closed once msg and err are set
	msg  events.Message
	err  error
}

func (n *newestMarker) ask(ctx context.Context, store Store, st events.Stream) (events.Message, error) {
	n.mu.Lock()
	r := n.next
	if r == nil {
		r = &markerRead{done: make(chan struct{})}
		n.next = r
	}
	if !n.busy {
		n.busy = true
		go n.read(context.WithoutCancel(ctx), store, st) // it is not for this one alone
	}
	n.mu.Unlock()
	select {
	case <-r.done:
		return r.msg, r.err
	case <-ctx.Done():
		return events.Message{}, context.Cause(ctx)
	}
}

// read reads until no caller is left.
func (n *newestMarker) read(ctx context.Context, store Store, st events.Stream) {
	for {
		n.mu.Lock()
		r := n.next
		n.next, n.busy = nil, r != nil
		n.mu.Unlock()
		if r == nil {
			return
		}
		asking, cancel := context.WithTimeout(ctx, DefaultTimeout)
		r.msg, r.err = n.newest(asking, store.Stream(st), markerFilterOf(store, st))
		cancel()
		close(r.done)
	}
}

// newest returns the newest marker of a copy that has the known position. A cursor that passed a marker without noting it
// would take the stream for another. The leader's answer names no position, but its count of the markers does. So the
// answer stands while both are as they were, and otherwise a direct get decides, which names a position too.
func (n *newestMarker) newest(ctx context.Context, s Stream, subject string) (events.Message, error) {
	m, err := s.Last(ctx, subject)
	if _, replicated := s.(sureStream); !replicated || noAnswer(err) {
		return m, err
	}

	counts, end, doubt := s.SubjectsAt(ctx, subject)
	if doubt != nil {
		return events.Message{}, doubt
	}
	if (markerCount{m.Seq, counts[subject]}) == n.proven || counts[subject] == 0 {
		return m, err
	}

	err = until(ctx, func() (bool, error) {
		found, upTo, err := s.Newest(ctx, subject)
		if err != nil || len(found) == 0 || upTo < end {
			return false, err
		}
		m = found[0]
		n.proven = markerCount{m.Seq, counts[subject]}

		return true, nil
	})

	return m, err
}
