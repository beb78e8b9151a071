// Package meter records what a node's agents spend, and holds them to the company's caps and loop limit.
//
// Before each step under a cap it stores the node's charges and reads USAGE up to the leader's end, so a cap is
// overshot by at most one step for each attempt under way. A seat that runs several turns at once also holds room for
// its steps, and narrows near a cap (width.go). Charges of uncapped seats are stored in the background.
// All methods are safe for concurrent use.
//
// A node keeps a snapshot of its fold in its data directory, so that capped seats do not wait for all of USAGE after
// a restart. The file may be deleted at any time. In the event log it would be a stored format to keep, and one
// node's mistake would reach all. Reading only the current month would not do, since sessions, chains and reports
// need the rest.
package meter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	brokerTimeout = 3 * time.Second // for one write, or to catch up
	retryPause    = 250 * time.Millisecond
	maxPause      = 5 * time.Second
)

// Meter is one node's meter.
type Meter struct {
	// Snapshot, if set before Run, names a file that spares the next start from reading all of USAGE.
	Snapshot string
	// Report, if set before Run, is told of each allowance that refuses work. It must not block.
	Report func(*allowance.Refusal)

	store   broker.Store
	shell   *commands.Shell
	company func() (company.Company, bool)
	log     *slog.Logger
	outbox  outbox
	leading chan struct{} // has a value while a round is under way
	spare   spare

	mu       sync.Mutex // guards what follows
	view     view
	changed  chan struct{} // closed and replaced when the view changes
	restart  func()        // interrupts the follower
	clock    brokerClock
	alarms   map[alarm]time.Time   // what was logged, and until when it need not be repeated
	local    *budget.Ledger        // this node's own chain mail, for when USAGE is unavailable
	next     *round                // that has not begun; nil if nobody waits for one
	claims   map[string]claim      // by attempt
	pending  map[string]pending    // by attempt
	loads    map[string]*load      // by seat
	launches map[string]launchHold // by the launch's name
	charged  []*hold               // of steps that have ended, in that order
}

// view is this node's fold of USAGE.
type view struct {
	*budget.Ledger
	zone     string    // the company's, when the fold began
	created  time.Time // of the stream
	position uint64
	stored   time.Time // of the record at position
	saved    uint64    // the position of the snapshot
	current  bool      // it has reached the end, and is following
}

// brokerClock extrapolates the broker's time with the monotonic clock. The node's wall clock decides nothing.
type brokerClock struct{ told, heard time.Time }

func (c brokerClock) now() time.Time { return c.told.Add(time.Since(c.heard)) }

// New returns a meter, which works while Run does. current returns the company's revision in force.
func New(store broker.Store, shell *commands.Shell, current func() (company.Company, bool), log *slog.Logger) *Meter {
	return &Meter{
		store: store, shell: shell, company: current, log: log,
		outbox:  outbox{shell: shell, log: log, wake: make(chan struct{}, 1), progress: make(chan struct{})},
		changed: make(chan struct{}), restart: func() {}, alarms: map[alarm]time.Time{}, local: budget.NewLedger(time.UTC),
		leading: make(chan struct{}, 1), claims: map[string]claim{}, loads: map[string]*load{}, pending: map[string]pending{},
		spare: spare{admitting: make(chan struct{}, 1)}, launches: map[string]launchHold{},
	}
}

// Run follows USAGE and stores charges until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() { m.outbox.run(ctx) })
	writer.Go(func() { m.keepSnapshots(ctx) })
	for pauses := retry.Backoff(retryPause, maxPause); ctx.Err() == nil; {
		err := m.follow(ctx)
		m.update(func(v *view) {
			if v.current {
				v.current = false
				pauses.Reset()
			}
			if errors.As(err, new(*broker.IdentityError)) {
				*v = view{}
			}
		})
		if errors.Is(err, context.Canceled) {
			continue
		}
		if m.raise(alarm{name: "unreadable"}, time.Minute) {
			m.log.Warn("usage_unreadable", "err", err, "do", "nothing if it passes; meanwhile seats under a cap wait")
		}
		retry.Sleep(ctx, pauses.NextBackOff())
	}
	return nil
}

// follow folds USAGE into the view until an error or a restart.
func (m *Meter) follow(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	usage := m.store.Stream(events.StreamUsage)
	info, err := m.end(retry.Patient(ctx), usage.Info) // in a new fleet, the stream may still be electing its leader
	if err != nil {
		return err
	}
	c, _ := m.company()
	m.mu.Lock()
	start := m.view // only this goroutine advances it
	m.mu.Unlock()
	if start.Ledger == nil || start.zone != c.Timezone || !start.created.Equal(info.CreatedAt) {
		start = m.firstView(ctx, c, info.CreatedAt)
	}
	m.update(func(v *view) { *v, m.restart = start, cancel })

	return usage.Follow(ctx, start.position+1, nil, m.apply)
}

func (m *Meter) apply(batch []events.Message, caughtUp bool) (err error) {
	charged := map[string]bool{} // by this node, which raises their alarms
	c, _ := m.company()
	m.update(func(v *view) {
		for _, msg := range batch {
			if !msg.Foreign() {
				var r events.Recorded
				if r, err = events.Decode(m.store.Subjects(), msg); err != nil {
					return
				}
				charges := events.ChargesOf(r.Event)
				if len(charges) == 0 {
					v.Apply(r.Event, r.At)
				}
				for _, e := range charges { // one by one, because a claim is judged by what came before it
					v.Apply(e, r.At)
					if r.Meta.Source == m.shell.Self() {
						charged[e.Handle] = true
						m.booked(e)
						m.judge(e.Attempt, c, r.At)
					}
				}
			}
			v.position, v.stored = msg.Seq, msg.At
		}
		v.current = v.current || caughtUp
	})
	for seat := range charged {
		gauges, _ := m.Gauges(seat) // if they are unknown, the next check warns
		m.warn(gauges)
	}
	return err
}

func (m *Meter) update(change func(*view)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.view)
	close(m.changed)
	m.changed = make(chan struct{})
}

// end asks the leader for the end of USAGE, and for its time.
func (m *Meter) end(ctx context.Context, ask func(context.Context) (broker.StreamInfo, error)) (broker.StreamInfo, error) {
	info, err := ask(ctx)
	if err == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.clock = brokerClock{info.Now, time.Now()}
	}
	return info, err
}

var errBehind = fmt.Errorf("%w: this node has not read all of USAGE yet", events.ErrUnavailable)

// A reader looks at the ledger, at the broker's time now. It must not block.
type reader func(l *budget.Ledger, c company.Company, now time.Time)

// peek calls read if the view has reached position. Otherwise it returns a channel that is closed when that may have
// changed. It asks the broker nothing.
func (m *Meter) peek(position uint64, read reader) (changed <-chan struct{}) {
	c, _ := m.company()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.view.zone != c.Timezone { // the days have other bounds now
		m.restart()
		return m.changed
	}
	if !m.view.current || m.view.position < position {
		return m.changed
	}
	read(m.view.Ledger, c, m.clock.now())
	return nil
}

// await calls read once the view has reached position.
func (m *Meter) await(ctx context.Context, position uint64, read reader) error {
	for changed := m.peek(position, read); changed != nil; changed = m.peek(position, read) {
		select {
		case <-changed:
		case <-ctx.Done():
			return errBehind
		}
	}
	return nil
}

// catchUp waits until the view has all that this node has charged and all that others have stored.
func (m *Meter) catchUp(ctx context.Context) error {
	stored, err := m.outbox.flush(ctx)
	if err != nil {
		return err
	}
	info, err := m.end(ctx, broker.FactsOf(m.store, events.StreamUsage).End)
	if err != nil {
		return err
	}
	if info.Messages == 0 { // all have expired, so the follower will see none
		info.Last = 0
	}
	return m.await(ctx, max(info.Last, stored), func(*budget.Ledger, company.Company, time.Time) {})
}
