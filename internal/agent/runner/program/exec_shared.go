package program

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const (
	// privateAfter is how often a program may end under a mail before that gets a program of its own.
	privateAfter = 2
	// maxDeaths bounds the mail of a seat for which that is counted. Mail that was parked is never crossed off.
	maxDeaths = 1 << 16
	// placeFor is how long a multiplexed turn waits for a program.
	placeFor = 30 * time.Second
	// maxRefusals bounds the answers to late calls that wait for the program to read. Further ones get none.
	maxRefusals = 1024
)

var errTurnOver = errors.New("refused: this turn is over")

// sharedProgram is what a multiplexed program has beside a kept one.
type sharedProgram struct {
	router
	unused chan struct{} // one slot: its last user has left
	abort  chan struct{} // one slot: end it although it has users

	// Set before over is closed.
	notStarted   error
	aborted      bool
	fault        *ProtocolError
	culprit      string // the run whose line is at fault; "" if that is not known
	lost, served int    // turns, see router.seal
	alive        error
	over         chan struct{}
}

// sharedFor returns the program that gets the turn, with the caller as a user: the seat's, or a new one.
func (k KeptExec) sharedFor(ctx context.Context, req runner.Request) (*keptProgram, *route, error) {
	e, err := k.currentEnv(ctx, req.Seat)
	if err != nil {
		return nil, nil, err
	}
	key := programKey{epoch: req.Epoch, env: e.env.fingerprint(), shared: true}
	var late <-chan time.Time
	for {
		p, at, wait := k.Programs.join(req, key)
		switch {
		case p != nil:
			if !p.retireIfOutdated() {
				if to := p.shared.open(req.RunID, preview.From(ctx), req.About); to != nil {
					return p, to, nil
				}
			}
			p.leave()
			continue
		case at.seat != nil:
			return k.launchShared(ctx, e, req, key, at)
		case late == nil:
			late = time.After(placeFor)
		}
		select {
		case <-wait:
		case <-late:
			return nil, nil, &runner.WaitError{Why: "the node has no place for another program; see " + LimitExtraPrograms, Harmless: true}
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("%s %w: %w", e, runner.ErrNotStarted, context.Cause(ctx))
		}
	}
}

// join adds the caller to the users of the seat's program. Without one, it returns a slot in which the caller starts
// it, or what to wait for before asking again.
//
// Beside its program, a seat may have one that is finishing its turns and one for mail that is tried alone. More need a
// place, or one crash would start a thousand.
func (ps *Programs) join(req runner.Request, key programKey) (_ *keptProgram, _ slot, wait <-chan struct{}) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	s, private := ps.seatOf(req.Seat), false
	for _, e := range req.Events {
		private = private || s.deaths[e.ID] >= privateAfter
	}
	switch p := s.shared; {
	case private:
		if s.private == 0 || ps.places.spare() {
			return nil, ps.takeSlot(s, true, 0), nil
		}
	case p != nil && p.key == key && p.retired.Err() == nil:
		p.use()
		return p, slot{}, nil
	case s.starting != nil:
		return nil, slot{}, s.starting
	default:
		_, ending := s.idleWith(key) // which retires those with other secrets
		if (ending == nil || ending.retired.Err() == nil) && (s.running-s.private < 2 || ps.places.spare()) {
			s.starting = make(chan struct{})
			return nil, ps.takeSlot(s, false, 0), nil
		}
	}
	if ps.places.freed == nil {
		ps.places.freed = make(chan struct{})
	}
	return nil, slot{}, ps.places.freed
}

// launchShared starts a multiplexed program in the slot that join returned.
func (k KeptExec) launchShared(ctx context.Context, e Exec, req runner.Request, key programKey, at slot) (p *keptProgram, to *route, err error) {
	ps, s, run := k.Programs, at.seat, req.RunID
	reports := req.About
	if !at.private {
		req = runner.Request{Seat: req.Seat, Epoch: req.Epoch} // its stderr is of no single turn
		defer func() {
			ps.mu.Lock()
			defer ps.mu.Unlock()
			close(s.starting)
			s.shared, s.starting = p, nil
			ps.prune(s)
		}()
	}
	if p, err = k.launch(ctx, e, req, key, at); err != nil {
		return nil, nil, err
	}
	p.shared = &sharedProgram{unused: make(chan struct{}, 1), abort: make(chan struct{}, 1), over: make(chan struct{})}
	to = p.shared.open(run, preview.From(ctx), reports)
	if ps.add(p); at.private {
		p.retire()
	}
	go p.serve(k.KeepAlive) //nolint:contextcheck // it lasts as long as the program
	return p, to, nil
}

// serve owns a multiplexed program from its start to its end.
func (p *keptProgram) serve(keepAlive time.Duration) {
	m := p.shared
	defer close(m.over)
	var refusing sync.WaitGroup
	defer refusing.Wait()
	refusals := make(chan []byte, maxRefusals)
	defer close(refusals)
	refusing.Go(func() { // the program may not read until its lines have been read
		for line := range refusals {
			p.child.Write(p.stopped, line)
		}
	})
	how := farewellTerminate
	if m.notStarted = p.child.AwaitStart(context.WithoutCancel(p.stopped)); m.notStarted == nil {
		how = p.dispatch(keepAlive, refusals)
	}
	if p.stopped.Err() != nil {
		how = farewellFenced
	}
	p.retire()
	m.lost, m.served = m.seal()
	if m.alive = p.end(p.stopped, how); m.alive != nil {
		p.log.Error(logChildrenAlive, keyErr, m.alive)
	}
}

// dispatch routes the program's lines until it is to be ended, and returns how.
func (p *keptProgram) dispatch(keepAlive time.Duration, refusals chan<- []byte) subprocess.Farewell {
	m, gone, retired, warned := p.shared, p.child.Gone, p.retired.Done(), false
	timeout := time.NewTimer(keepAlive)
	defer timeout.Stop()
	for {
		select {
		case text, ok := <-p.child.Lines:
			if edges, cut := edgesOf(text); cut {
				m.culprit = m.namedIn(ownFields(edges))
				m.fault = &ProtocolError{Line: m.lines + 1, What: lineTooLong}
				if m.culprit == "" && !p.private {
					m.fault.What += ", and no open turn is known to have written it" // which makes it no ErrTooLong
				}
				return farewellTerminate
			}
			if !ok {
				return farewellPolite
			}
			lost := m.route(text)
			if lost == nil {
				continue
			}
			if !warned || lost.fault != nil {
				warned = true
				p.warnOfOutput(text, "have the program repeat a turn's run in each line, and write none after the turn's done or failed line")
			}
			if m.fault = lost.fault; m.fault != nil {
				return farewellTerminate
			}
			if lost.call != "" && len(refusals) < cap(refusals) {
				refusals <- encodeResult(lost.run, lost.call, nil, errTurnOver, false)
			}
			continue
		case <-gone:
			if !p.child.Clean() { // what it started may hold its stdout open
				return farewellPolite
			}
			gone = nil
		case <-m.abort:
			m.aborted = true
			return farewellTerminate
		case <-timeout.C:
			if idle, _ := p.idleFor(); idle >= keepAlive {
				p.retire()
			} else {
				timeout.Reset(max(keepAlive-idle, 10*time.Millisecond))
			}
		case <-retired:
			retired = nil
		case <-m.unused:
		}
		if p.retired.Err() != nil { // so it gets no new user
			if _, idle := p.idleFor(); idle {
				return farewellPolite
			}
		}
	}
}

// diedUnder reports whether countDeath has a note of some mail of the turn.
func (ps *Programs) diedUnder(req runner.Request) bool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	s := ps.bySeat[req.Seat]

	return s != nil && slices.ContainsFunc(req.Events, func(e runner.TriggerEvent) bool { return s.deaths[e.ID] > 0 })
}

// countDeath notes that a program has ended under a turn, or with died false that this no longer matters.
func (p *keptProgram) countDeath(req runner.Request, died bool) {
	p.programs.mu.Lock()
	defer p.programs.mu.Unlock()
	s := p.seat
	if died && (s.deaths == nil || len(s.deaths) >= maxDeaths) {
		s.deaths = map[string]int{}
	}
	for _, e := range req.Events {
		if died {
			s.deaths[e.ID]++
		} else {
			delete(s.deaths, e.ID)
		}
	}
}
