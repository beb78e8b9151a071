package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// defaultCancelGrace is how long a multiplexed program may take to end a turn: as long as others have before SIGKILL.
const defaultCancelGrace = 2 * time.Second

// sharedTurn is one turn in a multiplexed program. It makes its calls on the goroutine of Run, as other turns do.
type sharedTurn struct {
	p     *keptProgram
	req   runner.Request
	route *route
	calls *programCalls
	trace Trace

	open    bool   // the program has the turn, and has not written its last line
	heard   bool   // it has written a line for it
	died    bool   // it ended under the turn
	pending []byte // a result that the program waits for
}

// multiplex has the seat's program do a turn beside its others. When it returns, the program has written the turn's last
// line, or has ended.
func (k KeptExec) multiplex(ctx context.Context, req runner.Request, first []byte, calls runner.Calls) (reply runner.Reply, err error) {
	p, route, err := k.sharedFor(ctx, req)
	if err != nil {
		return runner.Reply{}, err
	}
	// A connection names no turn, and one customer's record must not show what another's turn asked for.
	p.refusals.Store(p.exec.refusals(*p.request.Load(), nil))
	first, files, err := p.exec.withPaths(ctx, req, first)
	defer files.Remove()
	t := &sharedTurn{p: p, req: req, route: route, calls: callsOfProgram(req, calls), trace: Trace{Program: k.String(), shared: true, isolated: p.exec.isolated}}
	defer func() { // also when calls panics
		if t.open {
			t.cancel(ctx, cmp.Or(k.CancelGrace, defaultCancelGrace))
		}
		p.shared.close(req.RunID)
		if t.died || reply.JSON != nil {
			p.countDeath(req, t.died)
		}
		if p.leave(); t.died || p.private {
			<-p.shared.over
			err = errors.Join(err, p.shared.alive)
		}
	}()
	if err != nil {
		return runner.Reply{}, err
	}
	running, cancel := context.WithTimeoutCause(ctx, k.limit(), errTimeout)
	defer cancel()
	if reply, err = t.run(running, first); errors.Is(err, errTimeout) {
		err = &TimeoutError{After: k.limit(), Trace: t.trace}
	}
	if err != nil {
		err = t.calls.blame(err)
	}
	return reply, err
}

// run hands over the turn and makes its calls, until its last line or until it has to be cancelled.
func (t *sharedTurn) run(ctx context.Context, first []byte) (runner.Reply, error) {
	t.open = ctx.Err() == nil && t.p.child.Write(ctx, first)
	for ctx.Err() == nil {
		l, ok := t.next(ctx)
		switch {
		case !ok && !t.open:
			return runner.Reply{}, t.lost()
		case !ok:
		case l.fault != nil:
			l.fault.Trace = t.trace
			return runner.Reply{}, l.fault
		case l.Type == LineDone:
			return runner.Reply{JSON: l.Reply, Did: l.Did}, nil
		case l.Type == LineFailed:
			return runner.Reply{Did: l.Did}, l.failure(t.trace)
		default:
			var err error
			if t.pending, err = t.calls.answer(ctx, t.req.RunID, l.Line); errors.Is(err, runner.ErrFenced) {
				return runner.Reply{}, err
			}
			if ctx.Err() == nil && t.p.child.Write(ctx, t.pending) {
				t.pending = nil
			}
		}
	}

	return runner.Reply{}, fmt.Errorf("%s was stopped: %w", t.trace.Program, context.Cause(ctx))
}

// next waits for the turn's next line. It reports false if ctx or the program ends first.
func (t *sharedTurn) next(ctx context.Context) (l routed, ok bool) {
	for m, ended := t.p.shared, false; ; {
		if l, ok = m.next(t.route); ok || ended {
			t.open, t.heard = ok && !l.last, t.heard || ok
			return l, ok
		}
		select {
		case <-t.route.ready:
		case <-m.over:
			ended = true
		case <-ctx.Done():
			return l, false
		}
	}
}

// cancel tells the program to end the turn, and refuses the turn's calls until it has. If it does not, it is ended.
func (t *sharedTurn) cancel(ctx context.Context, grace time.Duration) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
	defer cancel()
	c := t.p.child
	if c.Write(ctx, cancelLine(t.req.RunID)); t.pending != nil {
		c.Write(ctx, t.pending)
	}
	for t.open && ctx.Err() == nil {
		if l, ok := t.next(ctx); ok && l.Type == LineCall {
			c.Write(ctx, encodeResult(t.req.RunID, l.ID, nil, errTurnOver, false))
		} else if !ok && !t.open {
			t.died = true
		}
	}
	if t.open {
		t.p.log.Warn("runner_cancel_ignored", "after", grace, "do", "have the program answer a cancel line with a failed line for that run")
		t.p.retire()
		poke(t.p.shared.abort)
		t.died = true
	}
}

// lost returns the error of a turn whose program has ended. It costs an attempt only if no other turn can be at fault.
func (t *sharedTurn) lost() error {
	m, exit := t.p.shared, t.p.child.Exit()
	trace := t.trace
	if t.req.Baggage.Scope == "" { // else the error, which a colleague may read, could quote another customer's turn
		trace = t.p.exec.trace(t.p.child)
		trace.Program = t.trace.Program
	}
	var err error
	switch {
	case m.notStarted != nil:
		return errors.Join(&StartError{trace.Program, m.notStarted}, m.alive)
	case m.aborted:
		return errors.Join(&runner.WaitError{Why: trace.Program + " was ended, because it did not end another turn that was cancelled"}, m.alive)
	case m.culprit != "" && m.culprit != t.req.RunID:
		return errors.Join(&runner.WaitError{Why: trace.Program + " was ended, because it wrote too long a line for another turn"}, m.alive)
	case m.fault != nil:
		err = &ProtocolError{Line: m.fault.Line, What: m.fault.What, Excerpt: m.fault.Excerpt, Trace: trace}
	case exit.Own || exit.Lost:
		err = &ExitError{ExitStatus: exit, Trace: trace}
	default:
		err = &ProtocolError{What: closedStdout, Trace: trace}
	}
	t.died = true
	if m.lost > 1 && m.culprit == "" { // the cursor shows the error at one of their mails
		return &runner.WaitError{Why: fmt.Sprintf("any of %d turns in one process may have caused this: %v", m.lost, err)}
	}
	silent := !t.heard && !t.route.streamed && !errors.Is(err, runner.ErrTooLong)
	if leaving := m.served > 0 && silent && exit.Good(); leaving {
		return &runner.WaitError{Why: err.Error()}
	}
	return err
}
