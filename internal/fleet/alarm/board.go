package alarm

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// Interval is the time between two merges of a node.
	Interval = 5 * time.Second

	syncTimeout  = 20 * time.Second
	staleAfter   = time.Minute
	maxConflicts = 8
	maxTelling   = 8 // messages to approvers that are under way
)

// Board is one node's side of the fleet's alarms. Its fields are set before it runs. It is safe for concurrent use.
type Board struct {
	Node string
	Cell fleetstate.Cell[State]
	// Removed reports whether the company no longer has a dependency.
	Removed func(Key) bool
	// Calls lists the approved calls that went wrong on the seats of this node.
	Calls func() []Call
	// Tell starts or continues the message to a call's approver, and reports whether that has ended.
	Tell func(context.Context, Alarm) bool
	Log  *slog.Logger

	mu      sync.Mutex // guards what follows
	streaks streaks
	recent  []Alarm
	readAt  time.Time // of recent
}

// Report implements health.Reporter.
func (b *Board) Report(u health.Use) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.streaks.byKey == nil {
		b.streaks.byKey = map[Key]*streak{}
	}
	b.streaks.add(u, b.Node, utcNow())
}

func utcNow() time.Time { return time.Now().UTC() }

// news returns what this node has yet to store, and the number of the newest use in that.
func (b *Board) news() (_ News, upTo uint64) {
	b.mu.Lock()
	n := b.streaks.news()
	upTo = b.streaks.uses
	b.mu.Unlock()

	n.Node = b.Node
	n.Removed = b.Removed
	n.Calls = b.Calls()

	return n, upTo
}

// List returns the fleet's alarms. It includes those that this node could not store, as with a full disk.
func (b *Board) List(ctx context.Context) ([]Alarm, error) {
	news, _ := b.news()
	stored, err := b.update(ctx, func(s State) State { return s })
	if err != nil {
		return nil, err
	}

	return stored.Merge(news, utcNow()).List(), nil
}

// Recent returns the alarms as of the last merge, without I/O. The caller must not change them.
func (b *Board) Recent() (_ []Alarm, known bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	return b.recent, time.Since(b.readAt) < staleAfter
}

// MarkSeen ends an alarm. That of a dependency comes back if the failures go on.
func (b *Board) MarkSeen(ctx context.Context, id, by string) error {
	_, err := b.save(ctx, func(s State) State { return s.MarkSeen(id, utcNow()) })
	if err == nil {
		b.Log.Info("alarm_seen", "alarm", id, "actor", by)
	}

	return err
}

// save stores this node's news, and a change after them.
func (b *Board) save(ctx context.Context, change func(State) State) (State, error) {
	var upTo uint64
	state, err := b.update(ctx, func(s State) State {
		var news News
		news, upTo = b.news()
		return change(s.Merge(news, utcNow()))
	})
	if err != nil {
		return State{}, err
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	if upTo >= b.streaks.saved { // else a later save has overtaken this one
		b.streaks.settle(upTo, state, utcNow())
	}

	return state, nil
}

// update stores a change of the state, unless it changes nothing.
func (b *Board) update(ctx context.Context, change func(State) State) (after State, _ error) {
	err := events.RetryOnConflict(maxConflicts, func() error {
		before, version, err := b.Cell.Load(ctx)
		if err != nil {
			return err
		}
		after = change(before)
		if after.equal(before) {
			return nil
		}

		return b.Cell.Swap(ctx, after, version)
	})

	return after, err
}

// Run merges this node's news until ctx ends. What fails is tried again; other lines of the log say that the broker is away.
func (b *Board) Run(ctx context.Context) error {
	for retry.Sleep(ctx, Interval) {
		b.sync(ctx)
	}

	return nil
}

func (b *Board) sync(ctx context.Context) {
	saving, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	if state, err := b.save(saving, func(s State) State { return s }); err == nil {
		b.show(state.List())
		b.tell(saving, state.Calls)
		return
	}

	reading, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	if alarms, err := b.List(reading); err == nil {
		b.show(alarms)
	}
}

// show keeps the alarms for Recent, and logs how they have changed.
func (b *Board) show(alarms []Alarm) {
	b.mu.Lock()
	before := b.recent
	b.recent = alarms
	b.readAt = time.Now()
	b.mu.Unlock()

	for _, a := range without(alarms, before) {
		b.Log.Warn("alarm_raised", "alarm", a.ID(), "why", cmp.Or(a.Seat, a.Node)+": "+a.Text(), "do", "open the console at /"+a.Link())
	}
	for _, a := range without(before, alarms) {
		b.Log.Info("alarm_ended", "alarm", a.ID())
	}
}

func without(alarms, others []Alarm) []Alarm {
	ids := map[string]bool{}
	for _, a := range others {
		ids[a.ID()] = true
	}

	return slices.DeleteFunc(slices.Clone(alarms), func(a Alarm) bool { return ids[a.ID()] })
}

// tell writes to approvers, also of a call that somebody else has marked as seen. The outbox sends each message once,
// however often it is asked.
func (b *Board) tell(ctx context.Context, calls []Call) {
	underWay := map[string]int{} // by approver, so that one's broken channel holds up no other
	for _, c := range calls {
		switch {
		case c.Told || underWay[c.Approver] >= maxTelling || ctx.Err() != nil:
		case b.Tell(ctx, c.alarm()):
			_, _ = b.update(ctx, func(s State) State { return s.withCall(c.Job, func(c *Call) { c.Told = true }) }) // else the next merge asks again
		default:
			underWay[c.Approver]++
		}
	}
}
