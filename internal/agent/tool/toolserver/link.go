package toolserver

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// probeTimeout is the least time that a server gets to show that it does not hang.
var probeTimeout = 5 * time.Second

// maxTimeouts is how many calls in a row may time out before a server counts as hung, although it answers probes.
const maxTimeouts = 3

// link is a connection to a server, and the evidence of whether the server hangs.
type link struct {
	session *mcpclient.Session
	proc    *subprocess.Child // nil for a server at a URL

	mu        sync.Mutex  // guards what follows
	suspect   bool        // a request went unanswered
	timeouts  int         // calls in a row, each sent after the one before had timed out
	counted   int         // timeouts so far
	deadlines []time.Time // of the requests that have no answer yet, abandoned ones included
	held      int         // see hold
	dropped   bool        // the last of those calls closes the session
}

// hold keeps the session open for a call until release is called. A server may abort the calls of a session that ends.
func (l *link) hold(ctx context.Context) (release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held++
	return func() {
		l.mu.Lock()
		l.held--
		last := l.dropped && l.held == 0
		l.mu.Unlock()
		if last {
			l.session.Close(ctx)
		}
	}
}

// closeAfterCalls reports whether calls hold the session. If so, the last of them closes it.
func (l *link) closeAfterCalls() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropped = l.held > 0
	return l.dropped
}

// call sends a request that may take until ctx's deadline.
func (l *link) call(ctx context.Context, method string, params any) (json.RawMessage, error) {
	deadline, _ := ctx.Deadline()
	l.mu.Lock()
	counted := l.counted
	l.deadlines = append(slices.DeleteFunc(l.deadlines, time.Now().After), deadline)
	l.mu.Unlock()
	result, err := l.session.Call(ctx, method, params)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil && ctx.Err() != nil {
		if l.suspect = true; errors.Is(ctx.Err(), context.DeadlineExceeded) && counted == l.counted {
			l.timeouts, l.counted = l.timeouts+1, l.counted+1
		}
		return nil, err
	}
	if i := slices.IndexFunc(l.deadlines, deadline.Equal); i >= 0 {
		l.deadlines = slices.Delete(l.deadlines, i, i+1)
	}
	if method == methodCall {
		l.timeouts = 0
	}
	return result, err
}

// hangs reports whether a server that left a request unanswered has stopped working. A server that does one thing at a
// time may only be busy, so it is not condemned before its calls have had their whole timeout.
func (s *server) hangs(ctx context.Context, l *link) bool {
	l.mu.Lock()
	suspect, timeouts, busy := l.suspect, l.timeouts, time.Duration(0)
	for _, deadline := range l.deadlines {
		busy = max(busy, time.Until(deadline))
	}
	l.mu.Unlock()
	if !suspect {
		return false
	}
	if timeouts >= maxTimeouts && busy <= 0 {
		return true
	}
	ctx, cancel := s.within(ctx, max(busy, probeTimeout), "it did not answer")
	defer cancel()
	hung := !l.session.Responds(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.suspect = hung
	return hung
}

// endProgram ends the program, and returns the end of an error message. That does not quote its stderr, which may be about any
// customer: such errors reach other customers' turns, the node log and the seat's release, where no erasure finds them.
func (l *link) endProgram(ctx context.Context) (advice string, err error) {
	err = l.proc.End(ctx, subprocess.Farewell{Polite: true})
	if advice = l.proc.Advice(); advice != "" {
		advice = "; a server starts in a folder of its own, so its arguments need whole paths" + advice
	}

	return advice + "; `tenure seat logs` has its stderr", err
}
