package steps

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// gatherFor lets a quick turn be one message, and many turns share a write.
	gatherFor = 200 * time.Millisecond
	syncFor   = 2 * time.Second // that a turn waits for its steps
	tryFor    = 5 * time.Second
	retryFor  = 30 * time.Second // outlasts an election
	retryIn   = 500 * time.Millisecond
	lastFor   = time.Second // for what is left when the node stops

	maxQueued     = 64 << 20 // bytes that wait; later steps are lost
	maxBatch      = 500
	maxBatchBytes = 4 << 20
)

// Shell is what a Writer needs of commands.Shell.
type Shell interface {
	TurnWrite(events.Event) (events.Write, error)
	AppendTurns(context.Context, []events.Write) error
}

// Writer stores the steps of all attempts on a node, many with one write.
type Writer struct {
	// Hider returns what removes the secrets that the node has read so far. Nil removes nothing.
	Hider func() func(string) string
	// Wrote, if not nil, is told how many bytes were stored. It must not block.
	Wrote func(bytes int)

	shell        Shell
	log          *slog.Logger
	wake, urgent chan struct{} // one slot each

	mu      sync.Mutex // guards what follows, and the Recorders
	dirty   []*Recorder
	queued  int
	allDue  bool          // the next write takes the steps of every attempt
	written chan struct{} // is closed when all that was due before has been stored or given up
	stalled bool          // the last write failed or is slow, so no turn waits
}

// NewWriter returns a Writer that stores nothing until it runs.
func NewWriter(shell Shell, log *slog.Logger) *Writer {
	return &Writer{shell: shell, log: log, wake: make(chan struct{}, 1), urgent: make(chan struct{}, 1), written: make(chan struct{})}
}

// Begin returns the Recorder of an attempt. keys has the work key that each of its mails would have alone.
func (w *Writer) Begin(handle string, a events.TurnAttempt, keys []string) *Recorder {
	a.Began = a.Began.UTC()
	r := &Recorder{w: w, head: events.TurnRecorded{Handle: handle, Thread: events.TurnToken(a.Conversation), Work: events.TurnToken(a.WorkKey), TurnAttempt: a}}
	for _, key := range keys {
		if key != a.WorkKey {
			joined := r.head
			joined.Work, joined.Part = events.TurnToken(key), events.PartJoined
			w.addExtra(r, joined, 0)
		}
	}
	return r
}

func (w *Writer) add(r *Recorder, s events.TurnStep, part string) {
	if s.At.IsZero() {
		s.At = time.Now()
	}
	s.At = s.At.UTC()
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.part == events.PartEnded || r.part == events.PartFailed {
		return
	}
	r.number, r.part = r.number+1, part
	r.due = r.due || s.Kind == events.StepEnded // so that no later attempt is stored before it
	s.Number = r.number
	if (s.Number > maxSteps && s.Kind != events.StepEnded) || !w.admit(r, size(s)) {
		return
	}

	if s.Kind != events.StepOpening {
		r.pending = append(r.pending, s)
		return
	}
	r.close(part)
	r.pending = append(r.pending, s)
	r.close(events.PartOpening)
}

// close makes a record of the pending steps. The caller holds w.mu.
func (r *Recorder) close(part string) {
	if len(r.pending) == 0 {
		return
	}

	e := r.head
	e.Part, e.Steps = part, r.pending
	r.closed = append(r.closed, e)
	r.pending = nil
}

func (w *Writer) addExtra(r *Recorder, e events.Event, bytes int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.admit(r, stepFrame+bytes) {
		r.extra = append(r.extra, e)
	}
}

// admit reports whether so many bytes may join the queue. The caller holds mu.
func (w *Writer) admit(r *Recorder, bytes int) bool {
	if w.queued > 0 && w.queued+bytes > maxQueued {
		w.stall(errors.New("too many steps wait to be stored"))
		return false
	}
	w.queued, r.queued = w.queued+bytes, r.queued+bytes
	if !r.listed {
		r.listed, w.dirty = true, append(w.dirty, r)
		poke(w.wake)
	}
	return true
}

// stall notes why steps are not stored. The caller holds mu.
func (w *Writer) stall(why error) {
	if !w.stalled {
		w.log.Warn("turn_record_stalled", "err", why, "do", "look at the broker's disk and its stream TURNS; turns go on, and their records may have gaps")
	}
	w.stalled = true
}

func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Sync is Recorder.Sync for all attempts.
func (w *Writer) Sync(ctx context.Context) { w.await(ctx, w.hurry(&w.allDue)) }

// hurry sets due, which mu guards, and has the next write begin. It returns what is closed after that write, or nil if nobody
// is to wait.
func (w *Writer) hurry(due *bool) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	*due = true
	if w.stalled {
		return nil
	}
	poke(w.wake)
	poke(w.urgent)
	return w.written
}

func (w *Writer) await(ctx context.Context, written <-chan struct{}) {
	if written == nil {
		return
	}
	patience := time.NewTimer(syncFor)
	defer patience.Stop()
	select {
	case <-written:
	case <-ctx.Done():
	case <-patience.C:
		w.mu.Lock()
		defer w.mu.Unlock()
		w.stall(context.DeadlineExceeded)
	}
}

// Flush returns once all steps that were added before have been stored or given up. Unlike Sync, it waits for a stream
// that is slow.
func (w *Writer) Flush(ctx context.Context) error {
	w.mu.Lock()
	written := w.written
	w.allDue = true
	w.mu.Unlock()
	poke(w.wake)
	poke(w.urgent)
	select {
	case <-written:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: steps of turns wait to be stored: %w", events.ErrUnavailable, context.Cause(ctx))
	}
}

// Run stores steps until ctx ends, and then what is left, if that is quick.
func (w *Writer) Run(ctx context.Context) error {
	writing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	last := time.AfterFunc(time.Hour, cancel)
	last.Stop()
	defer last.Stop()
	defer context.AfterFunc(ctx, func() { last.Reset(lastFor) })()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-w.wake:
			w.gather(ctx, writing)
			w.flush(writing, true)
		}
	}
	w.flush(writing, true)
	return nil
}

// gather lets steps collect. Meanwhile it stores only those that somebody waits for: on a busy node the others would
// otherwise each become a message.
func (w *Writer) gather(ctx, writing context.Context) {
	gathered := time.NewTimer(gatherFor)
	defer gathered.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-gathered.C:
			return
		case <-w.urgent:
			began := time.Now()
			if records := w.flush(writing, false); records < maxBatch {
				retry.Sleep(ctx, timing.Gather(records, time.Since(began)))
			}
		}
	}
}

// take removes from the queue the steps that are due, or all of them.
func (w *Writer) take(everything bool) (all []events.Event, written chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dirty = slices.DeleteFunc(w.dirty, func(r *Recorder) (taken bool) {
		if !everything && !w.allDue && !r.due {
			return false
		}
		r.close(r.part)
		all = append(all, r.closed...)
		all, w.queued = append(all, r.extra...), w.queued-r.queued
		r.closed, r.extra, r.queued, r.listed, r.due = nil, nil, 0, false, false
		return true
	})
	written, w.written, w.allDue = w.written, make(chan struct{}), false
	return all, written
}

// flush returns how many records it has taken.
func (w *Writer) flush(ctx context.Context, everything bool) int {
	all, written := w.take(everything)
	defer close(written)
	if len(all) == 0 {
		return 0
	}
	var hide func(string) string
	if w.Hider != nil {
		hide = w.Hider()
	}
	var ws []events.Write
	for _, e := range all {
		encoded, err := encode(e, hide, w.shell.TurnWrite)
		if err != nil {
			w.log.Warn("turn_record_refused", "err", err, "do", "nothing: the turn goes on, and its record has a gap")
		}
		ws = append(ws, encoded...)
	}
	ctx, cancel := context.WithTimeout(ctx, retryFor)
	defer cancel()
	for len(ws) > 0 && ctx.Err() == nil {
		n, bytes := 0, 0
		for ; n < min(len(ws), maxBatch) && bytes < maxBatchBytes; n++ {
			bytes += len(ws[n].Data)
		}
		if w.store(ctx, ws[:n]) && w.Wrote != nil {
			w.Wrote(bytes)
		}
		ws = ws[n:]
	}
	return len(all)
}

// store appends a batch, and retries while that may help.
func (w *Writer) store(ctx context.Context, ws []events.Write) (stored bool) {
	for {
		trying, cancel := context.WithTimeout(ctx, tryFor)
		err := w.shell.AppendTurns(trying, ws)
		timedOut := trying.Err() != nil
		cancel()
		w.mu.Lock()
		if err == nil {
			w.stalled = false
		} else if ctx.Err() == nil {
			w.stall(err)
		}
		w.mu.Unlock()
		if err == nil || !timedOut && !unanswered(err) || !retry.Sleep(ctx, retryIn) {
			return err == nil
		}
	}
}

func unanswered(err error) bool {
	return errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
}
