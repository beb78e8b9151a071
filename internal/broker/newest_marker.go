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
}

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
		r.msg, r.err = store.Stream(st).Last(asking, markerFilterOf(store, st))
		cancel()
		close(r.done)
	}
}
