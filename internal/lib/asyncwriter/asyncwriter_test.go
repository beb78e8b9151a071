package asyncwriter_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
)

// pipe is a place for lines that somebody reads, or not.
type pipe struct {
	mu   sync.Mutex
	text strings.Builder
	fail error
	stop chan struct{} // nil: it is read; else writes wait until it is closed
}

func (p *pipe) Write(b []byte) (int, error) {
	p.mu.Lock()
	stop, fail := p.stop, p.fail
	p.mu.Unlock()
	if stop != nil {
		<-stop
	}
	if fail != nil {
		return 0, fail
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(b)
}

func (p *pipe) set(stop chan struct{}, fail error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop, p.fail = stop, fail
}

func (p *pipe) read() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.text.Reset()
	return p.text.String()
}

func report(to io.Writer, lost int) error {
	_, err := fmt.Fprintf(to, "lost %d\n", lost)
	return err
}

// While somebody reads, a line is there when Write returns, and they are in order.
func TestLinesAreOutAtOnce(t *testing.T) {
	p := &pipe{}
	w := asyncwriter.New(p, report)
	defer w.Close()
	for i := range 100 {
		fmt.Fprintln(w, i)
		if got, want := p.read(), fmt.Sprintln(i); got != want {
			t.Fatalf("read %q, want %q", got, want)
		}
	}
}

// When nobody reads, the first to write waits a moment and the others not at all; what
// has no room is counted, and told once somebody reads again.
func TestLinesBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := &pipe{}, time.Now()
		stop := make(chan struct{})
		p.set(stop, nil)
		w := asyncwriter.New(p, report)
		text := strings.Repeat("x", 1<<10-1) + "\n"
		for range 3000 {
			_, _ = io.WriteString(w, text)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("3,000 lines took their writer %v", took)
		}
		p.set(nil, nil)
		close(stop)
		synctest.Wait()
		if got := p.read(); strings.Count(got, text) != 1<<10 || !strings.HasSuffix(got, "\nlost 1976\n") {
			t.Errorf("%d lines came and the last is %q", strings.Count(got, text), got[len(got)-20:])
		}
		_, _ = io.WriteString(w, "after\n")
		if got := p.read(); got != "after\n" {
			t.Errorf("then %q", got)
		}
		w.Close()
	})
}

// A full disk takes nothing for a while: what it did not take is counted.
func TestLinesOverAFullDisk(t *testing.T) {
	p := &pipe{}
	w := asyncwriter.New(p, report)
	defer w.Close()
	p.set(nil, errors.New("no space left on device"))
	fmt.Fprintln(w, "one")
	fmt.Fprintln(w, "two")
	p.set(nil, nil)
	fmt.Fprintln(w, "three")
	if got := p.read(); got != "lost 2\nthree\n" {
		t.Errorf("read %q", got)
	}
}

// Close waits for what is still to be written, and not for ever.
func TestLinesClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, read := range []bool{true, false} {
			p, stop := &pipe{}, make(chan struct{})
			p.set(stop, nil)
			w := asyncwriter.New(p, report)
			fmt.Fprintln(w, "last")
			if read {
				time.AfterFunc(500*time.Millisecond, func() { close(stop) })
			}
			if ended := w.Close(); ended != read || read && p.read() != "last\n" {
				t.Errorf("read: %v; all is out: %v", read, ended)
			}
			if !read {
				close(stop)
				synctest.Wait()
			}
		}
	})
}
