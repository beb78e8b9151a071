package jobhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// Rehearsal is the jobs' side of a rehearsed turn. The turn gets the tools, the rules and the open jobs that a live one
// would, but no job is created or changed. It implements turn.JobAttempt, and its fields are set before Open.
type Rehearsal struct {
	Company company.Company
	Role    company.Role
	Turn    *turn.Turn
	Store   broker.Store  // is only read, for the long values of Jobs
	Jobs    []*job.Record // the seat's, as the turn finds them
	Resumes *job.Record   // the job whose result is the turn's mail, or nil
	// Decided says that Resumes is a job of Left, which a person has decided. Open then does what a live resume does: it makes
	// the approved call, and gives the turn the job's result and the work so far.
	Decided bool
	Total   func(key string) events.TotalCounted
	// Stopped, if not nil, reports whether a verdict that full totals would lead to is the right one. Past totals are not kept.
	Stopped func(name string, v rules.Verdict) bool

	// Unmatched is set by Open if a rule names no tool of the turn. A node would refuse the seat, and so does Open if AllTools
	// says that the turn has all the tools that a node would find.
	AllTools  bool
	Unmatched error

	a *attempt
}

var errRehearsed = errors.New("a rehearsal stores no job")

// Open implements turn.JobAttempt.
func (r *Rehearsal) Open(ctx context.Context, call caller) error {
	deps := &Deps{
		Store: r.Store, Records: rehearsedRecords{r}, Company: func() company.Company { return r.Company },
		CanRun: func(events.SandboxSpec) error { return nil },
	}
	a := &attempt{seat: &seat{Deps: deps}, turn: r.Turn, began: r.Company, schemas: schemasOf(r.Turn.Tools)}
	a.tenure.Lease = events.SeatLease(r.Role.Handle)
	if r.Resumes != nil {
		a.due = &dueJob{j: *r.Resumes}
	}
	r.a, r.Unmatched = a, unmatched(r.Role, r.Turn.Tools)
	if r.Unmatched != nil && r.AllTools {
		return fmt.Errorf("a node would refuse this seat: %w", r.Unmatched)
	}

	a.offerQuestions(r.Company, r.Role)
	if r.Decided {
		if err := r.resume(ctx, call); err != nil {
			return err
		}
	}
	a.brief(ctx, r.Company, r.Role)
	for i, t := range r.Turn.Tools {
		if t.Name == nameWithdraw {
			r.Turn.Tools[i] = tool.New(t.Name, t.Does, t.Outside, r.withdraw)
		}
	}
	return nil
}

func (r *Rehearsal) resume(ctx context.Context, call caller) (err error) {
	j, calls := job.Resume(*r.Resumes, 0, 1, true, r.Turn.Began)
	if err := r.a.restore(ctx, j); err != nil {
		return err
	}
	if calls {
		past, err := call(j.Tool, j.Args.Bytes)
		if err != nil {
			return err
		}
		past = r.a.noteApproved(j, past, true)
		j = job.Called(j, past.Outcome, past.Value, past.Why)
	}
	r.Turn.Events[0].Data, err = r.a.outcome(ctx, j)
	return err
}

func (r *Rehearsal) withdraw(_ context.Context, _ tool.Call, args withdrawArgs) (any, error) {
	j, err := r.a.withdrawable(args)
	if err != nil {
		return nil, err
	}
	if _, _, err := job.Withdraw(*j, args.Why, r.Turn.Baggage.ReplyTo, r.Turn.Began); err != nil {
		return nil, err
	}
	r.Jobs = slices.DeleteFunc(slices.Clone(r.Jobs), func(other *job.Record) bool { return other == j })
	return withdrawn(args), nil
}

// Check implements turn.JobAttempt. The verdict has no archive, so no call of a rehearsal is attested.
func (r *Rehearsal) Check(t tool.Tool, args json.RawMessage, approved bool) rules.Verdict {
	v := r.a.Check(t, args, approved)
	if len(v.Totals) > 0 && r.Stopped != nil {
		if full := r.a.check(t, args, approved, rules.Full); r.Stopped(t.Name, full) {
			v = full
		}
	}
	v.Archive = nil
	return v
}

// Suspended implements turn.JobAttempt.
func (r *Rehearsal) Suspended() string { return r.a.Suspended() }

// Left returns the jobs that the conversation's next turn would find, after a turn with that reply.
func (r *Rehearsal) Left(reply runner.Reply) []*job.Record {
	if r.a == nil || r.a.requested == nil || r.a.joins {
		return r.Jobs
	}
	t := r.Turn
	j, _ := r.a.record(*r.a.requested, turn.TurnEnd{Reply: reply}) // its context was decoded from JSON
	j.Created = t.Began

	kind := job.TraitsOf(j.Kind)
	if !kind.Judged && !kind.Asks && !kind.Unattended {
		return r.Jobs // later mail would wait for the sandbox, or go to a person
	}

	return append(slices.Clip(r.Jobs), new(kind.Begin(j, job.Request{Text: r.a.text})))
}

// Commit implements turn.JobAttempt.
func (*Rehearsal) Commit(context.Context, turn.TurnEnd) error { return errRehearsed }

// Launch implements turn.JobAttempt.
func (*Rehearsal) Launch(context.Context) {}

// Close implements turn.JobAttempt.
func (*Rehearsal) Close(bool, error) {}

// RunEnd implements turn.JobAttempt.
func (*Rehearsal) RunEnd() events.TurnRun { return events.TurnRun{} }

// Approval implements turn.JobAttempt.
func (*Rehearsal) Approval() events.Approval { return events.Approval{} }

// Attest implements turn.JobAttempt.
func (*Rehearsal) Attest(context.Context, string, int, string, rules.Verdict) error {
	return errRehearsed
}

// Conclude implements turn.JobAttempt.
func (*Rehearsal) Conclude(context.Context, string, int, events.CallOutcome) error {
	return errRehearsed
}

// rehearsedRecords implements Records.
type rehearsedRecords struct{ r *Rehearsal }

func (p rehearsedRecords) Jobs(string) []*job.Record { return p.r.Jobs }

func (p rehearsedRecords) Total(_, key string) events.TotalCounted { return p.r.Total(key) }

func (rehearsedRecords) StoreJob(context.Context, job.Record, string) (uint64, error) {
	return 0, errRehearsed
}

func (rehearsedRecords) Settle(context.Context, string) error { return nil }

func (rehearsedRecords) JobDropped(_, _ string) {}
