package jobhost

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
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A start with an unknown outcome is repeated within these limits, and that of a local sandbox for as long as a slot is
// reserved. After that the waiter's polls decide.
const (
	maxStarts     = 3
	restartWithin = 10 * time.Second
)

// nextSpec returns the spec for the next launch of j, which is the one that the role has now, or why there is none.
func (s *seat) nextSpec(j job.Record) (_ *events.SandboxSpec, refused string) {
	role, _ := s.Company().Role(s.handle())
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
	case j.Spec != nil && j.Spec.Repository != nil && repositoryURL(spec) != repositoryURL(j.Spec):
		return "the role no longer has this repository"
	}

	return ""
}

// sameFiles reports whether a launch under one spec can go on in the directory of a launch under the other.
func sameFiles(a, b *events.SandboxSpec) bool {
	return slices.Equal(a.Command, b.Command) && a.User == b.User && a.Confine == b.Confine && repositoryURL(a) == repositoryURL(b)
}

// reusable reports whether the sandbox of the last launch of j is still there, and fits a spec.
func (s *seat) reusable(ctx context.Context, j job.Record, spec *events.SandboxSpec) bool {
	if j.Sandbox.ID == "" || !sameFiles(spec, j.Spec) {
		return false
	}

	status, err := s.Sandboxes.Poll(ctx, Ref(j, j.Sandbox), sandbox.LostAfter(*j.Spec, s.Store.LeaseTTL()))

	return err == nil && status.State == sandbox.Exited
}

// launchOrQueue records a launch of j in a sandbox that has never been used. It queues j if its launch needs room, and
// fails j if its role no longer allows one.
func (s *seat) launchOrQueue(j job.Record) job.Record {
	spec, refused := s.nextSpec(j)
	switch {
	case refused != "":
		return job.Refuse(j, job.NotStartedBecause, refused, utcNow())
	case needsRoom(spec):
		return job.Enqueue(j, utcNow())
	}

	j.Spec = spec

	return job.Launch(j, sandbox.NewID(), s.ownNode(spec), utcNow())
}

// needsRoom reports whether a launch has to wait for a slot, or until its model proxy's budget or its branch has been read.
func needsRoom(spec *events.SandboxSpec) bool {
	return spec.Placement != nil || spec.Model != nil || spec.Repository != nil
}

// ownNode returns the node of a sandbox that is not placed, or "" for one at a provider.
func (s *seat) ownNode(spec *events.SandboxSpec) string {
	if !spec.Local() {
		return ""
	}

	return s.tenure.Owner.NodeID()
}

// Launch implements turn.DueJob.
func (d *dueJob) Launch(ctx context.Context) error {
	defer d.occupy(d.j.Key)()
	if _, known := d.Company().Role(d.handle()); !known { // the job waits for the seat's return or retirement
		return fmt.Errorf("the company has no seat %q any more", d.handle())
	}
	in, err := d.input(ctx, d.j)
	if errors.Is(err, events.ErrNotFound) { // retrying would block the seat's other control mail
		return d.Stick(ctx, err.Error())
	}
	if err != nil {
		return err
	}

	last := d.j.Sandbox
	spec, refused := d.nextSpec(d.j)
	reuse := refused == "" && !needsRoom(spec) && d.reusable(ctx, d.j, spec)
	if ctx.Err() != nil { // the poll proves nothing
		return context.Cause(ctx)
	}

	in.Reseeded = last.Launch > 0 && !reuse
	writing, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	var current bool
	err = d.floors.with(writing, d.j.Conversation, 1, func() (err error) {
		current, err = d.change(writing, func(j job.Record) job.Record {
			switch {
			case taking(d.jobs(), j.Conversation) != nil:
				return job.Defer(j, utcNow())
			case reuse:
				j.Spec = spec
				return job.Launch(j, last.ID, last.Node, utcNow())
			}
			return d.launchOrQueue(j)
		})
		return err
	})
	if current {
		d.start(ctx, d.j.Key, in)
	}
	return err
}

// input returns the brief of j with all questions and answers so far.
func (s *seat) input(ctx context.Context, j job.Record) (in sandbox.Input, err error) {
	text := func(v events.JobData) string {
		data, failed := s.reader().Load(ctx, j, v)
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

// start starts the launch that this tenure has just recorded. The caller occupies the job.
func (s *seat) start(ctx context.Context, key string, in sandbox.Input) {
	if j := s.get(key); job.Runs(j) {
		s.countLaunch(ctx, j)
		s.sendStart(ctx, j, in)
	}
}

func (s *seat) countLaunch(ctx context.Context, j job.Record) {
	if s.Launched != nil {
		s.Launched(ctx, s.tenure, j)
	}
}

// sendStart asks the recorded node or provider, and no other, to start the launch of j.
func (s *seat) sendStart(ctx context.Context, j job.Record, in sandbox.Input) {
	for try, began := 1, time.Now(); ; try++ {
		err := s.Sandboxes.Start(ctx, Ref(j, j.Sandbox), in)
		refused, final := errors.AsType[*sandbox.StartError](err)
		if final {
			err = s.endLaunch(ctx, j, func(j job.Record) job.Record { return job.Refuse(j, "", refused.Why, utcNow()) })
		}
		if err == nil {
			return
		}

		again := try < maxStarts && time.Since(began) <= restartWithin
		if j.Spec.Local() { // its host may need an event log that is electing its leader
			again = (try < maxStarts || time.Since(began) < sandbox.ReserveFor) && s.get(j.Key).Sandbox == j.Sandbox
		}
		if final || !again || !retry.Sleep(ctx, time.Duration(try)*minBackoff) {
			s.log(j).Warn("sandbox_start_unknown", "launch", j.Sandbox.Launch, "err", err)
			return
		}
	}
}

// reported records a report on the job's current launch. Of any other, only the usage counts.
func (s *seat) reported(ctx context.Context, r sandbox.Report) error {
	key, _ := events.JobKey(r.Job)
	j := s.get(key)
	switch {
	case j.Sandbox.ID == "" || j.Sandbox.ID != r.Sandbox || j.Sandbox.Launch != r.Launch:
		s.chargeStated(ctx, j, r)
		return nil
	case r.Event == sandbox.EventExpired:
		ctx, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()
		_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
			return job.ReleaseSandbox(j), j.State == events.JobWaiting, nil
		})
		return err
	case !job.Runs(j):
		return nil
	case r.Event == sandbox.EventExited:
		return s.exited(ctx, j, r.Status)
	case s.occupied(key): // its start is under way; the waiter reports again
		return nil
	}

	ref := Ref(j, j.Sandbox)
	if r.Event == sandbox.EventTimeout {
		ref = ref.Ending()
	}

	// The waiter may have polled before the start, or the sandbox may be back.
	status, err := s.Sandboxes.Poll(ctx, ref, sandbox.LostAfter(*j.Spec, s.Store.LeaseTTL()))
	exit := job.Exit{Log: cmp.Or(status.Stderr, r.Stderr)}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil && status.State == sandbox.Exited:
		return s.exited(ctx, j, status)
	case r.Event == sandbox.EventTimeout:
		exit.Outcome, exit.Why = events.JobTimeout, fmt.Sprintf("the command did not exit within %v", j.Spec.Timeout.Duration())
	case err == nil && status.State == sandbox.Running:
		return nil
	default:
		exit.Outcome = events.JobLost
		exit.Why = cmp.Or(status.Why, r.Why, "the sandbox is missing") + "; the command may never have started, or may still be working"
	}
	if status.Usage == nil {
		status.Usage = r.Usage
		s.usageUnknown(ctx, s.tenure, j) // it may have used more since that poll
	}
	if s.Exited != nil {
		s.Exited(ctx, s.tenure, j, status.Usage)
	}
	return s.finish(ctx, j, exit)
}

func (s *seat) exited(ctx context.Context, j job.Record, status sandbox.Status) (err error) {
	exit := job.Exit{Outcome: events.JobDone, Code: &status.ExitCode, Result: status.Stdout, Log: status.Stderr, Question: status.Question}
	exit.Discarded = status.Discarded
	if status.ExitCode != 0 {
		exit.Outcome, exit.Why = events.JobFailed, cmp.Or(status.Why, fmt.Sprintf("the command exited with code %d", status.ExitCode))
		if status.Unpushed {
			exit.Code = new(0)
		} else if status.Exhausted {
			exit.Why += ", after a spending limit was reached"
			if s.waitsAtCap(ctx, j) {
				exit.Outcome = events.JobLost // which queues it
			}
		}
	} else if exit.Question != "" {
		// Nobody polls during a question. If this fails, the next launch gets a new sandbox.
		_, _ = s.Sandboxes.Poll(ctx, Ref(j, j.Sandbox), j.Spec.Keep.Duration())
		if exit.MailEnd, err = s.reader().MailEnd(ctx); err != nil {
			return err
		}
	}
	if s.Exited != nil {
		s.Exited(ctx, s.tenure, j, status.Usage)
	}
	return s.finish(ctx, j, exit)
}

func (s *seat) finish(ctx context.Context, launched job.Record, exit job.Exit) error {
	if exit.Code != nil { // otherwise its host may be silent, and the stop that follows copies them
		exit.Steps = s.copyLastSteps(ctx, s.tenure, launched, launched.Sandbox)
	}
	return s.endLaunch(ctx, launched, func(j job.Record) job.Record { return job.Finish(j, exit, utcNow()) })
}

// endLaunch records how a launch ended, unless the job has moved on.
func (s *seat) endLaunch(ctx context.Context, launched job.Record, end func(job.Record) job.Record) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	_, err := s.update(ctx, launched.Key, func(j job.Record) (job.Record, bool, error) {
		return end(j), job.Runs(j) && j.Sandbox == launched.Sandbox, nil
	})
	return err
}

// Ref returns the provider's reference to a launch of j.
func Ref(j job.Record, l events.JobLaunch) sandbox.Ref {
	return sandbox.Ref{Seat: j.Handle, Job: j.ID(), ID: l.ID, Node: l.Node, Launch: l.Launch, Spec: *j.Spec}
}
