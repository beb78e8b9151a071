package sandbox

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// The limits of a StepsFile, in bytes. A value takes at most twice its limit as JSON, so a line has less than 140 KiB.
const (
	maxSteps     = 16 << 20
	maxStepValue = 16 << 10
	maxStepName  = 256
	maxCallList  = 64 << 10
	gapRoom      = 1 << 10 // is kept free for the last gap
)

// The limits of the steps that wait to be written.
const (
	maxQueuedSteps = 4096
	maxQueuedBytes = 32 << 20
	// flushFor leaves a stop, which waits for it, time to end within keeperTimeout.
	flushFor = 5 * time.Second
)

// A stepLog writes a launch's StepsFile. Adding a step never waits for the disk. One goroutine masks, numbers and writes
// them; close ends it.
type stepLog struct {
	mu     sync.Mutex
	queue  []modelproxy.Step
	queued int // bytes
	closed bool
	wake   *sync.Cond
	done   chan struct{}
}

func newStepLog(to io.Writer, hide func(string) string) *stepLog {
	l := &stepLog{done: make(chan struct{})}
	l.wake = sync.NewCond(&l.mu)
	go l.run(&stepWriter{to: to, hide: hide})

	return l
}

func (l *stepLog) add(step modelproxy.Step) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if len(l.queue) >= maxQueuedSteps || l.queued >= maxQueuedBytes {
		if l.queue[len(l.queue)-1].Kind == events.StepGap {
			return
		}
		step = modelproxy.Gap("steps were dropped, because they came faster than the node could write them")
	}

	l.queue = append(l.queue, step)
	l.queued += step.Size()
	l.wake.Signal()
}

func (l *stepLog) run(w *stepWriter) {
	defer close(l.done)

	for {
		l.mu.Lock()
		for len(l.queue) == 0 && !l.closed {
			l.wake.Wait()
		}
		steps := l.queue
		l.queue, l.queued = nil, 0
		l.mu.Unlock()

		if len(steps) == 0 {
			w.catchUp()
			return
		}

		for _, step := range steps {
			w.write(step)
		}
	}
}

// close waits until all steps are written, or for flushFor if the disk hangs.
func (l *stepLog) close() {
	l.mu.Lock()
	l.closed = true
	l.wake.Signal()
	l.mu.Unlock()

	select {
	case <-l.done:
	case <-time.After(flushFor):
	}
}

// appendTo is a file that is opened for each write, so that no failure lasts.
type appendTo string

func (path appendTo) Write(data []byte) (int, error) {
	f, err := os.OpenFile(string(path), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return 0, err
	}
	defer f.Close()

	return f.Write(data)
}

// A stepWriter numbers steps and writes their lines. After a failed write it finishes that line before it begins another, so
// only the last line of the file can be incomplete.
type stepWriter struct {
	to   io.Writer
	hide func(string) string

	number    int
	size      int    // of all lines that were begun
	unwritten []byte // the rest of the last one
	dropped   bool   // a gap is owed
	full      bool
}

func (w *stepWriter) write(step modelproxy.Step) {
	if w.catchUp() {
		w.begin(step)
	} else {
		w.dropped = true
	}
}

// catchUp writes what earlier failures have left, and reports whether a new line can begin.
func (w *stepWriter) catchUp() bool {
	if w.flush() && w.dropped {
		w.dropped = false
		w.begin(modelproxy.Gap("steps were dropped, because the node could not write to its disk"))
	}

	return len(w.unwritten) == 0
}

func (w *stepWriter) begin(step modelproxy.Step) {
	if w.full {
		return
	}

	w.number++
	line := stepLine(step, w.number, w.hide)
	if w.size+len(line) > maxSteps-gapRoom {
		w.full = true
		why := fmt.Sprintf("the launch has reached the limit of %d MiB of steps, so later ones are not recorded", maxSteps>>20)
		line = stepLine(modelproxy.Gap(why), w.number, w.hide)
	}

	w.size += len(line)
	w.unwritten = line
	w.flush()
}

func (w *stepWriter) flush() (done bool) {
	if len(w.unwritten) > 0 {
		n, _ := w.to.Write(w.unwritten) // the next step tries the rest again
		w.unwritten = w.unwritten[n:]
	}

	return len(w.unwritten) == 0
}

// stepLine returns a step as a line of the StepsFile.
func stepLine(step modelproxy.Step, number int, hide func(string) string) []byte {
	c := stepCleaner{hide: hide}
	s := step.TurnStep
	for _, name := range []*string{&s.Model, &s.Tool, &s.CallID} {
		*name = c.text(*name, maxStepName)
	}
	s.Text, s.Error = c.text(s.Text, maxStepValue), c.text(s.Error, maxStepValue)

	if len(s.Input) > 0 {
		s.Input = c.value(s.Input, maxStepValue)
	}
	if len(step.Called) > 0 {
		s.Input = c.calls(step.Called)
	}
	if step.Result != "" {
		s.Output = jsonOf(c.text(step.Result, maxStepValue))
	}

	s.Number = number
	s.Cut, s.Redacted = c.cut, c.redacted

	return append(jsonOf(s), '\n')
}

// jsonOf is for values whose raw parts are known to be valid.
func jsonOf(v any) json.RawMessage {
	data, _ := plainjson.Marshal(v)
	return data
}

// A stepCleaner masks the values of a step and then cuts them, since half a secret would not be recognized.
type stepCleaner struct {
	hide          func(string) string
	cut, redacted bool
}

func (c *stepCleaner) mask(text string) string {
	masked := c.hide(text)
	c.redacted = c.redacted || masked != text

	return masked
}

func (c *stepCleaner) text(text string, limit int) string { return c.fit(c.mask(text), limit) }

// fit keeps the two ends of a text. Control characters take six bytes in JSON, so it keeps less of a text that has many.
func (c *stepCleaner) fit(text string, limit int) string {
	text = strings.ToValidUTF8(text, "\uFFFD")
	notice := fmt.Sprintf("\n[… cut: the whole has %d bytes …]\n", len(text))
	for keep := limit; ; keep /= 2 {
		kept := text
		if len(text) > keep {
			half := (keep - len(notice)) / 2
			kept = shorten.Middle(text, half, notice, half)
			c.cut = true
		}

		if len(jsonOf(kept)) <= 2*limit {
			return kept
		}
	}
}

// value returns JSON as it is, or as a string if it is too long or too deep for a list of calls.
func (c *stepCleaner) value(value json.RawMessage, limit int) json.RawMessage {
	var text string
	if value[0] == '"' && json.Unmarshal(value, &text) == nil {
		return jsonOf(c.text(text, limit))
	}

	text = c.mask(string(value))
	if len(text) <= limit && json.Valid([]byte(text)) && events.ValidData([]byte("[["+text+"]]")) == nil {
		return json.RawMessage(text)
	}

	return jsonOf(c.fit(text, limit))
}

// calls returns the list of an answer's calls. Their inputs share its room, and calls that still do not fit are left out.
func (c *stepCleaner) calls(all []modelproxy.Call) json.RawMessage {
	limit := min(max(maxCallList/2/len(all), maxStepName), maxStepValue)

	var list []json.RawMessage
	size := 0
	for _, call := range all {
		one := jsonOf(modelproxy.Call{ID: c.text(call.ID, maxStepName), Tool: c.text(call.Tool, maxStepName), Input: c.value(call.Input, limit)})
		size += len(one) + len(",")
		if size > maxCallList {
			c.cut = true
			break
		}
		list = append(list, one)
	}

	return jsonOf(list)
}
