package coding

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

// maxPolls bounds the polls in flight to one provider or node. Each has its own limit, so that one that hangs does
// not delay the others.
const maxPolls = 16

// WaiterDeps is what a Waiter works with.
type WaiterDeps struct {
	Reader    jobstore.Reader
	Sandboxes sandbox.Provider
	Send      func(context.Context, events.Mail) (uint64, error)
	Polled    func(sandbox.State) // observes each poll; the state is "" if it failed
	Counted   sandbox.Charge
	Log       *slog.Logger
	// Absence, if not nil, is the method of sandbox.Router.
	Absence func(context.Context, sandbox.Ref) time.Duration
}

// Waiter is the duty sandbox-waiter. It polls the fleet's running sandboxes, which keeps them alive, and tells their
// seats by control mail when a launch ends. It stops a launch that is past its timeout if no holder does. It writes no
// job, and repeated charges add nothing, so two waiters at once do no harm.
type Waiter struct {
	WaiterDeps
	leaseTTL time.Duration
	ticks    chan struct{}
	results  chan pollResult

	// The rest belongs to Run's goroutine.
	watches  map[string]*watch // by job id; nil before the first scan
	position follow.Position   // in MEMORIES, up to which watches is current
	lastTick time.Time
	slots    map[string]chan struct{}
}

// watch is what the waiter knows of one launch.
type watch struct {
	ref   sandbox.Ref
	state events.JobState // running, or waiting for an answer
	since time.Time
	lost  int // the job's launches that were lost before it

	polling bool
	status  sandbox.Status // the latest answer
	failure error          // of the latest poll
	silence time.Duration  // since that answer, counting only time in which the waiter worked

	charged events.Usage // belongs to the poll that is under way

	overdue bool // an earlier round found it past its timeout, so a holder has had time to stop it
	over    bool // it is overdue, and known not to run

	reported  sandbox.Event
	reportSeq uint64 // in MAIL
}

type pollResult struct {
	watch  *watch
	status sandbox.Status
	over   bool
	err    error
	absent time.Duration // of its host, if the poll has failed
}

// timedOut reports whether the launch is past its timeout without having exited. It takes one poll to tell.
func (w *watch) timedOut(now time.Time) bool {
	polled := w.status.State != "" || w.failure != nil
	return polled && w.status.State != sandbox.Exited && now.Sub(w.since) >= w.ref.Spec.Timeout.Duration()
}

// due returns what the seat must be told, or "" for nothing.
func (w *watch) due(now time.Time, leaseTTL time.Duration) (sandbox.Event, sandbox.Status) {
	spec, age := w.ref.Spec, now.Sub(w.since)
	switch {
	case w.state == events.JobWaiting && age >= spec.Keep.Duration():
		return sandbox.EventExpired, sandbox.Status{}
	case w.state == events.JobWaiting:
	case w.status.State == sandbox.Exited:
		return sandbox.EventExited, w.status
	case w.timedOut(now):
		return sandbox.EventTimeout, w.status
	case w.status.State == sandbox.Missing:
		return sandbox.EventLost, w.status
	case w.silence > sandbox.LostAfter(spec, leaseTTL)+leaseTTL:
		why := fmt.Sprintf("the sandbox has not answered for %v", w.silence.Round(time.Second))
		if w.failure != nil {
			why += ": " + events.Shorten(w.failure.Error(), 1000)
		}
		return sandbox.EventLost, sandbox.Status{Stderr: w.status.Stderr, Usage: w.status.Usage, Why: why}
	}
	return "", sandbox.Status{}
}

// NewWaiter returns a waiter that works while Run runs and Tick is called.
func NewWaiter(d WaiterDeps) *Waiter {
	return &Waiter{
		WaiterDeps: d, leaseTTL: d.Reader.Store.LeaseTTL(),
		ticks: make(chan struct{}, 1), results: make(chan pollResult), slots: map[string]chan struct{}{},
	}
}

// Interval is how often the duty's holder must call Tick: every heartbeat.
func (w *Waiter) Interval() time.Duration { return w.leaseTTL / 3 }

// Tick starts a round of polls. It does not wait for them, since one may take a minute.
func (w *Waiter) Tick(context.Context) error {
	select {
	case w.ticks <- struct{}{}:
	default:
	}
	return nil
}

// Run does the work of the ticks until ctx ends.
func (w *Waiter) Run(ctx context.Context) error {
	var polls sync.WaitGroup
	defer polls.Wait()
	for failing := false; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-w.ticks:
			err := w.round(ctx, &polls)
			if err != nil && !failing && ctx.Err() == nil {
				w.Log.Warn("sandbox_waiter_failed", "err", err)
			}
			failing = err != nil
		case r := <-w.results:
			if w.record(r) {
				_ = w.report(ctx, r.watch) // the next round tries again
			}
		}
	}
}

// round polls even if the log is unreachable, so that sandboxes outlast a short outage.
func (w *Waiter) round(ctx context.Context, polls *sync.WaitGroup) error {
	err := w.refresh(ctx)
	for _, x := range w.watches {
		timedOut := x.timedOut(time.Now())
		if x.state == events.JobRunning && !x.polling && !x.over {
			x.polling = true
			slots, stop := w.slotsFor(x.ref), timedOut && x.overdue
			polls.Go(func() { w.poll(ctx, x, slots, stop) })
		}
		x.overdue = timedOut
		if err == nil {
			x.silence += w.Interval()
			err = w.report(ctx, x)
		}
	}
	w.lastTick = time.Now()
	return err
}

// refresh reads the records that have changed, or all if another node may have had the duty meanwhile.
func (w *Waiter) refresh(ctx context.Context) error {
	if time.Since(w.lastTick) > 3*w.leaseTTL {
		w.watches = nil
	}
	info, err := w.Reader.Store.Stream(events.StreamMemories).Info(ctx)
	if err != nil {
		return err
	}

	apply := func(j job.Record) { w.apply(ctx, j) }
	if w.position.Resume(info.CreatedAt, info.Last) && w.watches != nil {
		w.position.Seq, err = w.Reader.Changes(ctx, w.position.Seq, info.Last, apply)
		return err
	}
	w.watches = map[string]*watch{}
	if w.position.Seq, err = w.Reader.Scan(ctx, "", apply); err != nil {
		w.watches = nil
	}
	return err
}

func (w *Waiter) apply(ctx context.Context, j job.Record) {
	x := w.watches[j.ID()]
	if x != nil && j.Lost > x.lost {
		w.reportStated(ctx, x)
	}

	switch {
	case j.Sandbox.ID == "" || !job.Runs(j) && j.State != events.JobWaiting:
		delete(w.watches, j.ID())
	case x == nil || x.state != j.State || x.ref.Launch != j.Sandbox.Launch:
		w.watches[j.ID()] = &watch{ref: Ref(j, j.Sandbox), state: j.State, since: j.Since, lost: j.Lost}
	}
}

func (w *Waiter) slotsFor(ref sandbox.Ref) chan struct{} {
	key := fmt.Sprint(ref.Node, ref.Spec.Provider, ref.Spec.ProviderEnv)
	if w.slots[key] == nil {
		w.slots[key] = make(chan struct{}, maxPolls)
	}
	return w.slots[key]
}

func (w *Waiter) poll(ctx context.Context, x *watch, slots chan struct{}, stop bool) {
	select {
	case slots <- struct{}{}:
	case <-ctx.Done():
		return
	}
	r := pollResult{watch: x}
	if stop {
		r.status, r.over, r.err = w.stop(ctx, x.ref)
	} else {
		r.status, r.err = w.Sandboxes.Poll(ctx, x.ref, sandbox.LostAfter(x.ref.Spec, w.leaseTTL))
	}
	<-slots
	if r.err != nil && w.Absence != nil {
		r.absent = w.Absence(ctx, x.ref)
	}

	w.charge(ctx, x, r.status.Usage)

	if ctx.Err() != nil {
		return
	}
	select {
	case w.results <- r:
	case <-ctx.Done():
	}
}

// stop ends a launch if it still runs, and returns its last status. The sandbox of one that has exited holds the
// result, and may be running a later launch.
func (w *Waiter) stop(ctx context.Context, ref sandbox.Ref) (_ sandbox.Status, over bool, err error) {
	status, err := w.Sandboxes.Poll(ctx, ref.Ending(), time.Second) // if the stop fails, the sandbox must still expire
	if err == nil && status.State == sandbox.Running {
		if err = w.Sandboxes.Stop(ctx, ref); err != nil {
			return sandbox.Status{}, false, fmt.Errorf("stop it at its timeout: %w", err)
		}
	}
	return status, err == nil && status.State != sandbox.Exited, err
}

// record takes in the result of a poll, and reports whether the state of a current launch has changed.
func (w *Waiter) record(r pollResult) (changed bool) {
	w.Polled(r.status.State)
	x := r.watch
	if r.err != nil && x.failure == nil {
		w.Log.Warn("sandbox_poll_failed", "seat", x.ref.Seat, "job", x.ref.Job, "err", logsafe.Own(w.Log, r.err),
			"do", "`tenure job logs "+x.ref.Job+"` shows the whole error")
	}
	if x.status.State == "" { // the silence may have begun under an earlier waiter
		x.silence = max(x.silence, r.absent)
	}

	if x.polling, x.failure = false, r.err; r.err != nil || x.status.State == sandbox.Exited { // a result is final
		return false
	}
	if r.status.State == sandbox.Missing && r.status.Usage == nil { // it has spent at least that
		r.status.Usage = x.status.Usage
	}

	changed = x.status.State != r.status.State && w.watches[x.ref.Job] == x
	x.status, x.silence, x.over = r.status, 0, r.over
	return changed
}

// report sends what is due, unless the same report is still in the seat's mailbox.
func (w *Waiter) report(ctx context.Context, x *watch) error {
	event, status := x.due(time.Now(), w.leaseTTL)
	if event == "" {
		x.reported = ""
		return nil
	}
	if event == x.reported {
		if _, err := w.Reader.Store.Stream(events.StreamMail).Get(ctx, x.reportSeq); !errors.Is(err, events.ErrNotFound) {
			return err
		}
	}
	// Dropping a record leaves no change to read, and mail would revive a retired mailbox.
	j, err := w.Reader.Get(ctx, x.ref.Seat, x.ref.Job)
	switch {
	case errcode.Is(err, errcode.UnknownJob):
		delete(w.watches, x.ref.Job)
	case err == nil:
		w.apply(ctx, j)
	case errors.Is(err, events.ErrUnavailable):
		return err
	}
	if w.watches[x.ref.Job] != x {
		return nil
	}
	seq, err := w.Send(ctx, x.ref.Report(event, status).Mail(x.ref.Seat))
	if err == nil {
		x.reported, x.reportSeq = event, seq
	}
	return err
}
