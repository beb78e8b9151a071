package cli

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

// nodeCollects is what is waited for before a node's history comes.
const nodeCollects = "the node collects it"

// logEvery is the time between two lines of progress that do not go to a terminal. So a quick command says nothing there.
const logEvery = 5 * time.Second

// counted tells report about every megabyte or so that was read.
type counted struct {
	io.Reader
	report func(total int64)
	total  int64
	next   int64
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.total += int64(n)
	if c.total >= c.next || (err != nil && c.total > 0) {
		c.report(c.total)
		c.next = c.total + 1<<20
	}
	return n, err
}

// showWait shows on a terminal what a command waits for, until done is called;
// elsewhere it says nothing.
func showWait(stderr io.Writer, what string) (done func()) {
	if !display.Terminal(stderr) {
		return func() {}
	}
	fmt.Fprint(stderr, "waiting "+what)
	return func() { fmt.Fprint(stderr, "\r\x1b[K") }
}

// progress shows on a terminal how much of a long answer has come, and until then
// what is waited for; elsewhere it writes a line every few seconds. done ends its line.
func progress(stderr io.Writer, doing, first string) (report func(int64), done func()) {
	if !display.Terminal(stderr) {
		shown := time.Now()
		return func(total int64) {
			if time.Since(shown) >= logEvery {
				fmt.Fprintf(stderr, "%s: %.1f MB\n", doing, float64(total)/1e6)
				shown = time.Now()
			}
		}, func() {}
	}
	fmt.Fprintf(stderr, "%s: %s", doing, first)
	return func(total int64) { fmt.Fprintf(stderr, "\r\x1b[K%s: %.1f MB", doing, float64(total)/1e6) },
		func() { fmt.Fprintln(stderr) }
}

// countProgress shows how many of some things are done: on a terminal after each, and elsewhere every few seconds, so that
// a quick command says nothing there. step may be called from several goroutines, and done ends the line.
func countProgress(stderr io.Writer, doing string, total int) (step, done func()) {
	var mu sync.Mutex
	count, shown, terminal := 0, time.Now(), display.Terminal(stderr)
	step = func() {
		mu.Lock()
		defer mu.Unlock()
		count++
		if terminal {
			fmt.Fprintf(stderr, "\r\x1b[K%s: %d of %d", doing, count, total)
		} else if time.Since(shown) >= logEvery {
			fmt.Fprintf(stderr, "%s: %d of %d\n", doing, count, total)
			shown = time.Now()
		}
	}
	return step, func() {
		if terminal {
			fmt.Fprint(stderr, "\r\x1b[K")
		}
	}
}
