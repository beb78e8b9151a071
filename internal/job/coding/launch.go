package coding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A start with an unknown outcome is repeated within these limits, and that of a local sandbox for as long as a slot is
// reserved. After that the waiter's polls decide.
const (
	maxStarts     = 3
	restartWithin = 10 * time.Second
)

// nextSpec returns the spec for the next launch of j, which is the one that the role has now, or why there is none.
func (l *Launcher) nextSpec(j job.Record) (_ *events.SandboxSpec, refused string) {
	role, _ := l.Company().Role(l.handle())
	return role.Sandbox, refuseSpec(j, role.Sandbox)
}

// refuseSpec returns why j cannot be launched under a spec, or "".
func refuseSpec(j job.Record, spec *events.SandboxSpec) string {
	switch {
	case spec == nil:
		return "the role has no sandbox any more"
	case j.Sandbox.Launch > 0 && (!slices.Equal(spec.Provider, j.Spec.Provider) || !maps.Equal(spec.ProviderEnv, j.Spec.ProviderEnv)):
		// A record has one spec, and the earlier sandboxes have to be stopped where they are.
		return "the role's sandbox has another provider now; run it anew"
	case j.Spec != nil && j.Spec.Repository != nil && job.RepositoryURL(spec) != job.RepositoryURL(j.Spec):
		return "the role no longer has this repository"
	}

	return ""
}

// sameFiles reports whether a launch under one spec can go on in the directory of a launch under the other.
func sameFiles(a, b *events.SandboxSpec) bool {
	return slices.Equal(a.Command, b.Command) && a.User == b.User && job.RepositoryURL(a) == job.RepositoryURL(b)
}

// reusable reports whether the sandbox of the last launch of j is still there, and fits a spec.
func (l *Launcher) reusable(ctx context.Context, j job.Record, spec *events.SandboxSpec) bool {
	if j.Sandbox.ID == "" || !sameFiles(spec, j.Spec) {
		return false
	}

	status, err := l.Sandboxes.Poll(ctx, Ref(j, j.Sandbox), sandbox.LostAfter(*j.Spec, l.Store.LeaseTTL()))

	return err == nil && status.State == sandbox.Exited
}

// HasExited reports whether the launch of j is known to have ended, which its record may not show yet.
func (l *Launcher) HasExited(ctx context.Context, j job.Record) bool {
	ctx, cancel := context.WithTimeout(ctx, lastPollTimeout)
	defer cancel()

	return l.reusable(ctx, j, j.Spec)
}

// LaunchOrQueue records a launch of j in a sandbox that has never been used. It queues j if its launch needs room, and
// fails j if its role no longer allows one.
func (l *Launcher) LaunchOrQueue(j job.Record) job.Record {
	spec, refused := l.nextSpec(j)
	switch {
	case refused != "":
		return job.Refuse(j, job.NotStartedBecause, refused, utcNow())
	case needsRoom(spec):
		return job.Enqueue(j, utcNow())
	}

	j.Spec = spec

	return job.Launch(j, sandbox.NewID(), l.ownNode(spec), utcNow())
}

// needsRoom reports whether a launch has to wait for a slot, or until its model proxy's budget or its branch has been read.
func needsRoom(spec *events.SandboxSpec) bool {
	return spec.Placement != nil || spec.Model != nil || spec.Repository != nil
}

// ownNode returns the node of a sandbox that is not placed, or "" for one at a provider.
func (l *Launcher) ownNode(spec *events.SandboxSpec) string {
	if !spec.Local() {
		return ""
	}

	return l.tenure.Owner.NodeID()
}

// Prepared is the next launch of a job that is due, before it is recorded.
type Prepared struct {
	Input sandbox.Input
	// Launch returns the record j with that launch. It may queue or fail j instead, as LaunchOrQueue does.
	Launch func(j job.Record) job.Record
}

// Prepare reads the input for the next launch of j, and finds out whether that can use the sandbox of the last one. It fails with
// events.ErrNotFound if a part of the input is missing.
func (l *Launcher) Prepare(ctx context.Context, j job.Record) (Prepared, error) {
	in, err := l.input(ctx, j)
	if err != nil {
		return Prepared{}, err
	}

	last := j.Sandbox
	spec, refused := l.nextSpec(j)
	reuse := refused == "" && !needsRoom(spec) && l.reusable(ctx, j, spec)
	if ctx.Err() != nil { // the poll proves nothing
		return Prepared{}, context.Cause(ctx)
	}

	in.Reseeded = last.Launch > 0 && !reuse
	if !reuse {
		return Prepared{Input: in, Launch: l.LaunchOrQueue}, nil
	}

	return Prepared{Input: in, Launch: func(j job.Record) job.Record {
		j.Spec = spec
		return job.Launch(j, last.ID, last.Node, utcNow())
	}}, nil
}

// input returns the brief of j with all questions and answers so far.
func (l *Launcher) input(ctx context.Context, j job.Record) (in sandbox.Input, err error) {
	text := func(v events.JobData) string {
		data, failed := l.reader().Load(ctx, j, v)
		err = cmp.Or(err, failed)
		return string(data)
	}
	in.Stdin = text(j.Brief)
	for _, x := range j.Exchanges {
		in.Answer = text(x.Answer)
		in.Stdin += "\n\nQuestion: " + text(x.Question) + "\nAnswer: " + in.Answer
	}
	return in, err
}

// Start starts the launch that this tenure has just recorded. The caller occupies the job.
func (l *Launcher) Start(ctx context.Context, key string, in sandbox.Input) {
	if j := l.seat.Get(key); job.Runs(j) {
		l.countLaunch(ctx, j)
		l.sendStart(ctx, j, in)
	}
}

func (l *Launcher) countLaunch(ctx context.Context, j job.Record) {
	if l.Launched != nil {
		l.Launched(ctx, l.tenure, j)
	}
}

// sendStart asks the recorded node or provider, and no other, to start the launch of j.
func (l *Launcher) sendStart(ctx context.Context, j job.Record, in sandbox.Input) {
	l.track(j.Key, func(s *launchState) { s.started = j.Sandbox })

	for try, began := 1, time.Now(); ; try++ {
		err := l.Sandboxes.Start(ctx, Ref(j, j.Sandbox), in)
		refused, final := errors.AsType[*sandbox.StartError](err)
		if final {
			err = l.endLaunch(ctx, j, func(j job.Record) job.Record { return job.Refuse(j, "", refused.Why, utcNow()) })
		}
		if err == nil {
			return
		}

		again := try < maxStarts && time.Since(began) <= restartWithin
		if j.Spec.Local() { // its host may need an event log that is electing its leader
			again = (try < maxStarts || time.Since(began) < sandbox.ReserveFor) && l.seat.Get(j.Key).Sandbox == j.Sandbox
		}
		if final || !again || !retry.Sleep(ctx, time.Duration(try)*minBackoff) {
			l.noteStartUnknown(ctx, j, err)
			return
		}
	}
}

// noteStartUnknown keeps the error of a start as the job's log, since the node log must not have a provider's stderr.
func (l *Launcher) noteStartUnknown(ctx context.Context, j job.Record, err error) {
	l.log(j).Warn("sandbox_start_unknown", "launch", j.Sandbox.Launch, "err", logsafe.Own(l.log(j), err),
		"do", "if the job is lost, `tenure job logs "+j.ID()+"` has the whole error")
	if j.Spec.Local() {
		return
	}

	_ = l.endLaunch(ctx, j, func(j job.Record) job.Record { // the job goes on without it
		j.Log = job.Text(events.Shorten(err.Error(), maxStartError))
		return j
	})
}

// maxStartError is short enough for the text to stay in the job's record.
const maxStartError = 1000

// Reported records a report on the job's current launch. Of any other, only the usage counts.
func (l *Launcher) Reported(ctx context.Context, r sandbox.Report) error {
	key, _ := events.JobKey(r.Job)
	j := l.seat.Get(key)
	switch {
	case j.Sandbox.ID == "" || j.Sandbox.ID != r.Sandbox || j.Sandbox.Launch != r.Launch:
		l.chargeStated(ctx, j, r)
		return nil
	case r.Event == sandbox.EventExpired:
		ctx, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()
		return l.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
			return job.ReleaseSandbox(j), j.State == events.JobWaiting, nil
		})
	case !job.Runs(j):
		return nil
	case r.Event == sandbox.EventExited:
		return l.exited(ctx, j, r.Status)
	case l.seat.Occupied(key): // its start is under way; the waiter reports again
		return nil
	}

	ref := Ref(j, j.Sandbox)
	if r.Event == sandbox.EventTimeout {
		ref = ref.Ending()
	}

	// The waiter may have polled before the start, or the sandbox may be back.
	mayYetStart := l.formerMayStart(j) // before the poll, which a start may overtake
	status, err := l.Sandboxes.Poll(ctx, ref, sandbox.LostAfter(*j.Spec, l.Store.LeaseTTL()))
	exit := job.Exit{Log: cmp.Or(status.Stderr, r.Stderr)}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil && status.State == sandbox.Exited:
		return l.exited(ctx, j, status)
	case r.Event == sandbox.EventTimeout:
		exit.Outcome = events.JobTimeout
		exit.Why = fmt.Sprintf("the command did not exit within %v", j.Spec.Timeout.Duration())
	case err == nil && status.State == sandbox.Running:
		return nil
	case mayYetStart: // the waiter reports again
		return nil
	default:
		exit.Outcome = events.JobLost
		exit.Log = cmp.Or(exit.Log, string(j.Log.Bytes)) // see noteStartUnknown
		exit.Why = cmp.Or(status.Why, r.Why, "the sandbox is missing") + "; the command may never have started, or may still be working"
	}
	if status.Usage == nil {
		status.Usage = r.Usage
		l.usageUnknown(ctx, l.tenure, j) // it may have used more since that poll
	}
	if l.Exited != nil {
		l.Exited(ctx, l.tenure, j, status.Usage)
	}

	return l.finish(ctx, j, exit)
}

// formerMayStart reports whether a former holder's start of the launch of j may still be under way at a provider.
func (l *Launcher) formerMayStart(j job.Record) (may bool) {
	if !j.Spec.Local() && time.Since(l.began) < sandbox.StartTakes {
		l.track(j.Key, func(s *launchState) { may = s.started != j.Sandbox })
	}
	return may
}

func (l *Launcher) exited(ctx context.Context, j job.Record, status sandbox.Status) (err error) {
	exit := job.Exit{Outcome: events.JobDone, Code: &status.ExitCode, Result: status.Stdout, Log: status.Stderr, Question: status.Question}
	exit.Discarded = status.Discarded
	if status.ExitCode != 0 {
		exit.Outcome, exit.Why = events.JobFailed, cmp.Or(status.Why, fmt.Sprintf("the command exited with code %d", status.ExitCode))
		if status.Unpushed {
			exit.Code = new(0)
		} else if status.Usage == nil {
			l.usageUnknown(ctx, l.tenure, j)
		}
		if status.Exhausted && !status.Unpushed {
			exit.Why += ", after a spending limit was reached"
			exit.AtCap = l.waitsAtCap(ctx, j)
		}
	} else if exit.Question != "" {
		// Nobody polls during a question. If this fails, the next launch gets a new sandbox.
		_, _ = l.Sandboxes.Poll(ctx, Ref(j, j.Sandbox), j.Spec.Keep.Duration())
		if exit.MailEnd, err = l.reader().MailEnd(ctx); err != nil {
			return err
		}
	}
	if l.Exited != nil {
		l.Exited(ctx, l.tenure, j, status.Usage)
	}

	return l.finish(ctx, j, exit)
}

func (l *Launcher) finish(ctx context.Context, launched job.Record, exit job.Exit) error {
	if exit.Code != nil { // otherwise its host may be silent, and the stop that follows copies them
		exit.Steps = l.copyLastSteps(ctx, l.tenure, l.seat, launched, launched.Sandbox)
	}
	if exit.Code != nil && exit.Outcome != events.JobDone {
		l.copyLastCheckpoint(ctx, launched)
	}

	return l.endLaunch(ctx, launched, func(j job.Record) job.Record { return job.Finish(j, exit, utcNow()) })
}

// endLaunch records how a launch ended, unless the job has moved on.
func (l *Launcher) endLaunch(ctx context.Context, launched job.Record, end func(job.Record) job.Record) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return l.update(ctx, launched.Key, func(j job.Record) (job.Record, bool, error) {
		return end(j), job.Runs(j) && j.Sandbox == launched.Sandbox, nil
	})
}

// update is Seat.Update for a change that may fail the job.
func (l *Launcher) update(ctx context.Context, key string, decide func(job.Record) (job.Record, bool, error)) error {
	return l.seat.Update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		j, changed, err := decide(j)
		if err != nil {
			return j, changed, err
		}
		if job.KeepsCheckpoint(j) && l.Shell.Level() < level.Seven {
			j = job.SayNeedsLevel(j)
		}

		return j, changed, nil
	})
}

// Ref returns the provider's reference to a launch of j.
func Ref(j job.Record, l events.JobLaunch) sandbox.Ref {
	return sandbox.Ref{Seat: j.Handle, Job: j.ID(), ID: l.ID, Node: l.Node, Launch: l.Launch, Spec: *j.Spec}
}
