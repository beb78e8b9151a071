// Package asyncwriter writes to outputs that may have stopped taking anything: a pipe without a
// reader, a terminal that was stopped with Ctrl-S, a disk that hangs. A program that writes
// there directly blocks, and a node that blocks in its log keeps its seats and works on
// none.
package asyncwriter

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// patience is how long Write waits until the line is written. While the output keeps up,
	// Write returns only after that, so a crash loses no line.
	patience = 100 * time.Millisecond
	// maxQueued bounds the lines that wait, in bytes.
	maxQueued = 1 << 20
	// flushFor bounds how long Close waits for the rest.
	flushFor = time.Second
)

// Writer passes lines on in order. Write takes one whole line and never fails. Once it has
// waited in vain for patience, it no longer waits until all lines are out. Lines that find
// no room are dropped and counted.
type Writer struct {
	to     io.Writer
	report func(to io.Writer, lost int) error
	news   chan struct{} // one slot: something was queued, or the end
	done   chan struct{} // closed when the last line is out

	mu     sync.Mutex // guards what follows
	queue  []*line
	queued int  // bytes
	lost   int  // lines since the newest in the queue
	behind bool // a line was not taken in time, and the queue not empty since
	closed bool
}

type line struct {
	text []byte
	lost int           // lines before this one
	out  chan struct{} // closed when it was written
}

// New returns a Writer to to, and starts its goroutine, which Close ends. report writes to
// to how many lines were lost, once to takes lines again.
func New(to io.Writer, report func(to io.Writer, lost int) error) *Writer {
	w := &Writer{to: to, report: report, news: make(chan struct{}, 1), done: make(chan struct{})}
	go w.run()
	return w
}

// Write takes a line. It answers as if it had been written.
func (w *Writer) Write(p []byte) (int, error) {
	l := &line{text: bytes.Clone(p), out: make(chan struct{})}
	if !w.add(l) {
		return len(p), nil
	}
	late := time.NewTimer(patience)
	defer late.Stop()
	select {
	case <-l.out:
	case <-late.C:
		w.mu.Lock()
		w.behind = len(w.queue) > 0
		w.mu.Unlock()
	}
	return len(p), nil
}

// add queues a line and says whether to wait for it.
func (w *Writer) add(l *line) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || w.queued+len(l.text) > maxQueued && len(w.queue) > 0 {
		w.lost++
		return false
	}
	l.lost, w.lost = w.lost, 0
	w.queue, w.queued = append(w.queue, l), w.queued+len(l.text)
	w.wake()
	return !w.behind
}

func (w *Writer) wake() {
	select {
	case w.news <- struct{}{}:
	default:
	}
}

// run writes until the end. Only it uses to.
func (w *Writer) run() {
	defer close(w.done)
	for lost := 0; ; {
		l, more := w.next()
		if l == nil {
			if !more {
				return
			}
			<-w.news
			continue
		}
		if lost += l.lost; lost > 0 && w.report(w.to, lost) == nil {
			lost = 0
		}
		if _, err := w.to.Write(l.text); err != nil {
			lost++ // a full disk, say; it may have room later
		}
		w.wrote(l)
	}
}

// next returns the oldest line, which stays in the queue until it is out. Without a line,
// more says whether to wait for one.
func (w *Writer) next() (l *line, more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) == 0 && w.lost > 0 && !w.closed {
		w.queue, w.lost = []*line{{lost: w.lost, out: make(chan struct{})}}, 0 // nothing follows them yet
	}
	if len(w.queue) == 0 {
		return nil, !w.closed
	}
	return w.queue[0], true
}

func (w *Writer) wrote(l *line) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue[0] = nil
	w.queue, w.queued = w.queue[1:], w.queued-len(l.text)
	w.behind = w.behind && len(w.queue) > 0
	close(l.out)
}

// Close stops taking lines and waits until the queued ones are out, for a second at most. It
// reports false if they are not: then the goroutine still writes, until the process ends.
func (w *Writer) Close() bool {
	w.mu.Lock()
	w.closed = true
	w.wake()
	w.mu.Unlock()
	return Within(flushFor, func() { <-w.done })
}

// Within calls fn and waits until it returns, for limit at most. It reports whether fn has
// returned. It is for a program's last words: an fn that hangs is left behind.
func Within(limit time.Duration, fn func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		fn()
	}()
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case <-done:
		return true
	case <-late.C:
		return false
	}
}
