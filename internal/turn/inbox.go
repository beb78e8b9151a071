package turn

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/sagas"
)

// errDetached ends an inbox's work when the seat is released.
var errDetached = errors.New("the seat lets go of its inbox")

// mode is how a seat's loop serves its foreground mailboxes: as serial, or as lanes (docs/design/turns.md). Only the loop
// calls it.
type mode interface {
	// busy reports whether runs are under way beside the loop. While they are, their processes cannot be told from leftovers.
	busy() bool
	// observe fills in what the scheduler knows of those mailboxes, and of the runs.
	observe(s *loopState, now time.Time)
	// do carries out a drop, or an action that the mode's own state has led to.
	do(ctx context.Context, what verb, box *mailbox) disposition
	// drain waits for all runs.
	drain(ctx context.Context)
}

// inbox is the loop that serves the mailboxes of one seat for one tenure. It asks next what to do, and does it.
type inbox struct {
	main    *mailbox   // the seat's inbox proper
	boxes   []*mailbox // by priority
	gate    *gate
	started *subprocess.Started
	kept    KeptPrograms
	watch   func(name string) watchdog.Beat
	lanes   atomic.Pointer[lanes] // nil while the seat runs one turn at a time; only the loop stores it

	jobsChanged atomic.Bool // since lanes last asked which jobs hold conversations
	revised     atomic.Bool // the company, since the loop last looked

	wake, quiesce chan struct{} // one slot each, never closed
	drops         chan drop     // unbuffered: the loop answers each drop that it takes
	done          chan struct{} // closed by the loop when it ends
	end           context.CancelCauseFunc

	// The loop owns the rest.
	state      loopState
	drop       drop        // valid while state.Drop
	reflection *reflection // under way; nil for none
	narrowed   time.Time   // when lanes ask the limits again; zero unless one refused
	leftovers  bool        // processes of an earlier turn are alive, and that was logged
}

// run serves the seat from when it is established until it is released, or a successor has a cursor.
func (b *inbox) run(ctx context.Context, established <-chan struct{}) {
	defer close(b.done)
	defer b.leave(ctx)
	select {
	case <-ctx.Done():
		return
	case <-b.quiesce:
		return
	case <-established:
	}
	b.state = loopState{Boxes: make([]boxState, len(b.boxes)), LastTurn: time.Now()}
	for _, box := range b.boxes {
		box.restart()
	}
	b.hastenAll()

	for {
		m := b.fit(ctx)
		if b.revised.Swap(false) {
			b.hastenAll()
		}
		b.poll(ctx)
		change := b.observe(ctx, m)
		switch a := next(b.state, time.Now()); a.Verb {
		case doStop:
			m.drain(ctx)
			b.main.leaveCount(ctx)
			return
		case doWait:
			b.wait(ctx, a.Until, change)
		default:
			b.do(ctx, a, m)
		}
	}
}

// foreground returns the control mailbox, if the seat has one, and the inbox. They are the first of its boxes.
func (b *inbox) foreground() []*mailbox { return b.boxes[:slices.Index(b.boxes, b.main)+1] }

// observe brings the state up to date. It returns the channel that announces the gate's next change, if that
// matters: an idle seat is not woken by every renewal.
func (b *inbox) observe(ctx context.Context, m mode) (change <-chan struct{}) {
	s, now := &b.state, time.Now()
	s.Reflecting = b.reflection != nil
	alone := s.Reflecting || s.Stopping || m.busy() || b.alone(ctx)
	holds, change := b.gate.watch()
	s.Shut, s.Paused = !alone || !holds.Lift(sagas.HoldPause).Free(), holds.Has(sagas.HoldPause)
	if wait := b.gate.wait.Load(); wait != nil {
		s.WaitUntil = wait.Until
	}
	m.observe(s, now)
	s.Boxes[slices.Index(b.boxes, b.main)].Count = b.main.countDue(now)

	switch last := len(b.boxes) - 1; {
	case s.Reflecting: // the mailbox belongs to the reflection's goroutine
		s.Boxes[last] = boxState{Background: true}
	case b.boxes[last].m.Box == events.Reflect:
		s.Boxes[last] = b.boxes[last].state("", now)
		s.notePending(s.Boxes[last], now)
	}
	if s.Shut || s.Paused || s.Reflecting {
		return change
	}
	return nil
}

// stepFor is more than one action can take by the bounds of its reads and writes, without the turn itself.
const stepFor = 5 * time.Minute

// watched returns a context for one action, which the watchdog expects to end.
func (b *inbox) watched(ctx context.Context) (_ context.Context, done func()) {
	beat := b.watch("inbox of " + b.main.seat())
	beat.Waits(stepFor)
	return context.WithValue(ctx, beating{}, beat), beat.Done
}

func (b *inbox) do(ctx context.Context, a action, m mode) {
	ctx, done := b.watched(ctx)
	defer done()
	box, v := b.boxes[a.Box], proceed
	switch a.Verb {
	case doPreempt:
		b.reflection.preempt(errMadeWay)
		b.reflected(ctx, <-b.reflection.done)
	case doPromote:
		b.state.Pending, b.state.SliceEnd = time.Now(), time.Now().Add(reflectSlice)
	case doReflect:
		v = b.reflect(ctx, box)
	case doPost:
		v = box.deliver(ctx)
	case doTidy:
		v = box.tidy(ctx)
	case doCount:
		v = box.recount(ctx)
	default:
		v = m.do(ctx, a.Verb, box)
	}
	b.apply(ctx, box, v)
}

// serveDrop answers the drop that waits.
func (b *inbox) serveDrop(ctx context.Context) {
	b.main.serve(ctx, b.drop)
	b.drop, b.state.Drop = drop{}, false
}

// apply draws the consequences of an action on a mailbox for the loop.
func (b *inbox) apply(ctx context.Context, box *mailbox, v disposition) {
	switch v {
	case deferred:
		b.hold()
	case agentless:
		b.gate.take(sagas.HoldAdmission)
	case postponed, unasked:
		if v == postponed && !box.sameMail(ctx) { // what could not be recorded may come from another stream
			b.state.Stopping = true
		}
		box.backoff = time.Now().Add(readAgain)
	case ended:
		b.state.Stopping = true
	case proceed, acked, nakked, aborted, held:
	}
}

// subscribe listens for control mail. It is called only once a job holds the seat or a conversation, so that moving a
// seat without jobs costs no second subscription. If it fails, the mail is found at the next heartbeat.
func (b *inbox) subscribe(ctx context.Context, box *mailbox) {
	if box.unsubscribe != nil {
		return
	}
	if stop, err := box.mail.Subscribe(ctx, box.seat(), box.m.Box, func(events.Wake) { b.remind(box.m.Box) }); err == nil {
		box.unsubscribe = stop
	}
}

// remind makes the loop read a mailbox. Any goroutine may call it.
func (b *inbox) remind(name events.Mailbox) {
	for _, box := range b.boxes {
		if box.m.Box == name {
			box.lost.Store(true)
		}
	}
	poke(b.wake)
}

// alone reports whether all processes of earlier turns have ended. While one has not, the gate is shut until the
// next renewal, and the seat is being released.
func (b *inbox) alone(ctx context.Context) bool {
	if !b.kept.Settle(ctx, b.main.seat()) {
		return false
	}
	err := b.started.Ended(ctx, b.main.seat())
	if err != nil {
		b.gate.take(sagas.HoldAdmission)
		b.main.worker.GiveBack(b.main.seat())
	}
	if err != nil && !b.leftovers {
		b.main.log().Error(logChildrenAlive, keyErr, err)
	}
	b.leftovers = err != nil
	return err == nil
}

// poll takes in the requests that came during the last action.
func (b *inbox) poll(ctx context.Context) {
	if b.state.Stopping = b.state.Stopping || ctx.Err() != nil; b.state.Stopping || b.state.Drop {
		return
	}
	select {
	case <-b.quiesce:
		b.state.Stopping = true
	case b.drop = <-b.drops:
		b.state.Drop = true
	default:
	}
}

// wait blocks until something may have changed, and at most until a time that is not zero.
func (b *inbox) wait(ctx context.Context, until time.Time, change <-chan struct{}) {
	var timer <-chan time.Time
	if !until.IsZero() {
		timer = time.After(time.Until(until))
	}
	var reflected <-chan disposition
	if b.reflection != nil {
		reflected = b.reflection.done
	}
	select {
	case <-b.quiesce:
		b.state.Stopping = true
	case b.drop = <-b.drops:
		b.state.Drop = true
	case v := <-reflected:
		b.reflected(ctx, v)
	case <-ctx.Done():
	case <-b.wake:
		b.narrowed = time.Time{} // a limit may have room now
	case <-change:
	case <-timer:
	}
}

// leave tidies up, so that a successor finds nothing to ask the ledger about.
func (b *inbox) leave(ctx context.Context) {
	for _, box := range b.boxes {
		if box.settled > 0 {
			box.tidy(ctx)
		}
		if box.unsubscribe != nil {
			box.unsubscribe()
		}
	}
}

// hold stops reading until a renewal succeeds. If one did between the refusal and the
// hold, it lifts the hold itself: otherwise that would last until the next renewal.
func (b *inbox) hold() {
	b.gate.take(sagas.HoldAdmission)
	if epoch, err := b.main.worker.Admission.MayStart(b.main.seat()); err == nil && epoch == b.main.m.Tenure.Epoch {
		b.gate.lift(sagas.HoldAdmission)
	}
}

// poke fills a one-slot channel without blocking.
func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
