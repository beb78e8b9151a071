package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	checkpointEvery = 5 * time.Second
	statedTokens    = 4321 // by each command, in its usage file
)

// continuers are publishers whose commands save checkpoints, and go on whatever befalls their node's process.
//
// Work is a text that tells its history: "job-7/1@3/2@end" is the end of launch 2, which went on from checkpoint 3 of launch 1.
type continuers struct {
	*publishers
	takes       func() time.Duration // how long the next command runs
	keepBundles atomic.Bool          // hosts fail to hand them out

	mounted sync.Map // the *sandboxDisk that a node has now
	runs    sync.Map // of *sandboxRun, by launchID
	made    sync.Map // the time of each checkpoint, by its work
	handed  sync.Map // the time of the checkpoint that the record of a retry names, by launchID
}

// A sandboxRun is a launch whose command has started.
type sandboxRun struct {
	sandboxtest.Launch
	disk  *sandboxDisk
	began time.Time
	takes time.Duration

	lost      atomic.Bool               // it was declared so before a commit of it was recorded
	saved     atomic.Pointer[time.Time] // the time of the checkpoint that the job called stored then
	givenUp   atomic.Pointer[time.Time] // when it was declared lost
	announced bool                      // its host has reported its exit
}

// newContinuers takes the keys of the role's sandbox.
func newContinuers(t *testing.T, fleet *placers, keys string) *continuers {
	w := &continuers{publishers: newPublishers(t, fleet)}
	w.takes = func() time.Duration {
		return time.Duration(8+drawFor(w.script.Seed, "takes", w.messages.Add(1)).IntN(50)) * time.Second
	}
	w.run = w.begin
	w.pushed = w.judgeWork
	w.recorded = func(j job.Record) {
		w.judgeRecord(j)
		w.judgeLoss(j)
	}

	given := w.given
	w.given = func(p *process, g *node.Given) {
		given(p, g)
		m := g.SandboxMachine.(machine)
		w.mounted.Store(p.ID, m.disk)

		g.SandboxMachine = savingMachine{m, w}
		g.Store = impatientStore{g.Store}
		g.WitnessDigest = events.WitnessDigest(secretOf(p.Node))
		g.Company.Text = []byte(strings.Replace(publishingCompany, "timeout: 90s, lost_after: 45s", keys, 1))
		g.Prune = w.f.TTL / 3 // which takes the last renewal of a node that is away
	}

	return w
}

// begin starts a command.
func (w *continuers) begin(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
	disk, _ := w.mounted.Load(l.Node)
	r := &sandboxRun{Launch: l, disk: disk.(*sandboxDisk), began: time.Now(), takes: w.takes()}
	w.runs.Store(launchID{l.Job, l.Launch}, r)
	w.judgeStart(r)

	return r.takes, sandbox.Status{Stdout: r.work("end"), Usage: fmt.Appendf(nil, `{"input_tokens":%d}`, statedTokens)}
}

// runOf returns nil if the launch has not started.
func (w *continuers) runOf(job string, launch int) *sandboxRun {
	r, _ := w.runs.Load(launchID{job, launch})
	run, _ := r.(*sandboxRun)

	return run
}

func (r *sandboxRun) work(at any) string {
	before := string(r.Checkpoint)
	if before == "" {
		before = r.Job
	}

	return fmt.Sprint(before, "/", r.Ref.Launch, "@", at)
}

// state returns that of the command on the disk that its node has now.
func (w *continuers) state(r *sandboxRun) sandbox.Status {
	disk, _ := w.mounted.Load(r.Node)
	status, _ := disk.(*sandboxDisk).Poll(w.ctx, r.Ref, 0) // it is never silent

	return status
}

// announceExits does what a host does when a command ends, or when it thaws after that.
func (w *continuers) announceExits() {
	for _, v := range w.runs.Range {
		r := v.(*sandboxRun)
		p := w.nodes[r.Node]
		status := w.state(r)
		reachable := p.running() && !p.stopped && p.cuts == 0
		if r.announced || !reachable || status.State != sandbox.Exited {
			continue
		}

		r.announced = true
		if r.lost.Load() {
			w.launches.saw("success of a lost launch")
		}
		if _, err := w.f.Op.Send(w.ctx, r.Report(sandbox.EventExited, status).Mail(r.Seat)); err != nil {
			w.fault("report an exit: %v", err)
		}
	}
}

// impatientStore gives up a lost write of a blob, as the real broker's client does. The one in memory would wait for ever.
type impatientStore struct{ broker.Store }

func (s impatientStore) Stream(st events.Stream) broker.Stream {
	if st == events.StreamBlobs {
		return impatientStream{s.Store.Stream(st)}
	}

	return s.Store.Stream(st)
}

type impatientStream struct{ broker.Stream }

func (s impatientStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
	defer cancel()

	return s.Stream.Append(ctx, w)
}

// savingMachine has the files that a keeper would have written by now.
type savingMachine struct {
	machine
	world *continuers
}

func (m savingMachine) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	if m.alive() && ctx.Err() == nil {
		m.world.judgePoll(ref, ttl)
	}

	return m.machine.Poll(ctx, ref, ttl)
}

func (m savingMachine) Read(ctx context.Context, ref sandbox.Ref, file sandbox.File, offset int64) (sandbox.Chunk, error) {
	switch {
	case file == sandbox.BundleFile && m.world.keepBundles.Load():
		return sandbox.Chunk{}, sandboxtest.ErrSilent
	case file == sandbox.BundleFile:
		return m.machine.Read(ctx, ref, file, offset)
	case !m.alive():
		return sandbox.Chunk{}, errNobody
	case file == sandbox.CheckpointFile:
		m.w.disturb(m.p, "checkpoint", 40)
	}

	if r := m.world.runOf(ref.Job, ref.Launch); r != nil {
		m.world.save(r)
	}

	return m.disk.Read(ctx, ref, file, offset)
}

func (w *continuers) save(r *sandboxRun) {
	state := sandbox.CheckpointState{Number: int(min(time.Since(r.began), r.takes) / checkpointEvery), Restored: len(r.Checkpoint) > 0}
	if state.Number > 0 {
		work := r.work(state.Number)
		state.At = r.began.Add(time.Duration(state.Number) * checkpointEvery)
		state.Digest = blob.Digest([]byte(work))
		w.made.Store(work, state.At)
		r.disk.Write(r.ID, sandbox.CheckpointFile, []byte(work))
	}

	data, _ := json.Marshal(state) // it always encodes
	r.disk.Write(r.ID, sandbox.CheckpointStateFile, data)
}

// longestAbsence returns the longest time without an event of a node's presence, of those that ended after since.
func (w *continuers) longestAbsence(node string, since time.Time) (longest time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()

	var last time.Time
	for _, msg := range w.history[events.StreamFleet] {
		if events.NodeIn(msg.Subject) != node {
			continue
		}
		if !last.IsZero() && msg.At.After(since) {
			longest = max(longest, msg.At.Sub(last))
		}
		last = msg.At
	}

	return max(longest, time.Since(last))
}

// endedFor returns how long ago a node was proven to have ended, or 0 if it has restarted since.
func (w *continuers) endedFor(node string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, msg := range slices.Backward(w.history[events.StreamFleet]) {
		r, _ := events.Decode(w.f.Subjects, msg) // what cannot be read proves no end
		if e, is := r.Event.(events.NodeEnded); is && e.Node == node {
			return time.Since(msg.At)
		}
		if e, is := r.Event.(events.LeaseClaimed); is && e.Lease == events.NodeLease(node) {
			break
		}
	}

	return 0
}
