package sim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/test/sim"
)

// hardContinuings are the cases that ten seeds must reach.
var hardContinuings = []string{
	"killed host", "frozen host", "killed holder", "frozen holder", "late checkpoint",
	"quick loss of a bundle", "quick loss after a change of holder", "retry beside its lost launch", "success of a lost launch",
	"second retry from a checkpoint", "push of continued work",
}

// TestSeedsContinueLostLaunches: a seat with checkpoints works on issues under the faults of TestSeedsPushOnlyRecordedCommits, while
// hosts and holders also stay away for long, and their commands go on. No launch is lost too early, a retry gets the newest stored
// checkpoint, and nothing else of a lost launch is pushed.
func TestSeedsContinueLostLaunches(t *testing.T) {
	playPlacers(t, []string{"quick loss", "retry from a checkpoint", "pull request"}, hardContinuings, func(t *testing.T, fleet *placers) []string {
		w := newContinuers(t, fleet, "timeout: 4m, lost_after: 2m, checkpoint: 5s")
		for at := 30 * time.Second; at < publishingFor; at += 16 * time.Second {
			w.after(at, w.strikeForLong)
		}
		for at := w.f.TTL; at < publishingFor+90*time.Second; at += time.Second {
			w.after(at, w.announceExits)
		}

		return w.play()
	})
}

// strikeForLong takes a host or the holder away, for a time on either side of two lease TTLs.
func (w *continuers) strikeForLong() {
	running := w.jobs(func(j job.Record) bool { return job.Runs(j) && !j.Checkpoint.Continued.IsZero() })
	if len(running) == 0 { // else a retry is struck again
		running = w.jobs(func(j job.Record) bool { return job.Runs(j) && !j.Checkpoint.Saved.IsZero() })
	}
	if len(running) == 0 {
		return
	}

	draw := drawFor(w.script.Seed, "absence", time.Now().Unix())
	j := running[draw.IntN(len(running))]
	p := w.nodes[j.Sandbox.Node]
	if draw.IntN(4) == 0 {
		p = w.nodes[j.Owner.NodeID()]
	}

	verbs := []sim.Verb{sim.Crash, sim.Stop, sim.Cut}
	if p.running() && !p.stopped {
		w.suffer(p, sim.Step{Do: verbs[draw.IntN(len(verbs))], Node: p.ID, For: time.Duration(15+draw.IntN(50)) * time.Second}, draw)
	}
}

// judgeLoss takes in a job's record before the judge of launches does.
func (w *continuers) judgeLoss(j job.Record) {
	for _, before := range w.jobs(func(before job.Record) bool { return before.Key == j.Key }) {
		lost := j.Lost > before.Lost || (j.Outcome == events.JobLost && before.Outcome == "")
		if lost {
			w.judgePatience(before, j)
		}
		if j.Sandbox.Launch > before.Sandbox.Launch { // a first launch may go on from the last job
			w.judgeRetry(j)
		}
	}
}

// judgePatience checks that the launch of before had to be given up.
func (w *continuers) judgePatience(before, j job.Record) {
	r := w.runOf(j.ID(), before.Sandbox.Launch)
	if r == nil {
		return
	}
	r.lost.Store(before.Push.New == "") // a recorded push may still arrive
	r.saved.Store(&before.Checkpoint.Saved)
	r.givenUp.Store(new(time.Now()))

	w.launches.mu.Lock()
	recorded := w.launches.recorded[launchID{j.ID(), before.Sandbox.Launch}]
	w.launches.mu.Unlock()

	seemedMissing := w.state(r).State == sandbox.Missing || r.began.Sub(recorded.at) >= time.Second
	branchMoved := before.Push.Due && w.remote.Head(before.Push.Ref) != before.Push.Old
	patience := j.Spec.LostAfter.Duration()
	if j.Spec.Checkpoint > 0 && before.Lost < j.Spec.Retries {
		patience = 2 * w.f.TTL
	}

	switch absent := w.longestAbsence(r.Node, recorded.at); {
	case absent >= patience && patience == 2*w.f.TTL:
		w.launches.saw("quick loss")
		w.sawIf(before.Push.Due, "quick loss of a bundle")
		w.sawIf(j.Epoch != recorded.epoch, "quick loss after a change of holder")
	case patience == 2*w.f.TTL && w.endedFor(r.Node) >= job.RestartGrace:
		w.launches.saw("loss after the end of a node")
	case absent < patience && !seemedMissing && !branchMoved:
		w.fault("launch %d of %s is lost, although %s was away for only %v", before.Sandbox.Launch, j.ID(), r.Node, absent)
	}
}

func (w *continuers) sawIf(happened bool, what string) {
	if happened {
		w.launches.saw(what)
	}
}

// judgeRetry checks the record of a retry's launch: it goes on from a checkpoint that is no older than any known to be stored.
// Without checkpoints, the lost command has ended.
func (w *continuers) judgeRetry(j job.Record) {
	w.handed.Store(launchID{j.ID(), j.Sandbox.Launch}, j.Checkpoint.Saved)
	lost := w.runOf(j.ID(), j.Sandbox.Launch-1)
	if lost == nil || lost.saved.Load() == nil {
		return
	}

	overlaps := w.state(lost).State == sandbox.Running
	w.sawIf(overlaps, "retry beside its lost launch")
	if overlaps && j.Spec.Checkpoint == 0 {
		w.fault("launch %d of %s begins while the one before still runs", j.Sandbox.Launch, j.ID())
	}
	if stored := *lost.saved.Load(); j.Checkpoint.Saved.Before(stored) && j.Checkpoint.Afresh != job.AfreshMoved {
		w.fault("launch %d of %s goes on from %+v, although the checkpoint of %v was stored", j.Sandbox.Launch, j.ID(), j.Checkpoint, stored)
	}
}

// judgeStart checks that a command gets the checkpoint that its record names. That has of earlier launches just what the one before got.
// The caller holds the lock of the disk.
func (w *continuers) judgeStart(r *sandboxRun) {
	work := string(r.Checkpoint)
	handed, _ := w.handed.Load(launchID{r.Job, r.Ref.Launch})
	want, _ := handed.(time.Time)
	made, _ := w.made.Load(work)
	if got, _ := made.(time.Time); !got.Equal(want) {
		w.fault("launch %d of %s got %q of %v, but its record names the checkpoint of %v", r.Ref.Launch, r.Job, work, got, want)
	}
	if work == "" {
		return
	}

	w.launches.saw("retry from a checkpoint")
	w.sawIf(r.Ref.Launch > 2, "second retry from a checkpoint")
	if last := w.runOf(r.Job, r.Ref.Launch-1); last != nil && work != string(last.Checkpoint) && !strings.HasPrefix(work, last.work("")) {
		w.fault("launch %d of %s got %q, although the one before went on from %q", r.Ref.Launch, r.Job, work, last.Checkpoint)
	}
}

// judgePoll takes in a poll that reaches a keeper. One with a TTL admits the model proxy, so a lost launch must not get it. Its host
// may have read the job's record a moment before the loss.
func (w *continuers) judgePoll(ref sandbox.Ref, ttl time.Duration) {
	r := w.runOf(ref.Job, ref.Launch)
	if r == nil || ref.Spec.Checkpoint == 0 || r.givenUp.Load() == nil {
		return
	}

	if since := time.Since(*r.givenUp.Load()); ttl > 0 && since > w.f.TTL {
		w.fault("launch %d of %s is admitted %v after its loss", ref.Launch, ref.Job, since)
	}
}

// judgeWork takes in a push that leaves a node.
func (w *continuers) judgeWork(p events.JobPush) {
	work := p.New[strings.LastIndex(p.New, "+")+1:]
	var r *sandboxRun
	for _, v := range w.runs.Range { // two jobs may have made the same of one kept checkpoint
		if run := v.(*sandboxRun); run.work("end") == work && (r == nil || r.lost.Load()) {
			r = run
		}
	}

	switch {
	case r == nil:
		w.fault("no launch has made the work %q", work)
	case r.lost.Load():
		w.fault("the work of a lost launch is pushed: %q", work)
	default:
		w.sawIf(len(r.Checkpoint) > 0, "push of continued work")
	}
}
