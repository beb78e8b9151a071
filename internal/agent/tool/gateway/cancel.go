package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
)

const methodCancelled = "notifications/cancelled"

// inFlight holds the requests that their client can still cancel. The zero value is ready for use.
type inFlight struct {
	mu      sync.Mutex
	cancels map[*request]context.CancelFunc
}

// add returns the context of a request, and a function to call when it is answered.
func (f *inFlight) add(ctx context.Context, r *request) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancel(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cancels == nil {
		f.cancels = map[*request]context.CancelFunc{}
	}
	f.cancels[r] = cancel
	return ctx, func() {
		cancel()
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.cancels, r)
	}
}

// cancel cancels the request with this id. The clients of one turn share its token and count their ids separately, so
// an id that is in flight twice cancels nothing.
func (f *inFlight) cancel(id json.RawMessage) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var matches []context.CancelFunc
	for r, cancel := range f.cancels {
		if r.answerable() && bytes.Equal(r.ID, id) {
			matches = append(matches, cancel)
		}
	}
	if len(matches) == 1 {
		matches[0]()
	}
}
