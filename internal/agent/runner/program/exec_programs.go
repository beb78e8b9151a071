package program

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// defaultMaxIdle is for how many idle seats a node keeps programs.
const defaultMaxIdle = 100

// maxWaiting bounds the programs that a seat keeps for recent scopes, beyond one for each turn that it may run at once.
const maxWaiting = 16

// Programs has the programs that a node keeps, and the slots of all that run. The zero value is ready to use.
type Programs struct {
	// MaxIdle bounds the seats that have programs and use none. Beyond it, the programs of the longest idle seat are
	// ended; 0 means 100.
	MaxIdle int

	mu     sync.Mutex // guards what follows, each seatPrograms, and the users of each program
	bySeat map[string]*seatPrograms
	idle   []*seatPrograms // longest idle first
	places places
}

// seatPrograms are the programs of one seat.
type seatPrograms struct {
	handle   string
	slots    []bool // which are taken
	running  int    // how many are
	reserved int    // turns that Limit has admitted
	kept     []*keptProgram
	busy     int // kept programs that have users
	env      envReads

	// Of a multiplexed seat.
	shared   *keptProgram   // gets the next turn; nil for none
	starting chan struct{}  // is closed when the turn that starts shared is done with that; nil if none does
	private  int            // slots of programs that run a single turn
	deaths   map[string]int // by mail id: how often a program ended under it
}

// keptProgram belongs to a turn, or between turns to the goroutine of wait. Only its owner talks to it or ends it. One that
// is multiplexed belongs to the goroutine of sharedProgram.serve.
type keptProgram struct {
	slot
	key      programKey
	current  func() bool
	exec     Exec // with its folders
	child    *subprocess.Child
	log      *slog.Logger
	request  atomic.Pointer[runner.Request]  // of its latest turn
	refusals atomic.Pointer[egress.Refusals] // of that turn
	turns    int                             // that it has done
	watcher  sync.WaitGroup                  // of watchSecrets
	shared   *sharedProgram                  // nil unless it is multiplexed

	users     int // turns that use it, or wait for its slot
	idleSince time.Time

	// Once it is idle, retire ends it politely, and stop at once. Stopping implies retiring.
	retired, stopped context.Context
	retire           context.CancelFunc
	stop             context.CancelCauseFunc

	taken chan struct{} // unbuffered: passes it to a turn
	done  chan struct{} // closed when it has been ended
}

// seatOf returns a seat's entry, known or new. The caller holds mu.
func (ps *Programs) seatOf(handle string) *seatPrograms {
	s := ps.bySeat[handle]
	if s == nil {
		if ps.bySeat == nil {
			ps.bySeat = map[string]*seatPrograms{}
		}
		s = &seatPrograms{handle: handle}
		ps.bySeat[handle] = s
	}
	return s
}

// prune forgets a seat that has nothing. The caller holds mu.
func (ps *Programs) prune(s *seatPrograms) {
	if s.running+s.reserved+s.busy+s.env.waiting+len(s.deaths) == 0 && s.starting == nil {
		delete(ps.bySeat, s.handle)
	}
}

// obtain returns an idle program that has the key, which the caller then owns, or else a slot for a new one. It ends an
// idle program if the seat may have no more.
func (ps *Programs) obtain(seat string, key programKey, concurrency int) (*keptProgram, slot) {
	for {
		p, at := ps.claim(seat, key, concurrency)
		if p == nil || p.take(key) {
			return p, at
		}
		p.leave()
	}
}

// claim sets aside an idle program for the caller to use or replace, or takes a slot.
func (ps *Programs) claim(seat string, key programKey, concurrency int) (*keptProgram, slot) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	s := ps.seatOf(seat)
	p, spare := s.idleWith(key)
	// A program that waits for another scope's next turn stays, as long as the node has room.
	waits := spare != nil && spare.key.scope != key.scope && spare.retired.Err() == nil
	wanted := s.running < concurrency || (waits && s.running < concurrency+maxWaiting)
	if grows := s.running < s.reserved || (wanted && ps.places.spare()); p == nil && !grows {
		p = spare
	}
	if p == nil && key.scope != "" { // the low slots name the seat's lasting folders
		return nil, ps.takeSlot(s, false, max(concurrency, 1))
	}
	if p == nil {
		return nil, ps.takeSlot(s, false, 0)
	}
	p.use()
	return p, slot{}
}

// idleWith returns the idle program with the key that worked last, so that those which the seat does not need expire.
// spare is the idle program that would be missed least. Either may be nil.
func (s *seatPrograms) idleWith(key programKey) (match, spare *keptProgram) {
	for _, p := range s.kept {
		if p.key.epoch != key.epoch || p.key.env != key.env {
			p.retire()
		}
		switch retired := p.retired.Err() != nil; {
		case p.users > 0:
		case p.key == key && !retired:
			if match == nil || p.idleSince.After(match.idleSince) {
				match = p
			}
		case spare == nil || spare.retired.Err() == nil && (retired || p.idleSince.Before(spare.idleSince)):
			spare = p
		}
	}
	return match, spare
}

// add takes in a new program, with the caller as its user.
func (ps *Programs) add(p *keptProgram) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	p.seat.kept = append(p.seat.kept, p)
	p.use()
}

// use adds a user. The caller holds Programs.mu.
func (p *keptProgram) use() {
	if p.users++; p.users > 1 {
		return
	}
	if p.seat.busy++; p.seat.busy == 1 {
		p.programs.notIdle(p.seat)
	}
}

// leave takes away a user, and keeps the idle seats within their bound.
func (p *keptProgram) leave() {
	ps, s := p.programs, p.seat
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if p.users--; p.users > 0 {
		return
	}
	if p.idleSince = time.Now(); p.shared != nil && p.retired.Err() != nil {
		poke(p.shared.unused)
	}
	if s.busy--; s.busy == 0 && s.keeps() {
		ps.idle = append(ps.idle, s)
	}
	if len(ps.idle) > cmp.Or(ps.MaxIdle, defaultMaxIdle) {
		for _, old := range ps.idle[0].kept {
			old.retire()
		}
		ps.idle = slices.Delete(ps.idle, 0, 1)
	}
	ps.prune(s)
}

// keeps reports whether the seat has a program that may get another turn.
func (s *seatPrograms) keeps() bool {
	return slices.ContainsFunc(s.kept, func(p *keptProgram) bool { return p.retired.Err() == nil })
}

func (ps *Programs) notIdle(s *seatPrograms) {
	ps.idle = slices.DeleteFunc(ps.idle, func(other *seatPrograms) bool { return other == s })
}

// idleFor returns for how long the program has had no user.
func (p *keptProgram) idleFor() (_ time.Duration, idle bool) {
	p.programs.mu.Lock()
	defer p.programs.mu.Unlock()
	if p.users > 0 {
		return 0, false
	}
	return time.Since(p.idleSince), true
}

// unused returns the seat's programs that have no user.
func (ps *Programs) unused(seat string) (found []*keptProgram) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if s := ps.bySeat[seat]; s != nil {
		for _, p := range s.kept {
			if p.users == 0 {
				found = append(found, p)
			}
		}
	}
	return found
}

func (ps *Programs) all() (found []*keptProgram) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, s := range ps.bySeat {
		found = append(found, s.kept...)
	}
	return found
}

// Stop has each program of the seat ended as soon as no turn uses it. It does not block.
func (ps *Programs) Stop(seat string, cause error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if s := ps.bySeat[seat]; s != nil {
		for _, p := range s.kept {
			p.stop(cause)
		}
		s.deaths = nil
		ps.prune(s)
	}
}

// Settle waits for the end of the seat's idle programs that will get no more turns. Afterwards subprocess.Started tells
// whether they left something. It reports false if ctx ended first.
func (ps *Programs) Settle(ctx context.Context, seat string) bool {
	for _, p := range slices.DeleteFunc(ps.unused(seat), func(p *keptProgram) bool { return !p.retireIfOutdated() }) {
		if _, idle := p.idleFor(); !idle { // a turn took it before it was retired
			continue
		}
		select {
		case <-p.done:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// Close ends all idle programs and waits for them. The others end with their turns.
func (ps *Programs) Close(ctx context.Context) {
	all := ps.all()
	for _, p := range all {
		p.stop(context.Canceled)
	}
	for _, p := range all {
		ps.Settle(ctx, p.seat.handle)
	}
}

// RetireOutdated ends the kept programs of roles that have changed.
func (ps *Programs) RetireOutdated() {
	for _, p := range ps.all() {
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
	if p.shared != nil { // it would wait for this user to leave
		poke(p.shared.abort)
	}
	select {
	case taken <- struct{}{}:
		return true
	case <-p.done: // ending a program is bounded
		return false
	}
}

// keep gives up the ownership of a program that has done its turn.
func (p *keptProgram) keep(keepAlive time.Duration) {
	p.turns++
	p.leave()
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
			p.warnOfOutput(line, "have the program write nothing to stdout between a done line and its next turn")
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

func (p *keptProgram) warnOfOutput(line []byte, do string) {
	p.log.Warn("runner_output_between_turns", "do", do+"; `tenure seat logs` has the line")
	p.exec.wrote(runner.Request{Seat: p.seat.handle, Epoch: p.key.epoch})("on stdout, outside a turn: "+excerptOf(line), false)
}

// end ends the program and all that it started. Its owner calls it once.
func (p *keptProgram) end(ctx context.Context, how subprocess.Farewell) error {
	defer close(p.done)
	ps, s := p.programs, p.seat
	p.retire()
	ps.mu.Lock()
	if !s.keeps() {
		ps.notIdle(s)
	}
	ps.mu.Unlock()
	err := endProgram(ctx, p.child, how)
	p.watcher.Wait()
	p.exec.home.Close()
	p.exec.model.Close()
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if s.kept = slices.DeleteFunc(s.kept, func(other *keptProgram) bool { return other == p }); s.shared == p {
		s.shared = nil
	}
	p.free()
	return err
}
