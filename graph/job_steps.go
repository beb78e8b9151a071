package graph

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	// lastStepsWithin is for how long the end of a job's steps waits for the stop of its sandbox, which copies the last ones.
	lastStepsWithin = 15 * time.Second
	// maxCursorLaunches is more than a job can have. A cursor has an entry of under 100 bytes for each.
	maxCursorLaunches = 500
)

// JobSteps returns a page of what a job's agent has said and done.
func (q queryResolver) JobSteps(ctx context.Context, id string, first *int, after *string) (*model.JobSteps, error) {
	limit, badSize := pageUpTo(steps.MaxListed, first, 200)
	cursor, badCursor := jobCursorOf(after)
	if err := cmp.Or(badSize, badCursor); err != nil {
		return nil, err
	}

	// The job is read before its steps. So if it says that its launches have ended, the page has their last steps.
	j, found, err := q.jobWithSteps(ctx, id)
	if err != nil || !found {
		return nil, err
	}

	page := steps.JobPage{Next: cursor}
	if q.deps.Records != nil {
		page, err = q.deps.Records.JobSteps(ctx, j.Handle, j.Key, cursor, limit)
	}
	if err != nil {
		return nil, err
	}

	out := &model.JobSteps{Steps: []*model.TurnStep{}}
	if len(page.Next.Launches) == 0 {
		out.Unrecorded = text(q.whyUnrecorded(j))
	}

	over := launchesEnded(j, q.deps.present())
	if over && !page.More && out.Unrecorded == nil {
		page.Close(j.Sandbox.Launch, cmp.Or(j.Since, q.deps.present()))
	}
	for _, s := range page.Steps {
		out.Steps = append(out.Steps, stepOf(s.Launch, s.TurnStep))
	}

	next, err := json.Marshal(page.Next)
	if err != nil {
		return nil, err
	}

	out.Cursor = base64.RawURLEncoding.EncodeToString(next)
	out.More = page.More
	out.Ended = over && !page.More

	return out, nil
}

// jobWithSteps finds a sandbox job that the caller may see. If its record has expired, its steps say whose it was.
func (q queryResolver) jobWithSteps(ctx context.Context, id string) (job.Record, bool, error) {
	j, found, err := q.findJob(ctx, id)
	if err != nil {
		return j, false, err
	}

	key, valid := events.JobKey(id)
	if j.Kind != "" || !valid || q.deps.Records == nil {
		return j, found && job.TraitsOf(j.Kind).Launches, nil
	}

	handle, err := q.deps.Records.SeatOfJob(ctx, key)
	if err != nil || handle == "" {
		return j, false, err
	}
	j = job.Record{Handle: handle, Key: key, Kind: events.JobSandbox, State: events.JobEnded}

	return j, q.jobReader(ctx).Sees(j), nil
}

// launchesEnded reports whether j will have no further launch, and its last steps are stored or are not to be waited for.
func launchesEnded(j job.Record, now time.Time) bool {
	over := j.State == events.JobEnded || j.Outcome != ""
	stopping := slices.ContainsFunc(j.Stop, func(l events.JobLaunch) bool { return l.Launch == j.Sandbox.Launch })

	return over && (!stopping || now.Sub(j.Since) > lastStepsWithin)
}

// whyUnrecorded returns "" if the launches of j are recorded.
func (q queryResolver) whyUnrecorded(j job.Record) string {
	c, _ := q.deps.Company.Company()
	switch {
	case j.End == events.JobSeatRemoved: // its record has lost its spec and its launches
		return "its seat was removed, and none of its steps is kept"
	case j.Spec != nil && j.Spec.Model == nil:
		return "its role has no sandbox.model_provider; steps are recorded only for a command that reaches its model through that proxy"
	case c.Retention().Turns == 0:
		return "retention.turns is 0, so the company keeps no records"
	case q.deps.Records == nil:
		return "the export does not have the stream TURNS"
	}

	return ""
}

func jobCursorOf(after *string) (cursor steps.JobCursor, _ error) {
	if after == nil {
		return cursor, nil
	}

	raw, err := base64.RawURLEncoding.DecodeString(*after)
	if err != nil || len(raw) > 100*maxCursorLaunches || json.Unmarshal(raw, &cursor) != nil {
		return cursor, badCursor()
	}

	impossible := func(l steps.LaunchRead) bool { return l.Launch < 1 || l.Launch > maxCursorLaunches || l.Number < 0 }
	if len(cursor.Launches) > maxCursorLaunches || slices.ContainsFunc(cursor.Launches, impossible) {
		return cursor, badCursor()
	}

	return cursor, nil
}

func jobStepsCosts(c *generated.ComplexityRoot) {
	c.Query.JobSteps = func(child int, _ string, first *int, _ *string) int {
		return child + listCost(costLogRead, first, 200) + costReply // each step may be a message of its own
	}
}
