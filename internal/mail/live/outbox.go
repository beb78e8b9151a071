package live

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// The pause after a message to a node. What comes meanwhile travels together, and reaches each caller in one write. So the
// pause grows with the number of mails that the last messages were about.
const (
	minPace    = 4 * time.Millisecond
	pacePerKey = 500 * time.Microsecond
	maxPace    = 250 * time.Millisecond
)

// outbox notes about which mail each node is to be sent something. A node gets one message at a time, so one that
// does not answer delays no other.
type outbox struct {
	wake chan struct{}

	mu   sync.Mutex
	due  map[string]map[Key]bool // by node
	busy map[string]bool
}

func newOutbox() *outbox {
	return &outbox{wake: make(chan struct{}, 1), due: map[string]map[Key]bool{}, busy: map[string]bool{}}
}

func (o *outbox) add(node string, key Key) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.due[node] == nil {
		o.due[node] = map[Key]bool{}
	}
	if o.due[node][key] = true; !o.busy[node] {
		signal(o.wake)
	}
}

// run calls send for what is due, until ctx ends.
func (o *outbox) run(ctx context.Context, send func(ctx context.Context, node string, keys []Key)) {
	var senders sync.WaitGroup
	defer senders.Wait()
	for {
		select {
		case <-o.wake:
		case <-ctx.Done():
			return
		}
		for _, node := range o.claim() {
			senders.Go(func() {
				sent := 0 // keys since the last pause
				for keys := o.take(node); len(keys) > 0; keys = o.take(node) {
					send(ctx, node, keys)
					if sent += len(keys); len(keys) == maxKeys {
						continue
					}
					if !retry.Sleep(ctx, min(max(time.Duration(sent)*pacePerKey, minPace), maxPace)) {
						return
					}
					sent = 0
				}
			})
		}
	}
}

// claim returns the nodes that need a sender.
func (o *outbox) claim() (nodes []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for node := range o.due {
		if !o.busy[node] {
			o.busy[node], nodes = true, append(nodes, node)
		}
	}
	return nodes
}

// take returns the keys of a node's next message. If there are none, its sender must end.
func (o *outbox) take(node string) (keys []Key) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for key := range o.due[node] {
		delete(o.due[node], key)
		if keys = append(keys, key); len(keys) == maxKeys {
			break
		}
	}
	if len(keys) == 0 {
		delete(o.due, node)
		delete(o.busy, node)
	}
	return keys
}

// signal leaves a note in a channel with room for one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
