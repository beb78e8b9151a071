// Package coalesce lets callers that want the same thing at the same time share one read or write. Unlike with
// singleflight, nobody gets the result of a read that began before they asked.
package coalesce

import (
	"context"
	"sync"
)

// Group shares reads by key. The zero value is ready to use.
type Group[T any] struct {
	mu   sync.Mutex
	keys map[string]*reads[T] // those that somebody is asking for
}

type reads[T any] struct {
	callers, begun int // guarded by Group.mu

	turn  chan struct{} // one slot; its holder may use the rest
	last  int           // number of the last read that succeeded
	value T
}

// Do returns the result of a read that began after the call: that of another caller, or else its own. Errors are not
// shared, since they may come from the other's context.
func (g *Group[T]) Do(ctx context.Context, key string, read func() (T, error)) (value T, err error) {
	r, before := g.join(key)
	defer g.leave(key, r)
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
	if r.last > before {
		return r.value, nil
	}
	g.mu.Lock()
	r.begun++
	number := r.begun
	g.mu.Unlock()
	if value, err = read(); err == nil {
		r.last, r.value = number, value
	}
	return value, err
}

// join also returns how many reads have begun so far.
func (g *Group[T]) join(key string) (*reads[T], int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.keys == nil {
		g.keys = map[string]*reads[T]{}
	}
	r := g.keys[key]
	if r == nil {
		r = &reads[T]{turn: make(chan struct{}, 1)}
		g.keys[key] = r
	}
	r.callers++
	return r, r.begun
}

func (g *Group[T]) leave(key string, r *reads[T]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if r.callers--; r.callers == 0 {
		delete(g.keys, key)
	}
}
