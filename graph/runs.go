package graph

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	runTurns    = 200             // how many turns are searched for a conversation's jobs; each job takes two
	maxQuestion = 16 << 10        // bytes
	titlesWait  = 2 * time.Second // for an index that is still being built; jobs are then shown without titles
	// retriedWithin is how much older than its completion the first record of a turn is taken to be at most.
	retriedWithin = time.Hour
)

// jobUses returns what each job has used, in one read. A use that cannot be read is unknown, and fails no request.
func (d *Deps) jobUses(ctx context.Context, refs []budget.JobRef) map[budget.JobRef]budget.JobUse {
	uses := map[budget.JobRef]budget.JobUse{}
	if d.Usage == nil || len(refs) == 0 {
		return uses
	}

	statements, _ := d.Usage.Statements(ctx, budget.Query{Jobs: refs})
	for i, s := range statements {
		uses[refs[i]] = s.Job
	}

	return uses
}

// jobUsageOf returns nil if nothing is known. launches is how many there are at least.
func jobUsageOf(u budget.JobUse, launches int) *model.JobUsage {
	if !u.Known {
		return nil
	}

	out := &model.JobUsage{
		Tokens: u.Used.Tokens(), InputTokens: u.Used.Input, CachedTokens: u.Used.Cached, OutputTokens: u.Used.Output,
		Exact: !u.Inexact && u.Launches >= launches,
	}
	if u.Used.Unpriced == 0 {
		out.Usd = new(budget.USD.Float(u.Used.MicroUSD))
	}

	return out
}

// describeJobs adds the titles and the usage that the query selects below path.
func (q queryResolver) describeJobs(ctx context.Context, path string, jobs ...*model.Job) {
	wantsTitles := selects(ctx, path+"issueTitle")
	wantsUsage := selects(ctx, path+"usage")

	var issues []conversation.ID
	var refs []budget.JobRef
	for _, j := range jobs {
		if wantsTitles && j.IssueURL != nil {
			issues = append(issues, conversation.ID{Handle: j.Handle, Key: j.Conversation})
		}
		if wantsUsage && j.Kind == model.JobKindSandbox { // the record of a removed seat's job has no launch
			refs = append(refs, budget.JobRef{Seat: j.Handle, ID: j.ID})
		}
	}

	uses := q.deps.jobUses(ctx, refs)
	ctx, cancel := context.WithTimeout(ctx, titlesWait)
	defer cancel()
	titles, _ := q.deps.Conversations.Titles(ctx, issues)

	for _, j := range jobs {
		j.IssueTitle = text(titles[conversation.ID{Handle: j.Handle, Key: j.Conversation}])
		j.Usage = jobUsageOf(uses[budget.JobRef{Seat: j.Handle, ID: j.ID}], orZero(j.Launch))
	}
}

// addAsked adds the question that a job has asked on its issue, unless the job has just been erased.
func (q queryResolver) addAsked(ctx context.Context, c *model.ConversationStatus, id string) error {
	j, err := q.deps.Jobs.Get(ctx, c.Handle, id)
	if errcode.Is(err, errcode.UnknownJob) {
		return nil
	}
	if err != nil {
		return err
	}

	question, err := q.deps.Jobs.Load(ctx, j, j.Result)
	if err != nil {
		return err
	}
	c.Asked = text(shorten.FitBytes(strings.TrimSpace(string(question)), maxQuestion))
	c.Summary = conversation.Summary(string(question))

	return nil
}

// runs are the jobs of a conversation that may have a sandbox.
type runs struct {
	ids      []string // those whose records are kept come first; each part is newest first
	kept     int      // how many have a record, and so are known to have a sandbox
	launches int      // of those
	partial  bool     // there may be older ones
}

// describeRuns adds lastRun and usage to conversations, if the query selects one of them below path.
func (q queryResolver) describeRuns(ctx context.Context, path string, all map[*model.ConversationStatus]conversation.Status) error {
	if q.deps.Jobs == nil || (!selects(ctx, path+"usage") && !selects(ctx, path+"lastRun")) {
		return nil
	}

	found, err := q.findRuns(ctx, all)
	if err != nil {
		return err
	}

	var refs []budget.JobRef
	for id, r := range found {
		for _, jobID := range r.ids {
			refs = append(refs, budget.JobRef{Seat: id.Handle, ID: jobID})
		}
	}
	uses := q.deps.jobUses(ctx, refs)

	for c, s := range all {
		r := found[s.ID]
		sum := budget.JobUse{Inexact: r.partial}
		for i, id := range r.ids {
			use := uses[budget.JobRef{Seat: s.Handle, ID: id}]
			if c.LastRun == nil && (i < r.kept || use.Launches > 0) {
				c.LastRun = &id
			}
			sum = sum.Plus(use)
		}
		c.Usage = jobUsageOf(sum, r.launches)
	}

	return nil
}

// findRuns asks the records of jobs, and then the completions, which also name the jobs whose records have expired. It reads no
// turns of a seat without sandboxes.
func (q queryResolver) findRuns(ctx context.Context, all map[*model.ConversationStatus]conversation.Status) (map[conversation.ID]*runs, error) {
	jobs, err := q.deps.Jobs.Summaries(ctx)
	if err != nil {
		return nil, err
	}

	found := map[conversation.ID]*runs{}
	for _, s := range all {
		found[s.ID] = &runs{}
	}
	for _, j := range slices.Backward(jobs) {
		if r := found[conversation.ID{Handle: j.Handle, Key: j.Thread.Conversation}]; r != nil && job.TraitsOf(j.Kind).Launches {
			r.ids = append(r.ids, j.ID())
			r.kept++
			r.launches += j.Launch
		}
	}

	now, _ := q.deps.Company.Company()

	return found, q.deps.viewTurns(ctx, func(v conversation.View) error {
		for _, s := range all {
			r := found[s.ID]
			role, _ := now.Role(s.Handle)
			if s.Key == "" || (role.Sandbox == nil && r.kept == 0) { // a job would have given it a key
				continue
			}

			page, err := v.Turns(projections.TurnFilter{Handle: s.Handle, Conversation: s.Key}, 0, runTurns)
			if err != nil {
				return err
			}
			r.addNamed(page, s)
		}

		return nil
	})
}

// addNamed adds the jobs that the newest turns of a conversation name.
func (r *runs) addNamed(page projections.Page[projections.Completion], s conversation.Status) {
	var oldest projections.Completion
	for _, oldest = range page.Items {
		for _, id := range []string{outcome.JobResumedBy(oldest.Next), outcome.JobResumedBy(oldest.EventID)} {
			if id != "" && !slices.Contains(r.ids, id) {
				r.ids = append(r.ids, id)
			}
		}
	}

	recordedBefore := !s.Recorded.IsZero() && s.Recorded.Before(oldest.At.Add(-retriedWithin))
	labelled := slices.ContainsFunc(oldest.EventIDs, func(id string) bool { return strings.Contains(id, "label/") }) // an issue's work begins so
	r.partial = page.More || recordedBefore || (s.Channel == "repository" && !labelled)
}

// ranOf returns nil if the time is not known.
func ranOf(j events.JobRecorded, now time.Time) *time.Duration {
	if ran := job.Ran(j, now); ran > 0 {
		return new(ran.Round(time.Millisecond))
	}

	return nil
}
