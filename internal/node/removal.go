package node

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// How long a node waits for a removal. The next start removes the rest.
const (
	removeAtStart = time.Minute
	removeAtEnd   = 5 * time.Second
)

// removal removes folders in the background: a slow disk may take longer than a seat has to leave the node.
type removal struct {
	all sync.WaitGroup
	one sync.Mutex // spares the disk
}

func (r *removal) start(dirs []string) {
	r.all.Go(func() {
		r.one.Lock()
		defer r.one.Unlock()
		for _, dir := range dirs {
			subprocess.Remove(dir)
		}
	})
}

// wait waits until all is removed, but not longer than limit.
func (r *removal) wait(ctx context.Context, limit time.Duration) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.all.Wait()
	}()
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(limit):
	}
}
