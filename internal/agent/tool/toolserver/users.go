package toolserver

import (
	"context"
	"sync"
)

// users counts the turns that have the tools of a set, so that a turn which brings new servers does not end the old
// ones under the turns beside it.
type users struct {
	mu    sync.Mutex
	count int
	none  chan struct{} // if it is not nil, it is closed when count reaches 0
}

// add counts a turn until its context ends, or until undo is called.
func (u *users) add(turn context.Context) (undo func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.count++
	stop := context.AfterFunc(turn, u.remove)
	return func() {
		if stop() {
			u.remove()
		}
	}
}

func (u *users) remove() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.count--; u.count == 0 && u.none != nil {
		close(u.none)
		u.none = nil
	}
}

// wait returns when no turn is left, or ctx ends.
func (u *users) wait(ctx context.Context) {
	none := make(chan struct{})
	u.mu.Lock()
	if u.count == 0 {
		close(none)
	} else {
		u.none = none
	}
	u.mu.Unlock()
	select {
	case <-none:
	case <-ctx.Done():
	}
}
