package provider

import (
	"container/list"
	"context"
	"sync"
)

// slots is a first-come, first-served semaphore. Its size may change while it is held, as a revision changes a provider's
// concurrency.
type slots struct {
	mu      sync.Mutex
	limit   int // 0 for none
	held    int
	waiting list.List // of chan struct{}, which is closed when it has a slot
}

// acquire takes a slot, and reports false if ctx ends first. limit replaces the earlier one.
func (s *slots) acquire(ctx context.Context, limit int) bool {
	granted := make(chan struct{})
	s.mu.Lock()
	s.limit = limit
	place := s.waiting.PushBack(granted)
	s.grant()
	s.mu.Unlock()
	select {
	case <-granted:
		return true
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-granted:
		return true
	default:
		s.waiting.Remove(place)
		return false
	}
}

func (s *slots) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held--
	s.grant()
}

// grant gives the free slots to those who have waited longest.
func (s *slots) grant() {
	for s.waiting.Len() > 0 && (s.limit == 0 || s.held < s.limit) {
		s.held++
		close(s.waiting.Remove(s.waiting.Front()).(chan struct{}))
	}
}
