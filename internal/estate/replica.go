package estate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

const (
	checkTimeout  = 5 * time.Second
	leaderLag     = 500 * time.Millisecond // a follower may apply an event this long before its leader
	lagAlarmAfter = time.Minute
	alarmInterval = 5 * time.Minute
)

// replica is a node's copy of the estate. One loop, run, checks it against the log and starts and stops its follower.
type replica struct {
	*Service
	index     searchIndex
	heads     sharedRead[broker.StreamInfo]
	admitted  sharedRead[records.Record]
	recheck   chan struct{}
	reanchors chan func(context.Context)
	written   chan writtenTask
	embedder  embedderState

	// These belong to run.
	follower, indexer, vectors, baseline worker
	reported                             projections.CopyState
	reason                               string
	behindSince, lastWarn                time.Time

	applying sync.Mutex // held while rows change; taken before mu

	mu      sync.RWMutex // guards what follows; never held while waiting for the broker
	disk    Disk         // nil until it is open
	catalog *records.Catalog
	cp      checkpoint
	anchor  anchor
	health  health
	damaged bool          // the rows must be discarded
	cause   error         // of the last trouble
	moved   chan struct{} // closed and replaced when cp changes
}

func newReplica(s *Service) *replica {
	r := &replica{
		Service: s, catalog: records.NewCatalog(), moved: make(chan struct{}),
		recheck: make(chan struct{}, 1), reanchors: make(chan func(context.Context)), written: make(chan writtenTask, maxWritten),
	}
	r.heads.turn, r.admitted.turn = make(chan struct{}, 1), make(chan struct{}, 1)
	r.index.reset()
	return r
}

// worker is a goroutine that can be restarted.
type worker struct {
	cancel context.CancelFunc
	done   chan struct{}
}

// ensure starts run unless it is running.
func (w *worker) ensure(ctx context.Context, run func(context.Context)) {
	if w.done != nil {
		select {
		case <-w.done:
			w.cancel()
		default:
			return
		}
	}
	done := make(chan struct{})
	ctx, w.cancel = context.WithCancel(ctx)
	w.done = done
	go func() {
		defer close(done)
		run(ctx)
	}()
}

func (w *worker) stop() {
	if w.done != nil {
		w.cancel()
		<-w.done
	}
}

// run returns when ctx ends or the company drops its estate.
func (r *replica) run(ctx context.Context) {
	var waker, bucket worker
	bucket.ensure(ctx, r.createBucket)
	waker.ensure(ctx, r.wakeOwners)
	tick := time.NewTicker(min(r.Sweep, r.Heartbeat, r.StallAfter/2))
	defer tick.Stop()
	for ctx.Err() == nil && r.On() {
		r.check(ctx)
		r.report()
		r.peers() // keeps partition up to date
		select {
		case <-ctx.Done():
		case <-tick.C:
		case <-r.revised:
		case <-r.recheck:
			retry.Sleep(ctx, retryDelay) // calls and failures must not make this loop spin
		case reanchor := <-r.reanchors:
			r.follower.stop()
			reanchor(ctx)
		}
	}
	waker.stop()
	bucket.stop()
	r.baseline.stop()
	r.indexer.stop()
	r.follower.stop()
	r.vectors.stop()
	r.update(func() { r.health.verified = false })
	if r.disk != nil {
		_ = r.disk.Close() // the log has everything
	}
}

func (r *replica) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *replica) view(read func()) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	read()
}

func (r *replica) state() (state projections.CopyState, reason string) {
	r.view(func() { state, reason = r.health.judge(r.cp, time.Now(), r.Timings) })
	return state, reason
}

func (r *replica) position() (cp checkpoint, a anchor) {
	r.view(func() { cp, a = r.cp, r.anchor })
	return cp, a
}

// check compares the copy with the log, and has it follow the log if they belong together. Rows are discarded only
// after the stream was verified: if the stream is wrong, they may be all that is left.
func (r *replica) check(ctx context.Context) {
	if err := r.open(ctx); err != nil {
		r.update(func() { r.health.stopped, r.cause = true, err })
		return
	}
	var discard bool
	r.view(func() { discard = r.damaged })
	a, head, err := r.verify(ctx)
	if errors.Is(err, errWrongStream) && serves(r.reported) && retry.Sleep(ctx, leaderLag) {
		a, head, err = r.verify(ctx)
	}
	if errors.Is(err, errWrongStream) {
		r.follower.stop()
		r.update(func() { r.health.wrongStream, r.cause = true, err })
		return
	}
	if err != nil {
		r.update(func() { r.health.unverified, r.cause = cmp.Or(r.health.unverified, time.Now()), err })
		return
	}
	if cp, _ := r.position(); discard || cp.Generation != a.Generation {
		if err := r.discard(a); err != nil {
			r.update(func() { r.health.stopped, r.cause = true, err })
			return
		}
	}
	var stuck, complete bool
	r.update(func() {
		stuck, complete = !r.health.waiting.IsZero(), r.cp.Complete
		r.anchor, r.health.verified, r.health.wrongStream, r.health.unverified = a, true, false, time.Time{}
		r.health.sawHead(head, r.cp.Position, time.Now(), r.Sweep)
	})
	r.follower.ensure(ctx, r.follow)
	r.indexer.ensure(ctx, r.indexRows)
	if complete {
		r.vectors.ensure(ctx, r.followVectors)
		r.baseline.ensure(ctx, r.fetchBaseline)
	}
	r.tidy(ctx, stuck)
}

// verify reads the anchor, checks the stream and the checkpoint against it, and registers the node.
func (r *replica) verify(ctx context.Context) (a anchor, head uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	cp, _ := r.position()
	r.update(func() { r.health.unreadable = cmp.Or(r.health.unreadable, time.Now()) })
	if a, err = r.readAnchor(ctx); err != nil {
		return a, 0, err
	}
	r.update(func() { r.health.unreadable = time.Time{} })
	if a.Generation < cp.Generation {
		return a, 0, fmt.Errorf("%w: the copy is of generation %d, and FLEET names %d", errWrongStream, cp.Generation, a.Generation)
	}
	if a.Generation == 0 {
		if a, err = r.acceptLog(ctx, a); errors.Is(err, events.ErrConflict) {
			a, err = r.readAnchor(ctx)
		}
		if err != nil {
			return a, 0, err
		}
	}
	info, err := r.verifyStream(ctx, a)
	// A deleted stream fails like one without a leader. Creating it, as any starting node would, tells them apart.
	if err != nil && !errors.Is(err, errWrongStream) && broker.CreateStreams(ctx, r.Store, level.Two) == nil {
		info, err = r.verifyStream(ctx, a)
	}
	if err == nil && cp.Generation == a.Generation {
		err = r.verifyCheckpoint(ctx, cp, a, info.Last)
	}
	if err == nil {
		err = r.register(ctx, a)
	}
	return a, info.Last, err
}

func (r *replica) verifyCheckpoint(ctx context.Context, cp checkpoint, a anchor, head uint64) error {
	if cp.CreatedAt != a.CreatedAt || cp.Position > head {
		return fmt.Errorf("%w: the copy has read up to position %d of a stream created at %s", errWrongStream, cp.Position, cp.CreatedAt)
	}
	return cmp.Or(r.verifyEvent(ctx, cp.MarkerSeq, cp.MarkerID, cp.MarkerSeq <= a.Floor), r.verifyEvent(ctx, cp.Position, cp.EventID, true))
}

func nodeKey(id string) records.Key { return records.Key{Kind: events.EstateNode, ID: id} }

// register makes retention wait for this node.
func (r *replica) register(ctx context.Context, a anchor) error {
	own, last, err := r.readRecord(ctx, nodeKey(r.node))
	if err != nil || last > 0 && a.Includes(own, last) {
		return err
	}
	_, err = r.Shell.RecordEstate(ctx, records.Record{
		Kind: events.EstateNode, ID: r.node, Generation: a.Generation, Version: own.Version + 1, By: "node:" + r.node, At: time.Now().UTC(), Evicted: own.Evicted,
	}, last)
	return err
}

// tidy drops the rows of purged tombstones. It also unblocks a copy that waits for a head that somebody deleted, by
// giving it an event beyond the gap. The next check repeats whatever fails.
func (r *replica) tidy(ctx context.Context, stuck bool) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	if cp, a := r.position(); stuck {
		if _, err := r.stream().Next(ctx, r.Store.Subjects().Estate(), cp.Position+1); errors.Is(err, events.ErrNotFound) {
			_ = r.mark(ctx, a)
		}
	}
	var purged []records.Tombstone
	expired, _ := r.expiredTombstones()
	for _, t := range expired {
		if _, err := r.stream().Get(ctx, t.Position); !errors.Is(err, events.ErrNotFound) {
			break // they are purged in order
		}
		purged = append(purged, t)
	}
	_ = r.drop(purged)
}

// report logs changes of state, and repeats alarms that stay true.
func (r *replica) report() {
	st, now := r.describe(), time.Now()
	state := projections.CopyState(st.State)
	if state != r.reported {
		r.reported, r.behindSince = state, now
		r.Changed()
	}
	due := now.Sub(r.lastWarn) >= alarmInterval
	switch {
	case st.Reason != "" && (st.Reason != r.reason || due):
		r.warnNotServed(st.Reason)
	case r.reason != "" && serves(state):
		r.reason, r.lastWarn = "", time.Time{}
		r.update(func() { r.cause = nil })
		r.Log.Info("estate_copy_served", "position", st.Position)
	case state == projections.CopyBehind && lasted(r.behindSince, now, lagAlarmAfter) && due && st.Lag != nil:
		r.lastWarn = now
		r.Log.Warn("apply_lag", "stream", events.StreamEstate, "position", st.Position, "lag", *st.Lag,
			"do", "nothing if the lag shrinks; until it is gone, this node keeps its seats and claims none")
	}
}

func (r *replica) warnNotServed(reason string) {
	var cause error
	r.view(func() { cause = r.cause })
	r.reason, r.lastWarn = reason, time.Now()
	r.Log.Error("estate_copy_not_served", "reason", reason, "err", cause, "do", remedies[reason])
}

func (r *replica) describe() (st records.CopyStatus) {
	r.view(func() {
		state, reason := r.health.judge(r.cp, time.Now(), r.Timings)
		st = records.CopyStatus{
			Node: r.node, State: string(state), Reason: reason, Generation: r.cp.Generation, Position: r.cp.Position,
			Complete: r.cp.Complete, Records: r.catalog.Records, Bytes: r.catalog.Files,
		}
		if r.health.verified && !r.health.wrongStream {
			st.Lag = lagOf(r.cp.Position, r.health.head)
		}
	})
	return st
}

func lagOf(position, head uint64) *int64 { return new(int64(max(head, position) - position)) }
