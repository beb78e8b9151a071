package sandbox

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// keeperTimeout exceeds the time that a keeper needs to end its command.
	keeperTimeout = 15 * time.Second
	// sweepInterval is how often Run looks for sandboxes whose stop did not reach this node.
	sweepInterval = 10 * time.Minute
	sweepRetry    = 15 * time.Second
)

// LocalConfig configures a Local.
type LocalConfig struct {
	Dir     string // absolute; holds a directory for each sandbox. "" if the node hosts none
	DataDir string // above Dir; other users are allowed to pass through it
	// CacheDir holds the caches of roles. It is below DataDir, and not below Dir.
	CacheDir string
	Secrets  Secrets
	// Isolation returns what decides what the command of a seat's sandbox sees; nil: it is not isolated.
	Isolation func(handle string, spec events.SandboxSpec) isolation.Seat
	// Send sends the report that a launch has ended.
	Send func(context.Context, events.Mail) (uint64, error)
	// InUse reports whether an open job still has the sandbox.
	InUse func(context.Context, Ref) (bool, error)
	// Counted charges what the model proxy of a launch has counted in all, in place of any earlier charge.
	Counted Charge
	// Erased returns a number that changes with each erasure that concerns a seat, and is 0 before the first. nil: there are none.
	Erased func(ctx context.Context, seat string) (uint64, error)
	Log    *slog.Logger
}

// Local is the Provider that hosts sandboxes on this machine. Their state is on disk and in their keepers, so they
// survive a restart of the node. Start needs Run to be running.
type Local struct {
	LocalConfig
	launched chan launched
	closed   chan struct{} // closed when Run returns
	locks    locks
	caches   *caches
}

// launched is a keeper to watch.
type launched struct {
	ref     Ref
	process *os.Process // nil unless it is a child of this process
}

// NewLocal returns the local provider.
func NewLocal(cfg LocalConfig) *Local {
	return &Local{
		LocalConfig: cfg, launched: make(chan launched), closed: make(chan struct{}),
		caches: &caches{dir: cfg.CacheDir, dataDir: cfg.DataDir, remove: subprocess.Remove, erased: cfg.Erased},
	}
}

func (l *Local) control(id string) string { return filepath.Join(l.Dir, id, controlDir) }

// lock serializes the verbs of one sandbox.
func (l *Local) lock(ctx context.Context, id string) (unlock func(), err error) {
	if l.Dir == "" {
		return nil, errors.New("this node runs no seats, and so hosts no sandboxes")
	}
	if events.ValidHandle(id) != nil {
		return nil, fmt.Errorf("%q is not the id of a sandbox", id)
	}

	return l.locks.lock(ctx, id)
}

// latest returns the sandbox's latest launch, or the zero Ref.
func (l *Local) latest(id string) (ref Ref, err error) {
	err = loadJSON(filepath.Join(l.control(id), refFile), &ref)
	return ref, err
}

// Start implements Provider.
func (l *Local) Start(ctx context.Context, ref Ref, in Input) error {
	unlock, err := l.lock(ctx, ref.ID)
	if err != nil {
		return err
	}
	defer unlock()
	if latest, err := l.latest(ref.ID); err != nil || latest.Launch >= ref.Launch {
		return err
	}

	// The launch before this one may have ended a moment ago, or while the node was down.
	measuring, cancel := context.WithTimeout(ctx, measureAtStart)
	defer cancel()
	l.retireFullCache(measuring, ref)

	plan, err := l.prepare(ctx, ref, in)
	if err != nil {
		return &StartError{err.Error()}
	}

	releaseCache, err := l.caches.attach(ctx, &plan)
	if err != nil {
		return &StartError{err.Error()}
	}
	defer releaseCache()

	process, err := spawn(ctx, l.control(ref.ID), plan)
	if err != nil {
		return &StartError{err.Error()}
	}
	select {
	case l.launched <- launched{ref, process}:
	case <-l.closed:
	}
	return nil
}

// Poll implements Provider.
func (l *Local) Poll(ctx context.Context, ref Ref, ttl time.Duration) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, keeperTimeout)
	defer cancel()
	unlock, err := l.lock(ctx, ref.ID)
	if err != nil {
		return Status{}, err
	}
	defer unlock()
	switch latest, err := l.latest(ref.ID); {
	case err != nil:
		return Status{}, err
	case latest.Launch != ref.Launch:
		return Status{State: Missing, Why: "the sandbox's node has no record of this launch"}, nil
	}
	s, running, err := askKeeper(ctx, l.control(ref.ID), keeperRequest{TTL: ttl, Seal: ref.Seal, Part: ref.Part, Sent: time.Now()})
	if err != nil {
		return Status{}, err
	}
	// A keeper still answers for a moment after it has stored the final status.
	var final *Status
	switch err := loadJSON(filepath.Join(l.control(ref.ID), statusFile), &final); {
	case err != nil:
		return Status{}, err
	case final != nil:
		return *final, nil
	case running:
		return s, nil
	}

	const why = "the sandbox's keeper left no result: it was killed, the machine restarted, or the disk is full"

	return Status{State: Missing, Why: why, Usage: lastCount(l.control(ref.ID))}, nil
}

// Stop implements Provider.
func (l *Local) Stop(ctx context.Context, ref Ref) error {
	ctx, cancel := context.WithTimeout(ctx, keeperTimeout)
	defer cancel()
	unlock, err := l.lock(ctx, ref.ID)
	if err != nil {
		return err
	}
	defer unlock()
	if _, _, err := askKeeper(ctx, l.control(ref.ID), keeperRequest{Stop: true, Wait: true}); err != nil {
		return err
	}
	if _, err := subprocess.SweepLeftovers(ctx, &subprocess.Started{}, ref.ID); err != nil { // a killed keeper leaves processes behind
		return err
	}
	if err := l.chargeCount(ctx, ref.ID); err != nil {
		return err
	}

	dir := filepath.Join(l.Dir, ref.ID)
	subprocess.Remove(dir)
	if _, err := os.Lstat(dir); !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s cannot be removed; remove it by hand", dir)
	}
	return nil
}

// Running implements Machine. It reads no keeper's answer, so one that hangs does not delay it.
func (l *Local) Running(ctx context.Context) (running []Ref, _ error) {
	entries, err := os.ReadDir(l.Dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	for _, entry := range entries {
		if !entry.IsDir() || !keeperRuns(ctx, l.control(entry.Name())) {
			continue
		}

		ref, err := l.latest(entry.Name())
		if err != nil {
			return nil, err
		}
		running = append(running, ref)
	}

	return running, context.Cause(ctx)
}

// Run reports launches as they end and removes the sandboxes of ended jobs, until ctx ends. It leaves keepers
// running, and the next Run finds them again.
func (l *Local) Run(ctx context.Context) error {
	defer close(l.closed)
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, id := range l.list() {
		wg.Go(func() { l.adopt(ctx, id) })
	}
	wg.Go(func() { l.sweepLoop(ctx) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case k := <-l.launched:
			wg.Go(func() { l.watch(ctx, k) })
		}
	}
}

func (l *Local) list() (ids []string) {
	entries, _ := os.ReadDir(l.Dir) // it does not exist before the first launch
	for _, e := range entries {
		ids = append(ids, e.Name())
	}
	return ids
}

// adopt watches a keeper that an earlier process started. The waiter finds those that have ended meanwhile.
func (l *Local) adopt(ctx context.Context, id string) {
	ref, err := l.latest(id)
	if _, running, _ := askKeeper(ctx, l.control(id), keeperRequest{}); err == nil && running {
		l.watch(ctx, launched{ref: ref})
	}
}

// watch reports the end of a launch. That only saves time: if it fails, the waiter's next poll has the same effect.
func (l *Local) watch(ctx context.Context, k launched) {
	if _, _, err := askKeeper(ctx, l.control(k.ref.ID), keeperRequest{Wait: true}); err != nil {
		return
	}
	if s, err := l.Poll(ctx, k.ref, 0); err == nil && s.State == Exited {
		_, _ = l.Send(ctx, k.ref.Report(EventExited, s).Mail(k.ref.Seat))
	}
	if k.process != nil {
		_ = k.process.Kill() // it is exiting, unless its socket was removed
		_, _ = k.process.Wait()
	}

	l.retireFullCache(ctx, k.ref) // last, because a large cache takes seconds to measure
	l.sweepCaches(ctx)
}

func (l *Local) sweepLoop(ctx context.Context) {
	for {
		pause := sweepInterval
		for _, id := range l.list() {
			if err := l.sweep(ctx, id); err != nil && ctx.Err() == nil && pause != sweepRetry {
				l.Log.Warn("sandbox_sweep_failed", "sandbox", id, "err", err)
				pause = sweepRetry
			}
		}

		if err := l.DropErasedCaches(ctx); err != nil && ctx.Err() == nil { // of erasures that this node has missed
			l.Log.Warn("sandbox_sweep_failed", "err", err)
			pause = sweepRetry
		}
		if !retry.Sleep(ctx, pause) {
			return
		}
	}
}

// sweep removes a sandbox that no job needs.
func (l *Local) sweep(ctx context.Context, id string) error {
	unlock, err := l.lock(ctx, id)
	if err != nil {
		return err
	}
	ref, err := l.latest(id)
	unlock()
	inUse := false
	if err == nil && ref.ID == id { // else its start was cut short
		inUse, err = l.InUse(ctx, ref)
	}
	if err != nil || inUse {
		return err
	}
	return l.Stop(ctx, Ref{ID: id})
}
