package toolserver

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// retryFirst is the delay before a failed start or check is retried. It doubles with each failure.
var retryFirst = 10 * time.Second

const (
	retryDoubles = 7 // to 21 minutes
	maxChecks    = 3 // that fail in a row before a server counts as unreachable
)

// seat has the servers of one seat, for one tenure. One goroutine, its loop, starts and replaces them; all others
// signal it. A seat without servers has a loop only while it handles a signal.
type seat struct {
	*Servers
	handle string
	epoch  uint64
	ctx    context.Context // ends with the tenure
	stop   context.CancelFunc
	wake   chan struct{} // has a value when there may be signals
	loop   sync.WaitGroup

	retiring sync.WaitGroup // goroutines that end replaced servers

	// Guarded by Servers.mu.
	pending signals
	phase   phase
	tools   []tool.Tool // of running, for a turn that cannot wait for the loop
	users   *users      // of those tools
	listed  []tool.Tool // of staged, or else of running

	// Owned by Up, then by the loop, then by Down.
	running *set
	staged  *set   // replaces running when the next turn begins; may be nil
	broken  []Spec // did not start, and wait for restart
	restart backoff
	recheck backoff // of running servers that did not list their tools
}

type phase int

const (
	working phase = iota // Up or the loop
	waiting              // the loop, for a signal
	dormant              // there is no loop
)

// signals are the reasons to reconcile.
type signals struct {
	revised bool // there is a new revision
	retry   bool // it is time to retry servers that did not start
	check   bool // a server seems unreachable
	turns   []turnRequest
	lists   []chan<- []tool.Tool // of Relist; each has room for its answer
}

func (p signals) any() bool { return p.revised || p.retry || p.check || len(p.turns)+len(p.lists) > 0 }

// turnRequest is a turn that waits for its tools.
type turnRequest struct {
	tools  chan []tool.Tool // unbuffered, so that the loop knows whether the turn took them
	gaveUp <-chan struct{}
	use    func(*users) (undo func()) // counts the turn
}

// backoff schedules the retries of one operation. The zero value schedules none.
type backoff struct {
	failures int
	due      <-chan time.Time
}

func (b *backoff) fail() {
	b.due = time.After(timing.Backoff(b.failures, retryFirst, retryFirst<<retryDoubles))
	b.failures++
}

// action is what it takes for a seat's next turn to have the desired servers.
type action int

const (
	keepRunning action = iota
	keepStaged
	awaitRetry
	startDesired
)

// plan compares the desired servers with those that the seat has. broken is nil unless a retry is pending.
func plan(desired []Spec, running, staged *set, broken []Spec) action {
	switch {
	case equal(desired, running.specs):
		return keepRunning
	case staged != nil && equal(desired, staged.specs):
		return keepStaged
	case broken != nil && equal(desired, broken):
		return awaitRetry
	}
	return startDesired
}

// signal changes a seat's pending signals and wakes its loop. It returns nil if the node does not have the seat.
func (s *Servers) signal(handle string, change func(*signals)) *seat {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.seats[handle]
	if st == nil || st.ctx.Err() != nil {
		return nil
	}
	change(&st.pending)
	st.rouse()
	return st
}

// rouse wakes the loop, or starts it. The caller holds mu.
func (st *seat) rouse() {
	if st.phase == dormant && st.ctx.Err() == nil {
		st.phase = working
		st.loop.Go(func() { st.run(st.ctx) })
	}
	select {
	case st.wake <- struct{}{}:
	default:
	}
}

// run is the seat's loop.
func (st *seat) run(ctx context.Context) {
	for ctx.Err() == nil {
		switch todo, next := st.next(); next {
		case dormant:
			return
		case waiting:
			st.wait(ctx)
		case working:
			forTurn := len(todo.turns) > 0
			if todo.revised {
				st.restart.failures = 0
			}
			if retry := todo.revised || todo.retry; retry || forTurn { // a turn also notices a rotated secret
				st.reconcile(ctx, retry, forTurn)
			}
			if (todo.check || forTurn) && st.recheck.due == nil {
				st.refresh(ctx, forTurn)
			}
			for _, turn := range todo.turns {
				st.serve(turn)
			}
			st.relist(ctx, todo.lists)
		}
	}
}

// next takes the pending signals and enters the phase that follows from them.
func (st *seat) next() (todo signals, _ phase) {
	st.mu.Lock()
	defer st.mu.Unlock()
	todo, st.pending, st.tools, st.users = st.pending, signals{}, st.running.tools, &st.running.users
	st.listed = cmp.Or(st.staged, st.running).tools
	switch {
	case todo.any():
		st.phase = working
	case len(st.running.servers) == 0 && st.staged == nil && st.restart.due == nil:
		st.phase = dormant
	default:
		st.phase = waiting
	}
	return todo, st.phase
}

func (st *seat) wait(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-st.wake:
	case <-st.restart.due:
		st.signal(st.handle, func(p *signals) { p.retry = true })
	case <-st.recheck.due:
		st.recheck.due = nil
		st.signal(st.handle, func(p *signals) { p.check = true })
	}
}

// reconcile stages the desired servers. If they do not start, the seat keeps those that it has. Turns alone do not
// retry that, or each would wait for it.
func (st *seat) reconcile(ctx context.Context, retry, forTurn bool) {
	if retry {
		st.broken, st.restart.due = nil, nil
	}
	release := st.admit(ctx, st.reading, forTurn)
	desired, err := st.of(ctx, st.handle)
	release()
	if ctx.Err() != nil || err != nil && st.restart.due != nil {
		return
	}
	if err == nil {
		switch plan(desired, st.running, st.staged, st.broken) {
		case awaitRetry:
			return
		case keepStaged:
		case keepRunning:
			st.stage(ctx, nil)
		case startDesired:
			err = st.start(ctx, desired, forTurn)
		}
	}
	if err == nil {
		st.broken, st.restart = nil, backoff{}
	} else if ctx.Err() == nil {
		st.log.Error("seat_servers_not_replaced", "seat", st.handle, "retries", st.restart.failures, "err", err, "do", "correct the company document or this node; until then the seat works with the servers that it had")
		st.broken = desired
		st.restart.fail()
	}
}

func (st *seat) start(ctx context.Context, specs []Spec, forTurn bool) error {
	defer st.admit(ctx, st.starting, forTurn)()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	started, err := st.startThese(ctx, st.handle, st.epoch, specs)
	if err == nil {
		st.stage(ctx, started)
	}
	return err
}

func (st *seat) stage(ctx context.Context, next *set) {
	_ = st.staged.end(ctx) // what is left is remembered, and ended with the seat
	st.staged = next
}

// admit waits for one of the node's slots, unless or until a turn waits: other seats must not hold up a turn.
func (st *seat) admit(ctx context.Context, limit slots, forTurn bool) (release func()) {
	for ctx.Err() == nil && !forTurn && !st.turnWaits() {
		select {
		case limit <- struct{}{}:
			return limit.free
		case <-st.wake:
		case <-ctx.Done():
		}
	}
	return func() {}
}

func (st *seat) turnWaits() bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return len(st.pending.turns) > 0
}

// refresh brings the next turn's tools up to date, and reports a server that stays unreachable.
func (st *seat) refresh(ctx context.Context, forTurn bool) {
	down, err := cmp.Or(st.staged, st.running).refresh(ctx, forTurn)
	if err == nil || ctx.Err() != nil {
		st.recheck = backoff{}
		return
	}
	st.log.Warn("server_check_failed", "seat", st.handle, "err", err, "do", "look at the server; the node releases a seat whose server stays unreachable")
	if st.recheck.fail(); down && st.recheck.failures >= maxChecks && st.Unreachable != nil {
		st.Unreachable(st.handle)
	}
}

// serve gives a turn its tools. Staged servers take over only if it still waits: else it has begun with the old ones.
func (st *seat) serve(turn turnRequest) {
	next := cmp.Or(st.staged, st.running)
	undo := turn.use(&next.users)
	select {
	case turn.tools <- next.tools:
	case <-turn.gaveUp:
		undo()
		return
	}
	if old := st.running; old != next {
		st.running, st.staged = next, nil
		st.mu.Lock()
		st.tools, st.users = next.tools, &next.users
		st.mu.Unlock()
		st.retiring.Go(func() {
			old.users.wait(st.ctx)
			_ = old.end(st.ctx) // what is left is remembered, and ended with the seat
		})
		st.log.Info("seat_servers_replaced", "seat", st.handle)
	}
}
