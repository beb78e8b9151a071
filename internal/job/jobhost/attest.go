package jobhost

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
)

// Times of an approved call whose attestation has failed.
const (
	unsentWriteFor = 4 * time.Second // two of them stay well below what a seat's teardown waits for a turn
	attestAgain    = time.Second
)

// Approval returns the decision that the step of the approved call copies.
func (a *attempt) Approval() events.Approval {
	return a.due.j.Approval()
}

// Attest stores the attestation of a call that v lets pass. Package turn asks before the call, if v has an archive.
func (a *attempt) Attest(ctx context.Context, run string, number int, name string, v rules.Verdict) error {
	key, err := a.DigestKey(ctx)
	if err != nil {
		return fmt.Errorf("%w: read the key of attestations: %w", events.ErrUnavailable, err)
	}

	e := events.CallAttested{
		CallRef: a.callRef(run, number), WorkKey: a.attestedWork(key), Origins: a.work().Origins(key),
		Tool: name, Revision: v.Revision, Version: a.turn.About.Version(),
	}
	if v.Approved {
		e.Approval = a.due.j.Approval()
		e.Version = a.due.j.Version // the node makes this call before any agent runs
	}
	if names := v.Archive.Keeps(approval.Entry(name)); len(names) > 0 {
		e.Arguments = approval.KeptArgs(v.Args, names, a.Hider())
	}

	return a.Shell.Attest(ctx, e)
}

// attestedWork returns how the archive names the turn's work. A work key is a plain digest of ids that senders choose, so it
// would confirm a guess such as "welcome-anna@example.org" for ever. Only that of a resume is safe, since a job's id is random.
func (a *attempt) attestedWork(key []byte) string {
	if a.due != nil || a.turn.WorkKey == "" {
		return a.turn.WorkKey
	}
	return lostcalls.Keyed(key, a.turn.WorkKey)
}

// Conclude stores the outcome of an attested call.
func (a *attempt) Conclude(ctx context.Context, run string, number int, outcome events.CallOutcome) error {
	return a.Shell.Conclude(ctx, events.CallConcluded{CallRef: a.callRef(run, number), Outcome: outcome})
}

func (s *seat) callRef(run string, number int) events.CallRef {
	return events.CallRef{Handle: s.handle(), Epoch: s.tenure.Epoch, Owner: s.tenure.Owner, Run: run, Number: number}
}

// keepApproval gives the job its approval back if failed says that the call never left. It returns the attempt's error.
func (a *attempt) keepApproval(ctx context.Context, failed error) error {
	unsent, is := errors.AsType[*job.UnsentError](failed)
	if !is {
		return failed
	}

	// The lease may have lapsed, since it is in the stream that failed. The write is fenced by the seat's memory.
	ctx = context.WithoutCancel(ctx)
	writing, cancel := context.WithTimeout(ctx, unsentWriteFor)
	defer cancel()
	call := a.callRef(unsent.Run, unsent.Number)
	_, err := a.due.change(writing, func(j job.Record) job.Record { return job.Unspend(j, call) })

	_ = a.refuse(ctx, call) // the next attempt insists on it, but the job may end without one
	if err != nil {
		return errors.Join(failed, err)
	}

	return waitForLog(failed)
}

// concludeUnsent stores that the job's earlier call never left. The approval is not spent again before that, so an audit
// never finds two calls of one job that may both have been made.
func (a *attempt) concludeUnsent(ctx context.Context, j job.Record) error {
	if j.Unsent.Run == "" || j.Outcome != "" {
		return nil
	}
	if err := a.refuse(ctx, j.Unsent); err != nil {
		return waitForLog(fmt.Errorf("conclude the call that could not be attested: %w", err))
	}
	return nil
}

// refuse concludes a call that never left, which may be an earlier tenure's.
func (a *attempt) refuse(ctx context.Context, call events.CallRef) error {
	ctx, cancel := context.WithTimeout(ctx, unsentWriteFor)
	defer cancel()
	call.Handle = a.handle() // a job's record leaves it out
	return a.Shell.Conclude(ctx, events.CallConcluded{CallRef: call, Outcome: events.CallRefused})
}

// waitForLog turns an outage of the log into a wait, which costs the job no attempt.
func waitForLog(err error) error {
	passes := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
	if !passes || errors.Is(err, runner.ErrFenced) {
		return err
	}
	return &runner.WaitError{Until: time.Now().Add(attestAgain), Why: err.Error(), Harmless: true}
}
