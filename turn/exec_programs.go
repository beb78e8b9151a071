package turn

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/child"
)

// defaultMaxIdle is how many programs a node keeps between turns.
const defaultMaxIdle = 100

// Programs has the programs that a node keeps, one for each seat at most. The zero value is ready to use.
type Programs struct {
	MaxIdle int // beyond it, the longest idle program is ended; 0 means 100

	mu     sync.Mutex
	bySeat map[string]*keptProgram
	idle   []*keptProgram // longest idle first
}

// keptProgram belongs to a turn, or between turns to the goroutine of wait. Only its owner talks to it or ends it.
type keptProgram struct {
	programs *Programs
	seat     string
	key      programKey
	current  func() bool
	child    *child.Child
	log      *slog.Logger
	request  atomic.Pointer[Request] // of its latest turn
	turns    int                     // that it has done
	busy     atomic.Bool             // a turn owns it
	watcher  sync.WaitGroup          // of watchSecrets

	// Once it is idle, retire ends it politely, and stop at once. Stopping implies retiring.
	retired, stopped context.Context
	retire           context.CancelFunc
	stop             context.CancelCauseFunc

	taken chan struct{} // unbuffered: passes it to a turn
	done  chan struct{} // closed when it has been ended
}

// start starts a program, which the caller then owns.
func (ps *Programs) start(ctx context.Context, e Exec, req Request, key programKey, current func() bool) (_ *keptProgram, err error) {
	p := &keptProgram{
		programs: ps, seat: req.Seat, key: key, current: current, taken: make(chan struct{}), done: make(chan struct{}),
		log: cmp.Or(e.Log, slog.New(slog.DiscardHandler)).With(keySeat, req.Seat, keyEpoch, req.Epoch),
	}
	p.request.Store(&req)
	p.busy.Store(true)
	if p.child, err = e.startWith(req, func(line string, cut bool) { e.wrote(*p.request.Load())(line, cut) }); err != nil {
		return nil, err
	}
	p.child.Expect()
	p.stopped, p.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	p.retired, p.retire = context.WithCancel(p.stopped)
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.bySeat == nil {
		ps.bySeat = map[string]*keptProgram{}
	}
	ps.bySeat[p.seat] = p
	return p, nil
}

func (ps *Programs) of(seat string) *keptProgram {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return ps.bySeat[seat]
}

func (ps *Programs) all() []*keptProgram {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return slices.Collect(maps.Values(ps.bySeat))
}

// setIdle keeps the list of idle programs in order and within its bound.
func (ps *Programs) setIdle(p *keptProgram, idle bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if !idle {
		ps.idle = slices.DeleteFunc(ps.idle, func(other *keptProgram) bool { return other == p })
	} else if ps.idle = append(ps.idle, p); len(ps.idle) > cmp.Or(ps.MaxIdle, defaultMaxIdle) {
		ps.idle[0].retire()
		ps.idle = slices.Delete(ps.idle, 0, 1)
	}
}

// stop has the seat's program ended as soon as no turn owns it. It does not block.
func (ps *Programs) stop(seat string, cause error) {
	if p := ps.of(seat); p != nil {
		p.stop(cause)
	}
}

// settle waits for the end of the seat's idle program if that will get no more turns. Afterwards child.Started tells
// whether it left something. It reports false if ctx ended first.
func (ps *Programs) settle(ctx context.Context, seat string) bool {
	p := ps.of(seat)
	if p == nil || p.busy.Load() || !p.retireIfOutdated() {
		return true
	}
	select {
	case <-p.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// Close ends all idle programs and waits for them. The others end with their turns.
func (ps *Programs) Close(ctx context.Context) {
	all := ps.all()
	for _, p := range all {
		p.stop(errDetached)
	}
	for _, p := range all {
		ps.settle(ctx, p.seat)
	}
}

// Applied implements part.Updater: it ends the kept programs of roles that changed.
func (x *Inboxes) Applied() {
	for _, p := range x.Programs.all() {
		p.retireIfOutdated()
	}
}

// retireIfOutdated reports whether the program is retired, for this reason or another.
func (p *keptProgram) retireIfOutdated() bool {
	if !p.current() {
		p.retire()
	}
	return p.retired.Err() != nil
}

// take makes the caller the owner of an idle program, or reports false once that has been ended.
func (p *keptProgram) take(key programKey) bool {
	taken := p.taken
	if p.key != key || p.retireIfOutdated() {
		p.retire()
		taken = nil
	}
	select {
	case taken <- struct{}{}:
		p.busy.Store(true)
		p.programs.setIdle(p, false)
		return true
	case <-p.done: // ending a program is bounded
		return false
	}
}

// keep gives up the ownership of a program that has done its turn.
func (p *keptProgram) keep(keepAlive time.Duration) {
	p.turns++
	p.busy.Store(false)
	p.programs.setIdle(p, true)
	go p.wait(keepAlive)
}

// wait watches an idle program until a turn takes it, or ends it.
func (p *keptProgram) wait(keepAlive time.Duration) {
	timeout := time.NewTimer(keepAlive)
	defer timeout.Stop()
	how := farewellPolite
	select {
	case <-p.taken:
		return
	case line, ok := <-p.child.Lines:
		if ok || p.child.TooLong() {
			how = farewellTerminate
			p.log.Warn("runner_output_between_turns", "line", clip(string(line), maxExcerpt),
				"do", "have the program write nothing to stdout between a done line and its next turn")
		}
	case <-p.child.Gone:
	case <-timeout.C:
	case <-p.retired.Done():
	}
	if p.stopped.Err() != nil {
		how = farewellFenced
	}
	if err := p.end(p.stopped, how); err != nil {
		p.log.Error(logChildrenAlive, keyErr, err)
	}
}

// end ends the program and all that it started. Its owner calls it once.
func (p *keptProgram) end(ctx context.Context, how child.Farewell) error {
	defer close(p.done)
	p.retire()
	p.programs.setIdle(p, false)
	err := endProgram(ctx, p.child, how)
	p.watcher.Wait()
	p.programs.mu.Lock()
	defer p.programs.mu.Unlock()
	delete(p.programs.bySeat, p.seat)
	return err
}
