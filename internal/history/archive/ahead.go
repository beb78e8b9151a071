package archive

import (
	"context"
	"iter"
	"slices"
	"sync"
)

// A year has up to half a million small segments, so their downloads must overlap. Few are unpacked at a time, because
// even a small file can grow to MaxSize.
const (
	downloadAhead = 16
	unpackAhead   = 2       // including the one that the caller has
	smallFile     = 1 << 20 // larger ones are not downloaded before they may be unpacked
)

// loading is one segment on its way. segment and err are set when done is closed.
type loading struct {
	Listed
	mayUnpack, done chan struct{}

	segment *Segment
	err     error
}

// segments yields the result of Load for each listed segment of a chapter, in order. It loads ahead of its caller.
func (r *Reader) segments(ctx context.Context, chapter string) iter.Seq[*loading] {
	return func(yield func(*loading) bool) {
		var loaders sync.WaitGroup
		defer loaders.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		listed := r.listed[chapter]
		var queue []*loading
		var unpacking int // how many at the queue's front may be unpacked
		for len(listed)+len(queue) > 0 {
			for ; len(listed) > 0 && len(queue) <= downloadAhead; listed = listed[1:] {
				l := &loading{Listed: listed[0], mayUnpack: make(chan struct{}), done: make(chan struct{})}
				queue = append(queue, l)
				loaders.Go(func() {
					defer close(l.done)
					l.segment, l.err = r.load(ctx, chapter, l)
				})
			}
			for ; unpacking < min(len(queue), unpackAhead); unpacking++ {
				close(queue[unpacking].mayUnpack)
			}

			<-queue[0].done
			if !yield(queue[0]) {
				return
			}
			queue = slices.Delete(queue, 0, 1)
			unpacking--
		}
	}
}

func (r *Reader) load(ctx context.Context, chapter string, l *loading) (*Segment, error) {
	get := sync.OnceValues(func() ([]byte, error) { return download(ctx, r.store, chapter, l.Number) })
	if l.Size <= smallFile {
		_, _ = get() // the result is used below
	}
	select {
	case <-l.mayUnpack:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}

	packed, err := get()
	if err != nil {
		return nil, err
	}

	return openAt(packed, r.trusted, chapter, l.Number)
}
