package llm

import (
	"context"
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Waking for a piece of a stream costs several times as much as reading one more. So a node with many streams reads each
// in bursts, as a network card moderates its interrupts.
const (
	pauseUnit = 10 * time.Microsecond // times the square of the streams for each processor: 100 ms for 100, 400 ms for 200
	busyFrom  = 85                    // streams for each processor
	minPause  = 50 * time.Millisecond // a shorter one gathers too few pieces to pay for itself
	maxPause  = 600 * time.Millisecond
	// A read that takes this long has waited for the endpoint.
	waitedFor = time.Millisecond
)

// openStreams counts those of the process.
var openStreams atomic.Int64

// pauseFor returns how long the stream of a request of that age rests after it has caught up. A quick answer is held up little.
func pauseFor(streams int64, processors int, age time.Duration) time.Duration {
	each := streams / int64(processors)
	pause := min(time.Duration(each*each)*pauseUnit, age/2, maxPause)
	if each < busyFrom || pause < minPause {
		return 0
	}
	return pause
}

// A pacedReader rests after a read that had to wait. So it rests only when it has caught up, and never falls behind a fast
// endpoint by more than one pause.
type pacedReader struct {
	from       io.Reader
	rest       func(time.Duration)
	began      time.Time
	processors int
	streams    func() int64
	pause      time.Duration
}

// pace returns a reader of a stream that was asked for at that time. The caller must call its end.
func pace(ctx context.Context, from io.Reader, asked time.Time) *pacedReader {
	openStreams.Add(1)
	return &pacedReader{
		from: from, rest: func(d time.Duration) { retry.Sleep(ctx, d) }, began: asked,
		processors: min(runtime.GOMAXPROCS(0), runtime.NumCPU()), streams: openStreams.Load,
	}
}

func (*pacedReader) end() { openStreams.Add(-1) }

// rests reports whether the reader has rested after its last wait.
func (r *pacedReader) rests() bool { return r.pause > 0 }

// Read rests before it returns what it has waited for, so that the caller wakes once for that and for the next reads.
func (r *pacedReader) Read(p []byte) (int, error) {
	before := time.Since(r.began)
	n, err := r.from.Read(p)
	if age := time.Since(r.began); err == nil && age-before >= waitedFor {
		r.pause = pauseFor(r.streams(), r.processors, age)
		if r.rests() {
			r.rest(r.pause)
		}
	}
	return n, err
}
