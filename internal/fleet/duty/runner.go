package duty

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
)

// Config is what a runner needs to know. Durations are above zero.
type Config struct {
	NodeID   string
	TTL      time.Duration // the fleet's, in force (L7)
	Protocol int
	Local    string // see events.LeaseClaimed

	DeadOwners *[]events.Incarnation // see commands.Claim
}

// Duty is something that one node of the fleet does every so often.
type Duty struct {
	Name  string
	Every time.Duration
	// Tick does it once. ctx ends when the node stops or has lost the duty; what
	// must not be cut short by that is for Tick to finish, within a bound.
	Tick func(ctx context.Context) error
	// Ready, unless nil, reports whether this node can do the duty. It is called
	// before and between ticks, and must not block. A node that is not ready
	// does not claim the duty, and releases it if it holds it.
	Ready func() bool
}

// Leases writes the leases of duties; *commands.Shell does.
type Leases interface {
	Claim(ctx context.Context, l events.Lease, c commands.Claim, unseen commands.Unseen) (commands.Tenure, error)
	Renew(ctx context.Context, ts []commands.Tenure) []commands.Renewed
	Release(ctx context.Context, t commands.Tenure, reason events.Reason, why string) error
}

// Deps are the parts that a runner works with.
type Deps struct {
	Leases Leases
	Unseen commands.Unseen // of the log clock
	Ends   commands.Ends   // may be nil
	Now    clock.Source
	Watch  func(name string) watchdog.Beat // nil: nothing watches
	Log    *slog.Logger
	// Renewed, unless nil, is called after each round of renewals. It must not block.
	Renewed func()
}

// Limits of one answer.
const (
	claimTimeout   = 30 * time.Second
	releaseTimeout = 10 * time.Second
	// beatPart is when a renewal is due, as a part of a heartbeat: early, so that a
	// slow answer costs no duty.
	beatPart = 0.8
	// heartbeats of one TTL.
	beatsPerTTL = 3
)

// Runner holds the leases of a node's duties and ticks those it holds.
type Runner struct {
	cfg    Config
	deps   Deps
	duties []Duty
	log    *slog.Logger
	freed  []chan struct{} // for each duty, with one slot; see Observe

	mu   sync.Mutex // guards held; not held while calling out
	held map[string]*term
}

// term is one tenure of a duty.
type term struct {
	tenure commands.Tenure
	good   clock.Instant // read before the newest write that proved it was sent
	lapse  *time.Timer   // fires when good is a TTL ago: another node may have the duty soon after
	end    context.CancelCauseFunc
	last   PassResult
	ctx    context.Context //nolint:containedctx // it is the term's end, which ticks wait on
}

var (
	errLost     = errors.New("the duty is another's")
	errUnproven = errors.New("no renewal was answered for a whole lease TTL")
)

// NewRunner returns a runner that holds nothing yet.
func NewRunner(cfg Config, deps Deps, duties ...Duty) *Runner {
	if deps.Watch == nil {
		deps.Watch = (*watchdog.Dog)(nil).Watch
	}
	r := &Runner{cfg: cfg, deps: deps, duties: duties, log: deps.Log.With(keyNode, cfg.NodeID), held: map[string]*term{}}
	for range duties {
		r.freed = append(r.freed, make(chan struct{}, 1))
	}

	return r
}

// Observe takes in an event of FLEET that Deps.Ends knows already. When a process has ended, the runner asks for the duties
// that it does not hold, without waiting for their ticks. Observe does not block.
func (r *Runner) Observe(e events.Event) {
	if _, ended := e.(events.NodeEnded); !ended {
		return
	}
	for _, freed := range r.freed {
		select {
		case freed <- struct{}{}:
		default:
		}
	}
}

// Run ticks until ctx ends, then gives every duty back, after its last tick.
func (r *Runner) Run(ctx context.Context) error {
	beating, stop := context.WithCancel(context.WithoutCancel(ctx))
	var beats, loops sync.WaitGroup
	beats.Go(func() { r.heartbeats(beating) })
	for i, d := range r.duties {
		loops.Go(func() { r.loop(ctx, d, r.freed[i]) })
	}
	loops.Wait()
	stop()
	beats.Wait()
	for _, d := range r.duties {
		r.release(ctx, d.Name)
	}
	return context.Cause(ctx)
}

// loop ticks one duty: at once, then every so often.
func (r *Runner) loop(ctx context.Context, d Duty, freed <-chan struct{}) {
	beat := r.deps.Watch("duty " + d.Name)
	defer beat.Done()
	idle := time.NewTicker(beat.Cadence())
	defer idle.Stop()
	due := time.NewTimer(0)
	defer due.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-idle.C:
			beat.Waits(releaseTimeout)
			r.releaseIfUnready(ctx, d)
			beat.Waits(0)
			continue
		case <-freed:
			if r.mine(d.Name) != nil {
				continue
			}
		case <-due.C:
		}
		beat.Waits(tickTimeout + claimTimeout)
		r.tick(ctx, d)
		beat.Waits(0)
		due.Reset(d.Every)
	}
}

// tickTimeout bounds one tick: what is left then waits for the next one.
const tickTimeout = 10 * time.Minute

// tick does the duty once, if it is this node's.
func (r *Runner) tick(ctx context.Context, d Duty) {
	if r.releaseIfUnready(ctx, d) {
		return
	}
	t := r.ensure(ctx, d.Name)
	if t == nil {
		return
	}
	ticking, cancel := context.WithTimeoutCause(t.ctx, tickTimeout, errors.New("a tick took too long"))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	err := d.Tick(ticking) //nolint:contextcheck // the term outlives the wish to stop, by one tick
	r.recordPass(t, err)
	if err != nil && ctx.Err() == nil {
		r.log.Warn(logTickFailed, keyDuty, d.Name, keyErr, err)
	}
}

// ensure claims the duty if no node has it, and returns nil when it is not this
// node's, or that is not known.
func (r *Runner) ensure(ctx context.Context, name string) *term {
	if t := r.mine(name); t != nil {
		return t
	}
	t, err := r.claim(ctx, name)
	if err != nil && !errors.As(err, new(*aggregates.HeldError)) { // a peer's is tried again at the next tick
		r.log.Warn(logNotClaimed, keyDuty, name, keyErr, err)
	}
	return t
}

// claim begins a term, which the heartbeats then renew.
func (r *Runner) claim(ctx context.Context, name string) (*term, error) {
	// Cut short it would leave a lease that is not given back before it lapses.
	claiming, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	sent := r.deps.Now()
	lease := events.Lease{Kind: events.KindWorker, ID: name}
	tenure, err := r.deps.Leases.Claim(claiming, lease, commands.Claim{
		Preferred: r.cfg.NodeID, TTL: r.cfg.TTL, Protocol: r.cfg.Protocol, Local: r.cfg.Local, DeadLocal: r.cfg.Local, DeadOwners: r.cfg.DeadOwners,
		Ends: r.deps.Ends,
	}, r.deps.Unseen)
	if err != nil {
		return nil, err
	}
	r.log.Info(logClaimed, keyDuty, name, keyEpoch, tenure.Epoch)
	t := &term{tenure: tenure, good: sent}
	t.ctx, t.end = context.WithCancelCause(context.WithoutCancel(ctx))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held[name] = t
	t.lapse = time.AfterFunc(r.left(t), func() { r.lapsed(name, t) })
	return t, nil
}

// left is how long the term is still provably this node's. The caller holds r.mu.
func (r *Runner) left(t *term) time.Duration {
	return r.cfg.TTL - clock.HolderElapsed(t.good, r.deps.Now())
}

// lapsed ends a term that no renewal has proven for a TTL, and the tick under way with it.
func (r *Runner) lapsed(name string, t *term) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held[name] != t {
		return
	}
	if left := r.left(t); left > 0 { // a renewal was answered just now
		t.lapse.Reset(left)
		return
	}
	r.lose(name, t, errUnproven)
}

// lose ends one duty and nothing else (Case26). The caller holds r.mu.
func (r *Runner) lose(name string, t *term, why error) {
	delete(r.held, name)
	t.lapse.Stop()
	t.end(errLost)
	r.log.Warn(logLost, keyDuty, name, keyEpoch, t.tenure.Epoch, keyErr, why)
}

// mine returns the duty's term while it is provably this node's.
func (r *Runner) mine(name string) *term {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.held[name]
	if t == nil || r.left(t) <= 0 {
		return nil
	}
	return t
}

// heartbeats renews what is held until ctx ends.
func (r *Runner) heartbeats(ctx context.Context) {
	every := time.Duration(beatPart * float64(r.cfg.TTL/beatsPerTTL))
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		r.renew(ctx)
		if r.deps.Renewed != nil {
			r.deps.Renewed()
		}
	}
}

func (r *Runner) renew(ctx context.Context) {
	r.mu.Lock()
	ts := make([]commands.Tenure, 0, len(r.held))
	for _, t := range r.held {
		ts = append(ts, t.tenure)
	}
	r.mu.Unlock()
	if len(ts) == 0 {
		return
	}
	sent := r.deps.Now()
	ctx, cancel := context.WithTimeout(ctx, r.cfg.TTL/beatsPerTTL)
	defer cancel()
	for _, a := range r.deps.Leases.Renew(ctx, ts) {
		name := a.Tenure.Lease.ID
		if a.Err != nil && !a.Refused() {
			r.log.Warn(logNotRenewed, keyDuty, name, keyErr, a.Err)
		}
		r.mu.Lock()
		t := r.held[name]
		switch {
		case t == nil || t.tenure.Epoch != a.Tenure.Epoch:
		case a.Err == nil:
			t.tenure.Last, t.good = a.Tenure.Last, sent
			t.lapse.Reset(r.left(t))
		case a.Refused(), r.left(t) <= 0:
			r.lose(name, t, a.Err)
		}
		r.mu.Unlock()
	}
}

// releaseIfUnready releases a duty that this node cannot do, and reports whether that is so.
func (r *Runner) releaseIfUnready(ctx context.Context, d Duty) (unready bool) {
	if d.Ready == nil || d.Ready() {
		return false
	}
	r.release(ctx, d.Name)
	return true
}

// release releases a lease if it is held, even after ctx has ended.
func (r *Runner) release(ctx context.Context, name string) {
	r.mu.Lock()
	t := r.held[name]
	delete(r.held, name)
	r.mu.Unlock()
	if t == nil {
		return
	}
	t.lapse.Stop()
	t.end(context.Canceled)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	switch err := r.deps.Leases.Release(ctx, t.tenure, events.ReasonDrain, ""); {
	case errors.As(err, new(*aggregates.EndedError)):
	case err != nil:
		r.log.Warn(logNotReleased, keyDuty, name, keyEpoch, t.tenure.Epoch, keyErr, err)
	default:
		r.log.Info(logReleased, keyDuty, name, keyEpoch, t.tenure.Epoch)
	}
}
