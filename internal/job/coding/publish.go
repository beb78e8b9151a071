package coding

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	// maxRejections is how often the forge may reject a push. Its reason may be temporary.
	maxRejections = 4
	rejectedPause = 5 * time.Second
	// maxPushing bounds the bundles that a seat has in memory.
	maxPushing = 4
	// concludeFor bounds by how much the outcome of an attested push can delay the release of its seat.
	concludeFor = 4 * time.Second
)

var (
	errNotOwed     = errors.New("the job no longer publishes this launch")
	errTaken       = errors.New("it waits until the person who has taken the conversation returns it")
	errRevised     = errors.New("the role's settings have just changed")
	errBranchMoved = errors.New("somebody else changed the branch while the command ran")
)

// A publisher makes one try at pushing the work of a launch and opening its pull request. It starts from the record and the
// branch as they are, so any holder can continue after any step. See docs/design/jobs.md.
//
// Only a recorded commit is pushed, and only onto its recorded predecessor. So a former holder's late push overwrites nothing.
type publisher struct {
	*Launcher
	j    job.Record // when the try began, with the Push that it has stored since
	repo events.RepositorySpec

	hostLost  bool // see awaitHost
	unfetched bool // the host has not handed out the bundle
}

// publish carries out the effect Publish, and records its end. After an error the effect is still owed.
func (l *Launcher) publish(ctx context.Context, j job.Record) error {
	p := &publisher{Launcher: l, j: j}
	p.hostLost = p.awaitHost(ctx)

	url, err := p.try(ctx)
	if needsRedo(err) { // a merge also moves or deletes the branch, and the work has then come too late
		if unwanted := p.Repositories.Issues.Wanted(ctx, p.repo, j); errors.As(unwanted, new(*job.DeclinedError)) {
			err = unwanted
		}
	}

	declined, final := errors.AsType[*job.DeclinedError](err)
	var why string
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return err
	case needsRedo(err):
		p.forgetSetbacks()
		return p.record(ctx, func(j *job.Record) {
			if errors.Is(err, errBranchMoved) || errors.Is(err, errBaseChanged) { // no launch can go on from that work
				j.Checkpoint.Saved = time.Time{}
			}
			*j = job.Redo(*j, err.Error(), utcNow())
		})
	case errors.Is(err, errTaken): // for as long as she likes
		p.forgetSetbacks()
		p.explain(ctx, err)
		return err
	case final:
		why = declined.Why
	default:
		if p.awaitRetry(ctx, err) {
			return err
		}
		why = "it has failed for 24 hours: " + err.Error()
	}

	return p.end(ctx, url, why, final)
}

// end records the end of the publishing. declined says why it was cut short, and is "" if it was not. refused is false after an outage.
func (p *publisher) end(ctx context.Context, url, declined string, refused bool) error {
	if declined == "" && job.PushesBeforeAsking(p.j) {
		mailEnd, err := p.reader().MailEnd(ctx) // nobody has seen the question yet, so no earlier mail answers it
		if err != nil {
			return err
		}
		p.forgetSetbacks()

		return p.record(ctx, func(j *job.Record) { *j = job.AskAfterPush(*j, mailEnd, utcNow()) })
	}

	if declined != "" {
		p.copyLastCheckpoint(ctx, p.j)
	}

	published := job.Published
	if job.IsProposal(p.j) {
		published = job.Proposed
	}

	return p.record(ctx, func(j *job.Record) {
		if refused {
			*j = job.ForgetRefused(*j)
		}
		j.Push.PullRequest = url
		*j = published(*j, declined, utcNow())
	})
}

// needsRedo reports whether the work of a launch can never be pushed, while that of another launch could.
func needsRedo(err error) bool {
	outdated := errors.Is(err, errBranchMoved) || errors.Is(err, errBaseChanged) || errors.Is(err, gitmirror.ErrBehind)
	return outdated || errors.Is(err, sandbox.ErrBundleLost) || errors.Is(err, gitmirror.ErrStartLost)
}

// setbacks are the failures that one tenure has had in publishing one launch.
type setbacks struct {
	since      time.Time
	rejections int
}

func (p *publisher) forgetSetbacks() {
	p.track(p.j.Key, func(t *launchState) { t.setbacks = setbacks{} })
}

// awaitRetry waits after a try that has failed, and reports whether another is to follow.
func (p *publisher) awaitRetry(ctx context.Context, failed error) bool {
	var failing time.Duration
	p.track(p.j.Key, func(t *launchState) {
		t.setbacks.since = cmp.Or(t.setbacks.since, time.Now())
		failing = time.Since(t.setbacks.since)
	})

	pause, again := job.PublishAgain(failing)
	if errors.Is(failed, gitmirror.ErrRejected) {
		pause = max(pause, rejectedPause)
	}
	if p.unfetched { // only a try finds out that the bundle is lost
		pause = min(pause, p.Store.LeaseTTL()/3)
	}
	if again {
		p.explain(ctx, failed)
		retry.Sleep(ctx, pause)
	}

	return again
}

// explain stores why the job waits. The next try repeats a write that fails.
func (p *publisher) explain(ctx context.Context, reason error) {
	if next, changed := job.Explain(p.j, reason.Error()); changed {
		_ = p.record(ctx, func(j *job.Record) { j.Why = next.Why })
	}
}

// try returns the address of the pull request, or "" if there is no branch, or if the job has yet to ask a question.
func (p *publisher) try(ctx context.Context) (url string, _ error) {
	// The role's own settings count, so that a mended token or a newly protected path applies to work under way.
	role, known := p.Company().Role(p.handle())
	switch {
	case !known: // the job waits for the seat's return or retirement
		return "", fmt.Errorf("the company has no seat %q any more", p.handle())
	case job.RepositoryURL(role.Sandbox) != job.RepositoryURL(p.j.Spec):
		return "", &job.DeclinedError{Why: "the role no longer has this repository"}
	}
	p.repo = *role.Sandbox.Repository

	if err := p.fence(); err != nil {
		return "", err
	}
	if !p.j.Push.Pushed {
		if err := p.updateBranch(ctx); err != nil {
			return "", err
		}
	}
	if hasBranch := p.j.Push.Pushed || p.j.Push.Old != ""; !hasBranch || job.PushesBeforeAsking(p.j) {
		return "", nil
	}

	return p.Repositories.Issues.Propose(ctx, p.repo, p.j, p.fence)
}

// updateBranch returns nil once the branch has the launch's commits, or if there are none.
func (p *publisher) updateBranch(ctx context.Context) error {
	if err := p.pushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.pushing.Release(1)

	branch, err := p.Repositories.Git.Read(ctx, p.repo, p.j.Push)
	if err != nil {
		return err
	}

	if !branch.HasNew {
		if p.hostLost {
			return sandbox.ErrBundleLost
		}

		bundle, err := p.Repositories.Bundle(ctx, Ref(p.j, p.j.Sandbox))
		p.unfetched = err != nil
		if err != nil || len(bundle) == 0 {
			return err
		}
		if err := p.pushBundle(ctx, branch, bundle); err != nil {
			return err
		}
	}

	return p.record(ctx, func(j *job.Record) { j.Push.Pushed = true })
}

func (p *publisher) pushBundle(ctx context.Context, branch gitmirror.Branch, bundle []byte) error {
	if branch.Head != p.j.Push.Old {
		return errBranchMoved
	}
	if err := p.checkStart(ctx); err != nil {
		return err
	}

	staged, err := p.Repositories.Git.Stage(ctx, p.repo, p.j.Push, branch.Base, bundle)
	if err != nil {
		return err
	}
	defer staged.Close()

	if p.j.Push.New != "" && p.j.Push.New != staged.Commit() {
		return &job.DeclinedError{Why: "the sandbox now has another commit than the recorded one"}
	}

	result, err := p.warnedResult(ctx, staged)
	if err != nil {
		return err
	}
	if err := p.Repositories.Issues.Wanted(ctx, p.repo, p.j); err != nil {
		return err
	}

	// Also if the record has the commit already: the write proves that this tenure still has the seat's memory.
	err = p.record(ctx, func(j *job.Record) {
		j.Push.New = staged.Commit()
		j.Result = result
	})
	if err != nil {
		return err
	}

	return p.push(ctx, staged)
}

// warnedResult returns the job's result with the warning about its commits. That is stored in one write with Push.New, so the
// reply has it once, whichever holder or release writes that. It comes first, where the command's output cannot hide it.
func (p *publisher) warnedResult(ctx context.Context, staged gitmirror.Staged) (events.JobData, error) {
	if p.j.Push.New != "" {
		return p.j.Result, nil
	}

	warning, err := staged.Warning(ctx, p.handle())
	if err != nil || warning == "" {
		return p.j.Result, err
	}

	output, err := p.reader().Load(ctx, p.j, p.j.Result)
	if err != nil || len(bytes.TrimSpace(output)) == 0 {
		return job.Text(warning), err
	}

	return job.Text(warning + "\n\n" + string(output)), nil
}

// push makes one attempt at the recorded push.
func (p *publisher) push(ctx context.Context, staged gitmirror.Staged) error {
	conclude, err := p.attest(ctx)
	if err == nil {
		err = p.fence()
	}
	if err != nil {
		conclude(events.CallRefused)
		return err
	}

	err = staged.Push(ctx)
	if err == nil {
		conclude(events.CallMade)
	}
	if !errors.Is(err, gitmirror.ErrRejected) {
		return err
	}

	conclude(events.CallFailed)
	p.track(p.j.Key, func(t *launchState) {
		t.setbacks.rejections++
		if t.setbacks.rejections >= maxRejections && !needsRedo(err) {
			err = &job.DeclinedError{Why: err.Error()}
		}
	})

	return err
}

// attest stores the attestation of a push if the company has an archive. Without a call of conclude, its outcome stays unknown.
func (p *publisher) attest(ctx context.Context) (conclude func(events.CallOutcome), _ error) {
	c, revision := p.InForce()
	if c.Archive == nil {
		return func(events.CallOutcome) {}, nil
	}

	call := events.CallRef{Handle: p.handle(), Epoch: p.tenure.Epoch, Owner: p.tenure.Owner, Run: rand.Text(), Number: 1}
	conclude = func(outcome events.CallOutcome) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), concludeFor)
		defer cancel()
		if err := p.Shell.Conclude(ctx, events.CallConcluded{CallRef: call, Outcome: outcome}); err != nil {
			p.log(p.j).Warn("push_not_concluded", "outcome", outcome, "err", err)
		}
	}

	push := p.j.Push
	e := events.CallAttested{CallRef: call, WorkKey: turn.WorkKey([]string{job.FinishedID(p.j.ID())}), Tool: job.PushTool, Revision: revision}
	e.Arguments, _ = plainjson.Marshal(map[string]string{"repository": p.repo.URL, "ref": push.Ref, "old": push.Old, "new": push.New}) // strings always encode

	writing, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	return conclude, p.Shell.Attest(writing, e)
}

// fence fails if this try may do nothing more at the forge.
func (p *publisher) fence() error {
	role, _ := p.Company().Role(p.handle())
	cancelled, err := p.seat.WhyCancelled(p.j.Baggage.Chain)
	switch {
	case err != nil:
		return err
	case !p.owedBy(p.seat.Get(p.j.Key)) || p.seat.Erasing(p.j.Baggage.Chain) || cancelled != "":
		return errNotOwed
	case role.Sandbox == nil || !reflect.DeepEqual(role.Sandbox.Repository, &p.repo):
		return errRevised
	case p.seat.Taken(p.j.Conversation):
		return errTaken
	}

	return p.Repositories.Fence(p.handle(), p.tenure.Epoch)
}

func (p *publisher) owedBy(j job.Record) bool { return j.Push.Due && j.Sandbox == p.j.Sandbox }

// record changes the job, and fails if that has moved on.
func (p *publisher) record(ctx context.Context, change func(*job.Record)) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	var push events.JobPush
	err := p.update(ctx, p.j.Key, func(j job.Record) (job.Record, bool, error) {
		if !p.owedBy(j) {
			return j, false, errNotOwed
		}

		change(&j)
		push = j.Push

		return j, true, nil
	})
	if err == nil {
		p.j.Push = push
	}

	return err
}
