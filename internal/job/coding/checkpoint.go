package coding

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	checkpointName = "checkpoint"
	maxSkipped     = 1 << 10 // bytes of a keeper's reason
)

// checkpointGroup is among the sessions of the job's first mail (see session.Name), so it counts, expires and is erased as those
// do. Its scope keeps it apart from an agent's session, and from an earlier job on the same mail. The work may have come from
// the job of somebody else who has written in the conversation, so her erasure must find it too.
func checkpointGroup(j job.Record) blob.Group {
	var first string
	if len(j.Mail) > 0 {
		first = cmp.Or(j.Mail[0].EventIDs...)
	}

	scope := fmt.Sprint(j.ID(), ".", j.Created.UnixNano())

	return blob.Group{Kind: blob.Sessions, Seat: j.Handle, Scope: scope, ID: "mail:" + first, Conversation: j.Conversation}
}

// readCheckpoint returns the stored checkpoint of j, which is zero if it is absent or damaged, and the version for a swap.
func (d *Deps) readCheckpoint(ctx context.Context, j job.Record) (_ job.Checkpoint, version uint64, _ error) {
	data, version, err := d.Blobs.Read(ctx, checkpointGroup(j), checkpointName)
	if errors.Is(err, events.ErrNotFound) {
		err = nil
	}

	return job.DecodeCheckpoint(data), version, err
}

// swapCheckpoint replaces that version of the checkpoint of j, while this tenure has the seat and the job has not moved on.
func (l *Launcher) swapCheckpoint(ctx context.Context, j job.Record, c job.Checkpoint, version uint64) error {
	current := func() error {
		if now := l.seat.Get(j.Key); now.State != events.JobRunning || now.Sandbox != j.Sandbox {
			return errors.New("the job has moved on")
		}

		err := l.Repositories.Fence(l.handle(), l.tenure.Epoch)
		if errors.As(err, new(interface{ StoppedByPerson() })) { // that ends only the seat's turns, and its launches run on
			return nil
		}

		return err
	}
	if err := current(); err != nil {
		return err
	}

	blobs := *l.Blobs
	if c.Number == 0 { // a full store must not stop a handover, which adds nothing
		blobs.Limit = nil
	}

	err := blobs.Swap(ctx, checkpointGroup(j), checkpointName, c.Encode(), version)
	if current() != nil {
		l.withdrawCheckpoint(ctx, j)
	}

	return err
}

// withdrawCheckpoint erases a write that may have come after the job's end or erasure, as that of a node that was frozen. If this
// fails too, the group expires, or the erasure's search for late writes finds it.
func (l *Launcher) withdrawCheckpoint(ctx context.Context, j job.Record) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startGrace)
	defer cancel()

	now, err := l.reader().Get(ctx, j.Handle, j.ID())
	if errcode.Is(err, errcode.UnknownJob) || (now.State == events.JobEnded && !job.KeepsCheckpoint(now)) {
		_ = l.Blobs.Erase(ctx, checkpointGroup(j))
	}
}

// DropCheckpoint erases the checkpoint of a job that has ended. Its group stays, so that a late write expires with it.
func (d *Deps) DropCheckpoint(ctx context.Context, j job.Record) error {
	if d.Blobs == nil || job.RepositoryURL(j.Spec) == "" {
		return nil
	}

	return d.Blobs.Empty(ctx, checkpointGroup(j))
}

// recordCheckpoint changes what the job says of its checkpoint, unless it has moved on from the launch of j.
//
//nolint:contextcheck,nolintlint // the end of a launch must not leave the write's outcome unknown
func (l *Launcher) recordCheckpoint(j job.Record, change func(*events.JobCheckpoint)) error {
	ctx, cancel := context.WithTimeout(l.life, writeTimeout)
	defer cancel()

	return l.seat.Update(ctx, j.Key, func(now job.Record) (job.Record, bool, error) {
		before := now.Checkpoint
		change(&now.Checkpoint)

		return now, now.Checkpoint != before && now.State == events.JobRunning && now.Sandbox == j.Sandbox, nil
	})
}

// A copier stores the checkpoints of one launch.
type copier struct {
	*Launcher
	j      job.Record
	stored job.Checkpoint // the newest that it knows to be stored, without its work
}

// saves reports whether the checkpoints of the launch of j are stored.
func (l *Launcher) saves(j job.Record) bool {
	return l.Blobs != nil && l.Hosts != nil && job.MayOverlap(j)
}

// copyLastCheckpoint stores what a launch has saved as it ended, before its failure is recorded. Otherwise the older checkpoint
// stays, and the job says why.
func (l *Launcher) copyLastCheckpoint(ctx context.Context, j job.Record) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	if l.saves(j) && !j.Push.Pushed {
		_ = (&copier{Launcher: l, j: j}).copy(ctx)
	}
}

// copyCheckpoints stores the checkpoints of the launch of j, until ctx ends.
func (l *Launcher) copyCheckpoints(ctx context.Context, j job.Record) {
	if !l.saves(j) {
		return
	}

	c := &copier{Launcher: l, j: j}
	for warned := false; ; {
		err := c.copy(ctx)
		if err != nil && !warned && ctx.Err() == nil {
			l.log(j).Warn("checkpoint_not_copied", "launch", j.Sandbox.Launch, "err", err)
		}
		warned = err != nil

		pause := followEvery
		if errors.Is(err, blob.ErrFull) { // each try fetches all of it
			pause = j.Spec.Checkpoint.Duration()
		}
		if !retry.Sleep(ctx, pause) {
			return
		}
	}
}

// Publish carries out the effect job.Publish; after an error it is still owed. It also stores the launch's last checkpoint, since its
// host may be lost before the push.
func (l *Launcher) Publish(ctx context.Context, j job.Record) error {
	var copying sync.WaitGroup
	defer copying.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if !j.Push.Pushed {
		copying.Go(func() { l.copyCheckpoints(ctx, j) })
	}

	return l.publish(ctx, j)
}

// waitsAtCap reports whether a launch that has run out of room is to be continued. A job waits for a cap, but not for an allowance.
func (l *Launcher) waitsAtCap(ctx context.Context, j job.Record) bool {
	if !l.saves(j) || !job.WaitsAtCap(j) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	room, err := l.Room(ctx, j)

	return err != nil || !room.Rationed // after an error, the placer asks again
}

// copy stores the launch's checkpoint if there is a new one, and records what its keeper says.
func (c *copier) copy(ctx context.Context) (failed error) {
	state, found := c.readState(ctx)
	if !found {
		return nil
	}

	if state.Number > c.stored.Number {
		failed = c.storeInTurn(ctx)
	}
	if ctx.Err() != nil {
		return failed
	}
	if failed != nil {
		state.Skipped = "it could not be stored: " + failed.Error()
	}

	return errors.Join(failed, c.recordCheckpoint(c.j, func(r *events.JobCheckpoint) {
		if state.Restored { // Saved is still that of the handover
			r.Continued = cmp.Or(r.Continued, r.Saved)
		}
		if !c.stored.At.IsZero() && !c.stored.At.Equal(r.Saved) {
			r.Saved = c.stored.At
		}

		r.Skipped = events.Shorten(state.Skipped, maxSkipped)
		r.Afresh = cmp.Or(r.Afresh, events.Shorten(state.Afresh, maxSkipped))
	}))
}

// readState finds nothing if the keeper has stored none yet, or if its host is away. The waiter and watchHost deal with the second.
func (c *copier) readState(ctx context.Context) (state sandbox.CheckpointState, found bool) {
	chunk, err := c.Hosts.Read(ctx, Ref(c.j, c.j.Sandbox), sandbox.CheckpointStateFile, 0)
	found = err == nil && json.Unmarshal(chunk.Data, &state) == nil

	return state, found
}

// storeInTurn stores one checkpoint at a time from each host. That bounds the memory, and a silent host delays only its own launches.
func (c *copier) storeInTurn(ctx context.Context) error {
	v, _ := c.copying.LoadOrStore(c.j.Sandbox.Node, semaphore.NewWeighted(1))
	host := v.(*semaphore.Weighted)
	if host.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	defer host.Release(1)

	return c.store(ctx)
}

// store stores the launch's newest checkpoint, unless the keeper replaces it while it is fetched.
func (c *copier) store(ctx context.Context) error {
	old, version, err := c.readCheckpoint(ctx, c.j)
	if err != nil {
		return err
	}

	// Again, because the wait for other launches and for the store can outlast an interval. Then no digest would ever match.
	state, found := c.readState(ctx)
	if !found {
		return nil
	}

	push := events.JobPush{Ref: c.j.Push.Ref, Old: c.j.Push.Old, Start: c.j.Push.Start}
	next := job.Checkpoint{Launch: c.j.Sandbox.Launch, Number: state.Number, At: state.At.UTC(), Push: push}
	if old.Launch > next.Launch {
		return errLaterLaunch
	}

	if next.After(old) { // else an earlier holder has stored it
		if next.Work, err = c.fetch(ctx); err != nil || blob.Digest(next.Work) != state.Digest {
			return err
		}
		if err := c.swapCheckpoint(ctx, c.j, next, version); err != nil {
			return err
		}
	}

	c.stored = job.Checkpoint{Number: next.Number, At: next.At}

	return nil
}

var errLaterLaunch = errors.New("a later launch has the job's checkpoint")

func (c *copier) fetch(ctx context.Context) (work []byte, _ error) {
	for {
		chunk, err := c.Hosts.Read(ctx, Ref(c.j, c.j.Sandbox), sandbox.CheckpointFile, int64(len(work)))
		work = append(work, chunk.Data...)
		if len(work) > sandbox.MaxCheckpoint {
			return nil, fmt.Errorf("it has more than %d MiB", sandbox.MaxCheckpoint>>20)
		}
		if err != nil || chunk.Last() {
			return work, err
		}
	}
}
