package graph

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobinfo"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	cursorJob = "job:"
	// maxJobPage is the size of the values after which a page of jobs ends early, in bytes.
	maxJobPage = 4 << 20
)

// Jobs reads the fleet's jobs. A handle of "" stands for all seats.
type Jobs interface {
	intake.Jobs
	// Load returns one of a job's values.
	Load(ctx context.Context, j events.JobRecorded, v events.JobData) ([]byte, error)
	// Tail returns the end of a running job's log.
	Tail(ctx context.Context, j events.JobRecorded) (string, error)
	// Summaries returns all jobs, oldest first. The caller must not change them.
	Summaries(ctx context.Context) ([]*job.Summary, error)
	// Erased is told of a job that Summaries had, and that is gone.
	Erased(ctx context.Context, key string)
	// Said returns a message of the taking j as mail, or events.ErrNotFound if it was erased.
	Said(ctx context.Context, j events.JobRecorded, m events.JobMessage) (events.Mail, error)
	// Background returns what a job has saved of its turn, or events.ErrNotFound once it has ended.
	Background(ctx context.Context, j events.JobRecorded) (request, reason string, _ error)
	// Total returns the newest record of a total of a seat's rules.
	Total(ctx context.Context, handle, key string) (events.TotalCounted, error)
}

var errNoJobs = model.Unavailablef("jobs can be read only from a running fleet")

// jobReader returns a reader for the jobs of one field of a request.
func (q queryResolver) jobReader(ctx context.Context) *jobinfo.Reader {
	return q.deps.jobReader(principalOf(ctx), func(ctx context.Context, fn func(projections.Reader) error) error {
		return readingOf(ctx).read(ctx, fn)
	})
}

// jobOrder returns a key that sorts as job.Older does.
func jobOrder(s *job.Summary) string { return fmt.Sprintf("%020d%s", s.Created.UnixNano(), s.Key) }

// Jobs lists jobs, newest first.
func (q queryResolver) Jobs(ctx context.Context, handle, to *string, kind *model.JobKind, states []model.JobState, first *int, after *string) (*model.JobConnection, error) {
	return q.JobsBetween(ctx, nil, nil, handle, to, kind, states, first, after)
}

// JobsBetween is Jobs for a period.
func (q queryResolver) JobsBetween(ctx context.Context, since, until *time.Time, handle, to *string, kind *model.JobKind, states []model.JobState, first *int, after *string) (*model.JobConnection, error) {
	within := period{since, until}
	if err := within.check(); err != nil {
		return nil, err
	}

	return q.listJobs(ctx, handle, first, after, func(c company.Company, s *job.Summary) bool {
		if !within.has(s.Created) {
			return false
		}
		return (kind == nil || strings.EqualFold(string(*kind), string(s.Kind))) &&
			(len(states) == 0 || slices.ContainsFunc(states, func(state model.JobState) bool { return strings.EqualFold(string(state), string(s.State)) })) &&
			(to == nil || isFor(c, s, *to))
	})
}

// isFor reports whether a job is addressed to a person. One that waits for a time or for seats is addressed to nobody.
func isFor(c company.Company, s *job.Summary, person string) bool {
	return !job.TraitsOf(s.Kind).Unattended && approval.IsFor(c, s.Record(), person)
}

// JobsForPeople lists the jobs in which a person has to act, newest first.
func (q queryResolver) JobsForPeople(ctx context.Context, handle *string, first *int, after *string) (*model.JobConnection, error) {
	return q.listJobs(ctx, handle, first, after, func(_ company.Company, s *job.Summary) bool {
		if s.Taken() {
			return !s.Taking.WaitingSince.IsZero()
		}
		return job.WaitsForPerson(s.Kind, s.State) || s.State == events.JobStuck
	})
}

// listJobs returns a page of the wanted jobs that the caller may see.
func (q queryResolver) listJobs(ctx context.Context, handle *string, first *int, after *string, wanted func(company.Company, *job.Summary) bool) (*model.JobConnection, error) {
	size, badSize := pageSize(first, 50)
	before, badCursor := keyOf(cursorJob, after)
	if err := cmp.Or(badSize, badCursor); err != nil {
		return nil, err
	}
	if q.deps.Jobs == nil {
		return nil, errNoJobs
	}
	if handle != nil {
		if err := token("handle", *handle); err != nil {
			return nil, err
		}
	}
	r := q.jobReader(ctx)
	matches := func(s *job.Summary) bool {
		return r.Sees(s.Record()) && (handle == nil || *handle == s.Handle) && wanted(r.Company, s)
	}
	all, err := q.deps.Jobs.Summaries(ctx)
	if err != nil {
		return nil, err
	}
	left := slices.DeleteFunc(slices.Clone(all), func(s *job.Summary) bool { return !matches(s) })
	out := &model.JobConnection{Edges: []*model.JobEdge{}, TotalCount: new(len(left))}
	if before != "" {
		end, _ := slices.BinarySearchFunc(left, before, func(s *job.Summary, key string) int { return strings.Compare(jobOrder(s), key) })
		left = left[:end]
	}

	var cursors []string
	var nodes []*model.Job
	for bytes := 0; len(left) > 0 && len(cursors) < size && bytes < maxJobPage; left = left[:len(left)-1] {
		s := left[len(left)-1]
		j, err := q.deps.Jobs.Get(ctx, s.Handle, s.ID())
		erased := errcode.Is(err, errcode.UnknownJob)
		if erased {
			q.deps.Jobs.Erased(ctx, s.Key)
		}
		if erased || err == nil && !matches(job.Summarize(j, "")) { // it has just changed
			*out.TotalCount--
			continue
		}
		if err != nil {
			return nil, err
		}
		node, loaded, err := q.loadJob(ctx, r, j, "edges.node.")
		if err != nil {
			return nil, err
		}
		bytes, cursors = bytes+loaded, append(cursors, cursorOf(cursorJob, jobOrder(s)))
		out.Edges = append(out.Edges, &model.JobEdge{Cursor: cursors[len(cursors)-1], Node: node})
		nodes = append(nodes, node)
	}

	q.describeJobs(ctx, "edges.node.", nodes...)
	out.PageInfo = pageInfo(cursors, len(left) > 0, after)
	return out, nil
}

// Job returns one job.
func (q queryResolver) Job(ctx context.Context, id string) (*model.Job, error) {
	j, found, err := q.findJob(ctx, id)
	if !found {
		return nil, err
	}
	out, _, err := q.loadJob(ctx, q.jobReader(ctx), j, "")
	if err == nil {
		q.describeJobs(ctx, "", out)
	}
	return out, err
}

// JobLog returns the end of what a job's latest launch wrote to stderr.
func (q queryResolver) JobLog(ctx context.Context, id string) (*string, error) {
	j, found, err := q.findJob(ctx, id)
	if !found || !job.TraitsOf(j.Kind).Launches {
		return nil, err
	}
	if job.Runs(j) {
		log, err := q.deps.Jobs.Tail(ctx, j)
		if err != nil {
			return nil, model.Unavailablef("the sandbox of %s did not return its log: %v", id, err)
		}
		return &log, nil
	}
	log, err := q.deps.Jobs.Load(ctx, j, j.Log)
	return new(string(log)), err
}

// findJob finds no job that the caller may not see.
func (q queryResolver) findJob(ctx context.Context, id string) (j job.Record, found bool, err error) {
	if q.deps.Jobs == nil {
		return j, false, errNoJobs
	}
	if j, err = q.deps.Jobs.Get(ctx, "", id); errcode.Is(err, errcode.UnknownJob) {
		return j, false, nil
	}
	return j, err == nil && q.jobReader(ctx).Sees(j), err
}

// loadJob converts a record. Of its long values it reads those that the query selects below path, and returns their size.
func (q queryResolver) loadJob(ctx context.Context, r *jobinfo.Reader, j job.Record, path string) (_ *model.Job, size int, err error) {
	load := func(field string, v events.JobData) (data []byte) {
		if err == nil && (len(v.Parts) == 0 || selects(ctx, path+field)) {
			data, err = q.deps.Jobs.Load(ctx, j, v)
		}
		size += len(data)
		return data
	}
	last := job.LastExchange(j)
	out := &model.Job{
		ID: j.ID(), Handle: j.Handle, Kind: upperCase[model.JobKind](j.Kind), State: upperCase[model.JobState](j.State),
		Why: text(whyOf(j)), To: text(approval.Decider(r.Company, j)), By: text(j.By), Brief: text(string(load("brief", j.Brief))),
		Question: text(string(load("question", last.Question))), Answer: text(string(load("answer", last.Answer))),
		Tool: text(j.Tool), Arguments: load("arguments", j.Args), Result: text(string(load("result", j.Result))), ExitCode: j.ExitCode,
		Reply: load("reply", j.Reply), Next: text(j.Next), Node: text(j.Sandbox.Node), Owner: string(j.Owner), Epoch: model.Epoch(j.Epoch),
		Conversation: j.Conversation, Chain: text(j.Baggage.Chain), EventIds: []string{}, Created: j.Created, DecidedAt: stamped(j.Decided),
		ArgumentsText: text(string(load("argumentsText", j.Args))),
		MayDecide:     principalOf(ctx).MayDecide(identity.Judge, approval.Rights(r.Company, j)),
		Rule:          text(j.Rule), Requester: requesterOf(j.Baggage.Requester), RequestedArgumentsText: text(string(load("requestedArgumentsText", j.Requested))),
		Queued: j.Queued, Placed: j.Spec != nil && j.Spec.Placement != nil,
		IssueURL: issueURL(j.Spec, j.Conversation), PullRequestURL: webLink(j.Push.PullRequest), Push: pushOf(j),
		Ran: ranOf(j, q.deps.present()), Retries: j.Lost, Checkpoint: checkpointOf(j), Due: stamped(j.Due), Questions: []*model.JobQuestion{},
	}
	if j.Queued {
		out.Node = nil // the record has that of the launch before
	}
	if job.TraitsOf(j.Kind).Unattended {
		out.To = nil
		out.MayDecide = out.MayDecide && j.Kind == events.JobTimer // an answer ends its wait
	}
	for _, a := range j.Asks {
		out.Questions = append(out.Questions, &model.JobQuestion{
			To: a.To, Question: string(load("questions.question", a.Question)),
			ReplyText: text(string(load("questions.replyText", a.Reply))), Failed: text(a.Failed),
		})
	}

	if role, _ := r.Company.Role(j.Handle); len(role.ApprovalTitles) > 0 {
		out.Title = text(approval.Title(r.Company, j, load("title", j.Args)))
	}
	if j.ExitCode != nil && out.Result == nil {
		out.Result = new("") // the command printed nothing
	}
	if j.Outcome != "" {
		out.Outcome = new(upperCase[model.JobOutcome](j.Outcome))
	}
	if j.State == events.JobEnded {
		out.End, out.Ended = new(upperCase[model.JobEnd](j.End)), &j.Since
	}
	if j.Sandbox.Launch > 0 {
		out.Launch = &j.Sandbox.Launch
	}
	if len(j.Mail) > 0 {
		out.EventIds = listed(j.Mail[0].EventIDs)
	}
	if err == nil && selects(ctx, path+"marks") {
		var marks []outcome.Mark
		marks, err = r.Marks(ctx, j)
		out.Marks = marksOf(marks)
	}
	if err == nil && selects(ctx, path+"background") && job.Summarize(j, "").Waits() {
		var b job.Background
		b, err = r.Background(ctx, j)
		out.Background = backgroundOf(b, soFarIfSelected(ctx, r, j, path))
	}
	return out, size, err
}

// selects reports whether the query has a dotted path below the current field, under any alias.
func selects(ctx context.Context, path string) bool {
	fields := []graphql.CollectedField{graphql.GetFieldContext(ctx).Field}
	for name := range strings.SplitSeq(path, ".") {
		var below []graphql.CollectedField
		for _, f := range fields {
			below = append(below, graphql.CollectFields(graphql.GetOperationContext(ctx), f.Selections, nil)...)
		}
		fields = slices.DeleteFunc(below, func(f graphql.CollectedField) bool { return f.Name != name })
	}
	return len(fields) > 0
}

func upperCase[To, From ~string](v From) To { return To(strings.ToUpper(string(v))) }

// AnswerJob answers a job's open question.
func (m mutationResolver) AnswerJob(ctx context.Context, id, text string, launch *int, reason *string, dryRun *bool) (model.OperationResult, error) {
	op := operation.DecideJob{ID: id, Verb: string(job.Answer), Text: text}
	if launch != nil {
		if op.Launch = *launch; op.Launch < 0 {
			return nil, model.Badf("launch", "launches count from 1")
		}
	}
	return m.decideJob(ctx, op, reason, dryRun)
}

// ApproveJob has the seat's holder make the call that a job holds.
func (m mutationResolver) ApproveJob(ctx context.Context, id string, reason *string, dryRun *bool) (model.OperationResult, error) {
	return m.decideJob(ctx, operation.DecideJob{ID: id, Verb: string(job.Approve)}, reason, dryRun)
}

// ApproveChangedJob is ApproveJob with some of the call's arguments changed.
func (m mutationResolver) ApproveChangedJob(ctx context.Context, id, changes string, reason *string, dryRun *bool) (model.OperationResult, error) {
	j, found, err := queryResolver(m).findJob(ctx, id)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return noSuchJob(ctx), nil
	case !job.TraitsOf(j.Kind).Judged:
		return model.Refusal{Code: string(errcode.WrongState), Message: id + " does not wait for an approval"}, nil
	}
	requested, err := m.deps.Jobs.Load(ctx, j, approval.Requested(j)) // they never change, so the holder need not compare them
	if err != nil {
		return nil, err
	}
	args, mistake := approval.Change(requested, []byte(changes))
	if mistake != nil {
		return model.Refusal{Code: string(errcode.BadArguments), Message: mistake.Error()}, nil //nolint:nilerr // a refusal is a result
	}

	return m.decideJob(ctx, operation.DecideJob{ID: id, Verb: string(job.Change), Text: string(args)}, reason, dryRun)
}

func noSuchJob(ctx context.Context) model.Refusal {
	return model.Refusal{Code: string(errcode.UnknownJob), Message: callerOf(ctx).name + " has no such job; `tenure job ls --all` lists its jobs"}
}

// DenyJob resumes the agent without making the call.
func (m mutationResolver) DenyJob(ctx context.Context, id string, reason *string, dryRun *bool) (model.OperationResult, error) {
	return m.decideJob(ctx, operation.DecideJob{ID: id, Verb: string(job.Deny)}, reason, dryRun)
}

// CancelJob ends a job without resuming its agent.
func (m mutationResolver) CancelJob(ctx context.Context, id string, reason *string, dryRun *bool) (model.OperationResult, error) {
	return m.decideJob(ctx, operation.DecideJob{ID: id, Verb: string(job.Cancel)}, reason, dryRun)
}

// RetryJob resumes a stuck job again.
func (m mutationResolver) RetryJob(ctx context.Context, id string, reason *string, dryRun *bool) (model.OperationResult, error) {
	return m.decideJob(ctx, operation.DecideJob{ID: id, Verb: string(job.Retry)}, reason, dryRun)
}

func (m mutationResolver) decideJob(ctx context.Context, op operation.DecideJob, reason *string, dryRun *bool) (model.OperationResult, error) {
	who := callerOf(ctx)
	op.Admin, op.Named = who.role >= RoleAdmin, who.role == RoleDecide
	if who.narrow() {
		if _, found, err := queryResolver(m).findJob(ctx, op.ID); err != nil {
			return nil, err
		} else if !found {
			return noSuchJob(ctx), nil
		}
	}
	if reason == nil || *reason == "" {
		return m.perform(ctx, asked("", dryRun), op)
	}
	return m.operate(ctx, asked(*reason, dryRun), op)
}

func jobCosts(c *generated.ComplexityRoot) {
	c.Query.Jobs = func(child int, _, _ *string, _ *model.JobKind, _ []model.JobState, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 50) + 2*costMail // the first one reads every record
	}
	c.Query.JobsForPeople = func(child int, _ *string, first *int, _ *string) int {
		return c.Query.Jobs(child, nil, nil, nil, nil, first, nil)
	}
	c.Query.Job = func(child int, _ string) int { return child + costReply }
	c.Job.Background = func(child int) int { return child + costReply }
	c.Job.Reply = func(int) int { return 5 * costLogRead }
	c.Job.IssueTitle = func(int) int { return costLogRead }
	c.Job.Usage = func(child int) int { return child + costLogRead }

	c.Query.JobLog = func(int, string) int { return 3 * costReply } // it may run a provider
	c.Mutation.AnswerJob = func(int, string, string, *int, *string, *bool) int { return costMail }
	c.Mutation.ApproveChangedJob = func(int, string, string, *string, *bool) int { return costMail }
	decision := func(int, string, *string, *bool) int { return costMail }
	c.Mutation.ApproveJob, c.Mutation.DenyJob, c.Mutation.CancelJob, c.Mutation.RetryJob = decision, decision, decision, decision
}
