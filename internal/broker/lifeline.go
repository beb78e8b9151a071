package broker

import (
	"context"
	"sync"
	"time"
)

// lifeline ends the requests on a connection when that breaks: the client itself would wait
// for answers that were lost with it.
type lifeline struct {
	mu       sync.Mutex
	requests map[*context.CancelFunc]struct{} // under way
}

// bound limits one request in time, and to the present life of the connection.
func (l *lifeline) bound(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.requests == nil {
		l.requests = map[*context.CancelFunc]struct{}{}
	}
	l.requests[&cancel] = struct{}{}
	return ctx, func() {
		l.mu.Lock()
		delete(l.requests, &cancel)
		l.mu.Unlock()
		cancel()
	}
}

// broke ends the requests under way.
func (l *lifeline) broke() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for cancel := range l.requests {
		(*cancel)()
	}
	clear(l.requests)
}
