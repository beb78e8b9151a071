package webchat

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// hub tells open chats that their transcript has grown. One subscription serves all chats of a node.
type hub struct {
	mu      sync.Mutex
	waiting map[string]map[chan struct{}]bool // by the visitor's digest
}

// Run wakes open chats until ctx ends, and then closes them. Browsers connect again, to any node.
func (s *Server) Run(ctx context.Context) error {
	defer close(s.stopped)
	store := s.deps.Store.Broker
	for {
		if stop, err := store.Subscribe(ctx, store.Subjects().Prefix()+".chatwake.*.log.*", s.hub.wake); err == nil {
			defer stop()
			s.hub.wake(events.Wake{}) // for chats that opened before
			<-ctx.Done()
			return nil
		}
		if !retry.Sleep(ctx, time.Second) {
			return nil
		}
	}
}

func (h *hub) join(v Visitor) (woken <-chan struct{}, leave func()) {
	key, c := v.digest(), make(chan struct{}, 1)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.waiting == nil {
		h.waiting = map[string]map[chan struct{}]bool{}
	}
	if h.waiting[key] == nil {
		h.waiting[key] = map[chan struct{}]bool{}
	}
	h.waiting[key][c] = true
	return c, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if delete(h.waiting[key], c); len(h.waiting[key]) == 0 {
			delete(h.waiting, key)
		}
	}
}

// wake wakes the chats of one visitor, or all if wake-ups may have been lost.
func (h *hub) wake(w events.Wake) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if w.Seq != 0 {
		poke(h.waiting[w.Subject[strings.LastIndexByte(w.Subject, '.')+1:]])
		return
	}
	for _, chats := range h.waiting {
		poke(chats)
	}
}

func poke(chats map[chan struct{}]bool) {
	for c := range chats {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}
