package graph

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

const daysOfWeek = 7 // for so long, completions are kept

// Week counts what the company's seats did on each of the last days.
func (q queryResolver) Week(ctx context.Context) ([]*model.Day, error) {
	if q.deps.Conversations == nil || q.deps.Flags == nil || q.deps.Jobs == nil {
		return nil, model.Unavailablef("only running nodes count the week")
	}
	usage, err := q.usage(ctx, nil, nil, budget.Query{Series: daysOfWeek})
	if err != nil {
		return nil, err
	}
	jobs, err := q.deps.Jobs.Summaries(ctx)
	if err != nil {
		return nil, err
	}

	var starts []time.Time
	for _, u := range usage {
		starts = append(starts, u.From)
	}
	days, err := q.deps.Conversations.Days(ctx, starts, jobs)
	if err != nil {
		return nil, err
	}
	marks, err := q.deps.Flags.OfSeat(ctx, flags.AllSeats, flags.Bad)
	if err != nil {
		return nil, err
	}

	out := make([]*model.Day, len(days))
	for i, d := range days {
		out[i] = dayOf(d, usage[i], marks)
	}

	return out, nil
}

func dayOf(d conversation.Day, u *model.Usage, bad []flags.Flag) *model.Day {
	bad = slices.DeleteFunc(slices.Clone(bad), func(f flags.Flag) bool { return f.At.Before(u.From) || !f.At.Before(u.Until) })
	out := &model.Day{Usage: u, Conversations: len(d.Conversations), BadMarks: len(bad), PullRequests: d.PullRequests, FailedRuns: d.FailedRuns}
	if d.Recorded {
		out.Escalations = new(len(d.Escalated))
		out.FailedCalls = &d.FailedCalls
	}

	return out
}

// troubleCosts prices the fields that show what went wrong.
func troubleCosts(c *generated.ComplexityRoot) {
	c.Query.Week = func(child int) int { return times(child, daysOfWeek) + 2*costDocument }
	c.Query.Alarms = func(child int) int { return times(child, 100) + costLogRead }
	c.Query.ConversationsWithFailedCalls = func(child int, _ *string, _ *model.ConversationState, _, _ *string, first *int, _ *string) int {
		return c.Query.FindConversations(child, nil, nil, nil, nil, first, nil)
	}
	c.Fleet.Alarms = func(child int) int { return child + costLogRead }
	c.Query.FailedCalls = func(child int, _ string, _, _ *string) int { return times(child, maxFailedCalls) + costDocument }
}
