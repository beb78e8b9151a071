package program

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// envReads lets turns of a seat that come together share one read of its secrets, which may start a program for each.
// Programs.mu guards waiting and begun; the holder of turn owns last.
type envReads struct {
	waiting int
	begun   int
	turn    chan struct{} // one slot, full while a turn reads
	last    envRead
}

type envRead struct {
	number  int
	env     Env
	err     error
	current func() bool // of the runner that read
}

// currentEnv returns the runner's Exec with its environment, from a read that began after this call.
func (k KeptExec) currentEnv(ctx context.Context, seat string) (e Exec, err error) {
	if k.Env == nil {
		return k.Exec, nil
	}
	ps := k.Programs
	ps.mu.Lock()
	s := ps.seatOf(seat)
	r := &s.env
	if r.waiting++; r.turn == nil {
		r.turn = make(chan struct{}, 1)
	}
	before := r.begun
	ps.mu.Unlock()
	defer func() {
		ps.mu.Lock()
		defer ps.mu.Unlock()
		r.waiting--
		ps.prune(s)
	}()
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return k.Exec, fmt.Errorf("%s %w: %w", k, runner.ErrNotStarted, context.Cause(ctx))
	}
	if e = k.Exec; r.last.number > before && r.last.current() && k.Current() {
		e.env = r.last.env
		return e, r.last.err
	}
	ps.mu.Lock()
	r.begun++
	number := r.begun
	ps.mu.Unlock()
	reading, cancel := context.WithTimeout(ctx, subprocess.StartLimit)
	defer cancel()
	if e, err = k.withEnv(reading); ctx.Err() != nil { // that says nothing about the secrets
		return e, err
	}
	if r.last = (envRead{number, e.env, err, k.Current}); err != nil { // they may have been revoked
		ps.Stop(seat, err)
	}
	return e, err
}
