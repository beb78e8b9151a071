package turn

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/sagas"
)

// How long a detach waits.
const (
	// finishFor bounds how long a voluntary release waits for what the inbox still does. The host has
	// waited for the turn in flight before (H4).
	finishFor = 30 * time.Second
)

const (
	// lookFor bounds one look for lost wake-ups; the mail's own bounds are shorter.
	lookFor = time.Minute
	// lookAgain is the pause before another look if the broker did not answer: wake-ups have a connection of
	// their own, and it may be back before the one that looks.
	lookAgain = time.Second
)

// Inboxes are the inboxes that this node's seats read, a part of each seat. Up and
// Down of one seat exclude each other by the host's lock on the seat.
type Inboxes struct {
	// Watch, set before the first Up, returns the Beat by which a loop shows that it is not stuck.
	// Run has such a loop, and so has each inbox while it has something to do (X1).
	Watch func(name string) watchdog.Beat
	// Holds, set before the first Up, takes the holds with which an inbox begins, a
	// person's pause (H3). An error refuses the seat; nil: there are none.
	Holds func(handle string) error
	// Reflect, set before the first Up, works on the seats' reflect mailboxes; nil: nothing does.
	Reflect *Worker
	// Programs, set before the first Up, has the seats' kept programs. They end with their inboxes.
	Programs KeptPrograms
	// Sleepers, set before the first Up, has the seats whose inboxes come up at their first mail; nil: there are none.
	Sleepers sleepers

	worker *Worker
	mail   Mail
	log    *slog.Logger

	started *subprocess.Started // what this node's programs may have left
	late    lateCalls

	mu     sync.Mutex // guards inbox
	inbox  map[string]*inbox
	looked chan struct{} // one slot: look for mail whose wake-up was lost

	hurry   chan struct{} // closed by Hurry
	hurried sync.Once
}

// sleepers are the seats that sleep on this node; *seat.Host has them. Neither method blocks.
type sleepers interface {
	Asleep(handle string) bool
	Rouse(handle string)
}

// NewInboxes returns the inboxes of a node, none up yet. started remembers what
// the turns' programs are; nil where there are none.
func NewInboxes(w *Worker, mail Mail, started *subprocess.Started, log *slog.Logger) *Inboxes {
	if started == nil {
		started = &subprocess.Started{}
	}
	return &Inboxes{
		Watch: (*watchdog.Dog)(nil).Watch, Programs: noPrograms{}, worker: w, mail: mail, started: started, log: log, inbox: map[string]*inbox{}, looked: make(chan struct{}, 1), hurry: make(chan struct{}),
	}
}

// Name implements component.Part.
func (x *Inboxes) Name() string { return "inbox" }

// Warm implements component.Part. It does nothing, because an inbox needs its cursor first.
func (x *Inboxes) Warm(context.Context, string) error { return nil }

// Up implements component.Part: it reads the seat's inbox once the seat is established. Before the
// first read, it subscribes to wake-ups, so that it misses no mail. It also takes the holds
// first, so that a new holder does not run mail that a pause holds (H3).
func (x *Inboxes) Up(ctx context.Context, s component.Held) error {
	handle := s.Tenure.Lease.ID
	if err := x.started.EndChildren(ctx, handle); err != nil {
		return err // Down says the same, so the seat is kept until they are gone
	}
	b := x.newInbox(s)
	var err error
	if b.main.unsubscribe, err = x.mail.Subscribe(ctx, handle, events.Inbox, func(w events.Wake) { x.heard(b, w) }); err != nil {
		return fmt.Errorf("subscribe to the wake-ups of %s: %w", handle, err)
	}
	// The inbox outlives the acquisition; Down ends it.
	reading, end := context.WithCancelCause(context.WithoutCancel(ctx))
	b.end = end
	x.mu.Lock()
	x.inbox[handle] = b
	x.mu.Unlock()
	go b.run(reading, s.Established)
	if x.Holds == nil {
		return nil
	}
	return x.Holds(handle)
}

func (x *Inboxes) newInbox(s component.Held) *inbox {
	b := &inbox{
		started: x.started, kept: x.Programs, watch: x.Watch, gate: newGate(),
		wake: make(chan struct{}, 1), quiesce: make(chan struct{}, 1), done: make(chan struct{}), drops: make(chan drop),
	}
	b.gate.late = &x.late
	for _, name := range x.mailboxes() {
		box := &mailbox{worker: x.worker, mail: x.mail, m: s.Mailboxes[name], gate: b.gate, node: x.log}
		switch name {
		case events.Inbox:
			b.main = box
		case events.Reflect:
			box.worker = x.Reflect
		case events.Control:
		}
		b.boxes = append(b.boxes, box)
	}
	return b
}

// mailboxes lists those that this node serves, by priority.
func (x *Inboxes) mailboxes() (names []events.Mailbox) {
	if x.worker.Jobs != nil {
		names = append(names, events.Control)
	}
	names = append(names, events.Inbox)
	if x.Reflect != nil {
		names = append(names, events.Reflect)
	}
	return names
}

// heard takes in a wake-up for b. Where some may have been lost, one look is for all seats.
func (x *Inboxes) heard(b *inbox, w events.Wake) {
	switch {
	case w.Odd:
		b.main.lost.Store(true)
	case w.Seq == 0:
		poke(x.looked)
		return
	default:
		b.main.countWake(w)
		b.main.hear(w)
	}
	poke(b.wake)
}

// Down implements component.Part: it stops reading and returns once nothing of the
// seat's work is left here. In a voluntary release the turn in flight gets time to
// end; else, or past that time, it is abandoned: its program is ended and nothing
// of it is settled. What cannot be proven gone is an error (H6).
func (x *Inboxes) Down(ctx context.Context, handle string, mode component.Mode) error {
	b := x.of(handle)
	if b == nil {
		return x.started.EndChildren(ctx, handle)
	}
	if mode == component.Voluntary {
		poke(b.quiesce)
		b.await(ctx, finishFor, x.hurry)
	}
	b.end(errDetached)
	if !b.await(ctx, runner.AbandonFor, nil) {
		return fmt.Errorf("the turn in flight on %s has not ended %v after it was told to", handle, runner.AbandonFor)
	}
	x.Programs.Stop(handle, errDetached)
	if !x.Programs.Settle(ctx, handle) {
		return fmt.Errorf("the kept program of %s has not ended: %w", handle, context.Cause(ctx))
	}
	if err := x.started.EndChildren(ctx, handle); err != nil {
		return err
	}
	x.mu.Lock()
	delete(x.inbox, handle)
	x.mu.Unlock()
	return nil
}

// Hurry makes every Down, even one under way, give turns no time to end, because the node must
// stop at once. It cannot be undone.
func (x *Inboxes) Hurry() { x.hurried.Do(func() { close(x.hurry) }) }

// await waits until the loop has ended, that long at most, or until enough is
// closed.
func (b *inbox) await(ctx context.Context, limit time.Duration, enough <-chan struct{}) bool {
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-b.done:
		return true
	case <-t.C:
	case <-enough:
	case <-ctx.Done():
	}
	select {
	case <-b.done:
		return true
	default:
		return false
	}
}

// Renewed lets seats that deferred their mail read on, because their admission is proven again
// (A2, D2). It also starts the search for lost wake-ups. It never blocks.
func (x *Inboxes) Renewed(handles []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, handle := range handles {
		if b := x.inbox[handle]; b != nil {
			b.gate.lift(sagas.HoldAdmission)
		}
	}
	poke(x.looked)
}

// Quiesce puts a named hold on the seat's inbox and waits for the turn in flight
// to end. It returns the cause of ctx if that ends first. The hold stays in either
// case. Without an attached inbox it returns nil. On a seat with lease_ttl it waits that long for a model's
// turn, and then ends it as soon as no outside call is under way.
func (x *Inboxes) Quiesce(ctx context.Context, handle, hold string) error {
	b := x.of(handle)
	if b == nil {
		return nil
	}
	b.gate.take(hold)
	return b.stillForMove(ctx)
}

// Busy reports whether the seat has a turn in flight.
func (x *Inboxes) Busy(handle string) bool {
	b := x.of(handle)
	return b != nil && b.gate.flying() > 0
}

// Hold puts a named hold on the seat's inbox; the turn in flight goes on.
func (x *Inboxes) Hold(handle, hold string) {
	if b := x.of(handle); b != nil {
		b.gate.take(hold)
	}
}

// Lift replaces the holds of the seat's inbox by what fn makes of them.
func (x *Inboxes) Lift(handle string, fn func(sagas.Holds) sagas.Holds) {
	if b := x.of(handle); b != nil {
		b.gate.set(fn)
	}
}

// RunEnded frees the mail that was held behind a run of the seat (D1). It does nothing for a
// seat that is not attached here: the node that attaches the seat frees the mail that no live
// run holds (Schedule17).
func (x *Inboxes) RunEnded(handle, _ string) {
	if b := x.of(handle); b != nil {
		poke(b.wake)
	}
}

// Cursor returns the cursor of a seat's inbox as this node last wrote it. found is false if the seat is not
// up here.
func (x *Inboxes) Cursor(handle string) (cursor events.CursorSnapshot, found bool) {
	b := x.of(handle)
	if b == nil {
		return cursor, false
	}
	return b.main.m.Current().CursorSnapshot, true
}

func (x *Inboxes) of(handle string) *inbox {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.inbox[handle]
}

// Run looks for lost wake-ups, one request for the whole node at each heartbeat and after a broken connection,
// until ctx ends (docs/design/turns.md).
func (x *Inboxes) Run(ctx context.Context) error {
	defer x.late.close()
	defer x.Programs.Close(context.WithoutCancel(ctx))
	beat := x.Watch("inboxes")
	defer beat.Done()
	idle := time.NewTicker(beat.Cadence())
	defer idle.Stop()
	for {
		beat.Waits(0)
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-idle.C:
			continue
		case <-x.looked:
		}
		beat.Waits(lookFor)
		var err error
		for _, box := range x.mailboxes() {
			if err = x.remind(ctx, box); err != nil {
				break
			}
		}
		if unanswered(err) && retry.Sleep(ctx, lookAgain) {
			poke(x.looked)
		}
	}
}

// remind tells the inboxes of seats for which such mail is kept, and wakes those seats that sleep.
func (x *Inboxes) remind(ctx context.Context, box events.Mailbox) error {
	waiting, err := x.mail.Waiting(ctx, box)
	if err != nil {
		return err
	}
	for handle := range waiting {
		if b := x.of(handle); b != nil {
			b.remind(box)
		} else if x.Sleepers != nil {
			x.Sleepers.Rouse(handle)
		}
	}
	return nil
}
