package graph

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const cursorStep = "step:"

// CallsBetween lists calls from the record of turns, which outlasts a seat's memory of them.
func (q queryResolver) CallsBetween(ctx context.Context, since, until *time.Time, handle string, outcomes []model.CallOutcome, first *int, after *string) (*model.RecordedCallConnection, error) {
	within := period{since, until}
	size, badSize := pageSize(first, 50)
	place, badCursor := stepBefore(after)
	if err := cmp.Or(token("handle", handle), within.check(), badSize, badCursor, q.deps.recorded()); err != nil {
		return nil, err
	}
	if after == nil {
		q.awaitNewestRecord(ctx, handle)
	}

	from, before, err := q.deps.recordsIn(ctx, within, 0)
	if err != nil {
		return nil, err
	}
	if after == nil || before > 0 && before <= place.Position {
		place = steps.Place{Position: before}
	}
	query := steps.CallQuery{Handle: handle, From: from, Before: place, Limit: size}
	for _, o := range outcomes {
		query.Outcomes = append(query.Outcomes, strings.ToLower(string(o)))
	}

	calls, next, err := q.deps.Records.Calls(ctx, query)
	if err == nil && len(calls) == 0 && after == nil { // a removed seat may have records
		err = q.knownSeat(ctx, handle)
	}
	if err != nil {
		return nil, err
	}

	out := recordedCallPage(calls, next, after)
	out.RecordsBegin, err = q.deps.recordsBegin(ctx, within)

	return out, err
}

func recordedCallPage(calls []steps.Call, next steps.Place, after *string) *model.RecordedCallConnection {
	out := &model.RecordedCallConnection{Edges: []*model.RecordedCallEdge{}}
	var cursors []string
	for _, c := range calls {
		edge := &model.RecordedCallEdge{Cursor: stepCursor(c.Place()), Node: recordedCallOf(c)}
		out.Edges = append(out.Edges, edge)
		cursors = append(cursors, edge.Cursor)
	}

	out.PageInfo = pageInfo(cursors, next.Position > 0, after)
	if next.Position > 0 {
		out.PageInfo.EndCursor = new(stepCursor(next))
	}

	return out
}

func recordedCallOf(c steps.Call) *model.RecordedCall {
	s := c.Step
	outcome := upperCase[model.CallOutcome](s.Outcome)
	if !outcome.IsValid() {
		outcome = model.CallOutcomeUnknown
	}
	if s.Text != "" { // the request that a REST API has refused
		s.Error = s.Text + ": " + s.Error
	}

	return &model.RecordedCall{
		Run: c.Run, Step: s.Number, Tool: s.Tool, Outcome: outcome, Why: text(s.Error), Arguments: model.JSON(s.Input), Result: model.JSON(s.Output),
		Began: s.At, Ended: s.At.Add(s.Took.Duration()), Epoch: model.Epoch(c.Epoch), Owner: string(c.Owner), WorkKey: c.WorkKey,
		EventIds: listed(c.EventIDs), Approved: s.Approved, Approval: explain.ApprovalOf(s.Approval),
	}
}

func stepCursor(p steps.Place) string {
	return cursorOf(cursorStep, fmt.Sprintf("%d.%d", p.Position, p.Step))
}

// stepBefore reads what stepCursor wrote.
func stepBefore(cursor *string) (steps.Place, error) {
	key, err := keyOf(cursorStep, cursor)
	if key == "" {
		return steps.Place{}, err
	}

	left, right, _ := strings.Cut(key, ".")
	position, badPosition := strconv.ParseUint(left, 10, 63)
	step, badStep := strconv.ParseUint(right, 10, 31)
	if badPosition != nil || badStep != nil || position == 0 {
		return steps.Place{}, badCursor()
	}

	return steps.Place{Position: position, Step: int(step)}, nil
}
