package mcpclient

import (
	"context"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// stdio exchanges one message per line with a program, and skips whatever else the program prints.
type stdio struct {
	session *Session
	proc    *subprocess.Child
	stop    context.CancelFunc
	done    chan struct{} // closed by read

	mu      sync.Mutex
	pending map[string]chan<- reply // by request id
}

type reply struct {
	message
	err error
}

// ConnectStdio opens a session with a running program, which the caller ends. toolsChanged is called when the server
// announces a new tool list, and must not block.
func ConnectStdio(ctx context.Context, proc *subprocess.Child, toolsChanged func()) (*Session, error) {
	s := newSession(toolsChanged)
	reading, stop := context.WithCancel(context.WithoutCancel(ctx))
	t := &stdio{session: s, proc: proc, stop: stop, done: make(chan struct{}), pending: map[string]chan<- reply{}}
	s.transport = t
	go t.read(reading)
	return s.initialize(ctx)
}

func (t *stdio) read(ctx context.Context) {
	defer close(t.done)
	defer t.failPending(ErrExited)
	defer t.session.lost.Store(true) // first, so that no request is left waiting
	for {
		select {
		case <-ctx.Done():
			return
		case line, more := <-t.proc.Lines:
			if !more {
				return
			}
			if string(line) == subprocess.Cut {
				t.failPending(errTooLong) // it answered one of them, and there is no telling which
			} else if m, ok := decode(line); ok {
				t.session.handle(ctx, m)
				if waiting := t.take(m.respondsTo()); waiting != nil {
					waiting <- reply{message: m}
				}
			}
		}
	}
}

func (t *stdio) take(id string) chan<- reply {
	t.mu.Lock()
	defer t.mu.Unlock()
	waiting := t.pending[id]
	delete(t.pending, id)
	return waiting
}

func (t *stdio) failPending(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, waiting := range t.pending {
		waiting <- reply{err: err}
	}
	clear(t.pending)
}

func (t *stdio) roundTrip(ctx context.Context, request message) (message, error) {
	id, replied := string(request.ID), make(chan reply, 1)
	t.mu.Lock()
	t.pending[id] = replied
	t.mu.Unlock()
	defer t.take(id)
	if err := t.send(ctx, request); err != nil {
		return message{}, err
	}
	select {
	case r := <-replied:
		return r.message, r.err
	case <-ctx.Done():
		return message{}, context.Cause(ctx)
	}
}

func (t *stdio) send(ctx context.Context, m message) error {
	line, err := m.encode()
	if err != nil {
		return err
	}
	select {
	case <-t.proc.Gone:
		t.session.lost.Store(true)
	default:
	}
	if t.session.Lost() {
		return &RefusedError{Err: ErrExited, Retry: true}
	}
	if !t.proc.Write(ctx, line) {
		return &RefusedError{Err: context.Cause(ctx)}
	}
	return nil
}

func (t *stdio) close(context.Context) {
	t.stop()
	<-t.done
}
