package handoff

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/sagas"
)

// Steps writes the steps of handoffs; *commands.Shell does.
type Steps interface {
	Handoff(ctx context.Context, handle string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error)
}

// Gates hold the seats' inboxes; *turn.Inboxes does.
type Gates interface {
	// Quiesce takes the hold and waits for the turn in flight.
	Quiesce(ctx context.Context, handle, hold string) error
	Lift(handle string, fn func(sagas.Holds) sagas.Holds)
}

// Host is what handoffs need of the node's host. Its methods do nothing for a tenure that has
// ended.
type Host interface {
	// Unfit says why the node would not take the seat now, "" when it would.
	Unfit(handle string) events.DeclineReason
	// Warm prepares the seat's parts before the node has it; see component.Part.
	Warm(ctx context.Context, handle string) error
	// Claim claims the seat for the handoff that reserved it, and establishes it. free
	// is its lease as the log was last seen to have it, nil when that is not known.
	Claim(ctx context.Context, handle, saga string, free *aggregates.Lease) error
	// Has says whether the node has the seat under that tenure.
	Has(handle string, epoch uint64) bool
	// Flush takes the seat's parts down and says whether that is proven. The lease is
	// kept until it is handed over (H6).
	Flush(ctx context.Context, handle string, epoch uint64, reason events.Reason) bool
	// HandOver has release give back the lease of a seat that was flushed.
	HandOver(handle string, epoch uint64, release func() error) error
	// GiveUp finishes the teardown and gives the lease back plainly. Never a resume.
	GiveUp(ctx context.Context, handle string, epoch uint64, reason events.Reason)
	// Lapsed says whether the presence of that process has lapsed.
	Lapsed(ctx context.Context, process events.Incarnation) bool
	// Over is called when a handoff has ended, perhaps without moving the seat.
	// It is called under the Runner's lock, so it must not block or take the host's lock.
	Over()
}

// Limits of the runner.
const (
	// stepTimeout bounds one step's write.
	stepTimeout = 30 * time.Second
	// stepAgain is the pause after a step that was refused or not answered.
	stepAgain = 500 * time.Millisecond
	// warmAgain is the pause after a seat could not be prepared, which starts and ends its servers.
	warmAgain = 10 * time.Second
)

// Deps are the parts that a Runner works with.
type Deps struct {
	Self     events.Incarnation
	TTL      time.Duration // of leases
	Host     Host
	Steps    Steps
	Gates    Gates
	Unseen   commands.Unseen // of the log clock
	Watchdog *watchdog.Dog
	// Received is told how long a seat that came here was dark.
	Received func(dark time.Duration)
	Log      *slog.Logger
}

// Runner drives the handoffs that this node sees.
type Runner struct {
	Deps
	wake chan struct{} // one slot: due is not empty
	work sync.WaitGroup

	mu    sync.Mutex // guards what follows
	folds map[string]*fold
	due   []string // seats to run next
	// dark has the seats that take up the places of dark seats, and queued those that wait for one. All have a fold.
	dark, queued map[string]bool
	// ended has, for each node id, the incarnation that ended last: it left, or its presence was
	// taken over.
	ended map[string]events.Incarnation
	// free has the leases that were given back, so that a claim need not read them first.
	free    map[string]aggregates.Lease
	refused map[decline]time.Time // what was declined, and when
	failing map[events.Incarnation]failure
	live    bool   // the log was read up to the head that the start saw
	read    uint64 // position of the newest event given to Edge
	folded  uint64 // position of the newest event given to fold, which comes a moment later
	closed  bool
}

// New returns a runner that knows of no handoff yet.
func New(deps Deps) *Runner {
	return &Runner{
		Deps: deps, wake: make(chan struct{}, 1), folds: map[string]*fold{}, dark: map[string]bool{}, queued: map[string]bool{},
		ended: map[string]events.Incarnation{}, free: map[string]aggregates.Lease{},
		refused: map[decline]time.Time{}, failing: map[events.Incarnation]failure{},
	}
}

// Request asks for a handoff of the seat, from that tenure here to that process
// (docs/design/leases.md). The handoff waits for a turn in flight for as long as turn (H4).
func (r *Runner) Request(ctx context.Context, handle string, epoch uint64, to events.Incarnation, reason events.HandoffReason, by string, turn time.Duration) (sagas.Handoff, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	s, err := r.Steps.Handoff(ctx, handle, func(_ sagas.Handoff, l aggregates.Lease) sagas.HandoffCommand {
		patience := sagas.DefaultPatience(r.TTL, turn)
		return sagas.RequestHandoff{Handle: handle, From: r.Self, To: to, Reason: reason, By: by, Patience: patience, Epoch: epoch, Lease: l}
	})
	if err == nil {
		r.seed(s)
		r.Log.Info(logRequested, keySeat, handle, keySaga, s.ID(), "to", to, keyReason, reason)
	}
	return s, err
}

// kick runs the seat's handoff, now or once the run under way is over. The
// caller holds r.mu.
func (r *Runner) kick(handle string, f *fold) {
	switch {
	case r.closed, !r.live:
	case f.running:
		f.again = true
	default:
		f.running = true
		r.due = append(r.due, handle)
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}
}

// Run does what is due, each seat's on its own, until ctx ends; then it waits for
// what is under way.
func (r *Runner) Run(ctx context.Context) {
	defer r.work.Wait()
	defer r.close()
	duty := r.Watchdog.Watch("handoffs")
	defer duty.Done()
	idle := time.NewTicker(duty.Cadence())
	defer idle.Stop()
	for {
		duty.Waits(0)
		select {
		case <-ctx.Done():
			return
		case <-idle.C:
			continue
		case <-r.wake:
		}
		r.mu.Lock()
		due := r.due
		r.due = nil
		for _, handle := range due {
			f := r.folds[handle]
			r.work.Go(func() { r.run(ctx, handle, f) })
		}
		r.mu.Unlock()
	}
}

// run acts until nothing new has happened.
func (r *Runner) run(ctx context.Context, handle string, f *fold) {
	for {
		r.mu.Lock()
		f.again = false
		state := f.state
		r.mu.Unlock()
		unfit := events.DeclineReason("")
		if state.Open() && state.To == r.Self {
			unfit = r.Host.Unfit(handle)
		}
		effects := sagas.Next(state, sagas.Node{Self: r.Self, Unfit: unfit, TargetGone: r.targetGone(state)})
		wait := time.Duration(0)
		for _, effect := range effects {
			if pause := r.perform(ctx, state, effect); pause > 0 && (wait == 0 || pause < wait) {
				wait = pause
			}
		}
		r.mu.Lock()
		if !f.again || r.closed {
			f.running = false
			if len(effects) == 0 && !state.Open() && !f.again {
				r.lit(handle) // its end may have come by seed
				delete(r.folds, handle)
			}
			r.later(handle, f, wait)
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
	}
}

// targetGone says whether the handoff's target has ended.
func (r *Runner) targetGone(s sagas.Handoff) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	// What seed began may be ahead of the log as it was read here: the target may have
	// claimed its presence again since it ended.
	return r.read >= s.Last && r.ended[s.To.NodeID()] == s.To
}

// Reconsider runs the handoffs to this node, which may not take seats any more: it declines
// them, so that their sources need not take the seats down in vain.
func (r *Runner) Reconsider() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for handle, f := range r.folds {
		if f.state.To == r.Self && f.state.Open() {
			r.kick(handle, f)
		}
	}
}

// later kicks the seat's handoff after that pause; 0 is never. The caller holds
// r.mu.
func (r *Runner) later(handle string, f *fold, pause time.Duration) {
	if f.timer != nil {
		f.timer.Stop()
		f.timer = nil
	}
	if pause <= 0 || r.closed {
		return
	}
	f.timer = time.AfterFunc(pause, func() { r.elapsed(handle, f) })
}

// elapsed kicks the seat's handoff once its pause is over. By then it may be over
// and forgotten: a timer that has fired cannot be stopped any more.
func (r *Runner) elapsed(handle string, f *fold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.folds[handle] == f {
		r.kick(handle, f)
	}
}

// close ends the runner: no run begins after it.
func (r *Runner) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	for _, f := range r.folds {
		if f.timer != nil {
			f.timer.Stop()
		}
	}
}

// Open returns the seat's handoff, if one is open.
func (r *Runner) Open(handle string) (s sagas.Handoff, is bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.folds[handle]
	if f == nil || !f.state.Open() {
		return sagas.Handoff{}, false
	}
	return f.state, true
}
