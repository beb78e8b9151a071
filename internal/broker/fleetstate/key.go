package fleetstate

import (
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"

	"github.com/seat-tenure/tenure/events"
)

// Key is a random secret that all nodes share. The first node that needs it creates it, and it never changes. It is safe
// for concurrent use.
type Key struct {
	Cell Cell[[]byte]
	read atomic.Pointer[[]byte]
}

// Get returns the key. Once it has succeeded, it does no I/O.
func (k *Key) Get(ctx context.Context) ([]byte, error) {
	if key := k.read.Load(); key != nil {
		return *key, nil
	}
	key, err := k.load(ctx)
	if err != nil {
		return nil, err
	}
	k.read.Store(&key)
	return key, nil
}

func (k *Key) load(ctx context.Context) ([]byte, error) {
	key, version, err := k.Cell.Load(ctx)
	if err != nil || version != 0 {
		return key, err
	}
	key = []byte(rand.Text())
	err = k.Cell.Swap(ctx, key, 0)
	if !errors.Is(err, events.ErrConflict) {
		return key, err
	}
	key, version, err = k.Cell.Load(ctx)
	if err == nil && version == 0 { // the other node's write is still in flight
		err = events.ErrBusy
	}
	return key, err
}
