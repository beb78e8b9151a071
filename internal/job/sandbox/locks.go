package sandbox

import (
	"context"
	"sync"
)

// locks serializes the verbs of each sandbox. The zero value is ready for use.
type locks struct {
	held sync.Map // by sandbox id, a channel that is closed on unlock
}

func (l *locks) lock(ctx context.Context, id string) (unlock func(), err error) {
	for mine := make(chan struct{}); ; {
		other, held := l.held.LoadOrStore(id, mine)
		if !held {
			return func() { l.held.Delete(id); close(mine) }, nil
		}

		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
