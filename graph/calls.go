package graph

import (
	"context"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Calls lists what a seat's agents did outside.
func (q queryResolver) Calls(ctx context.Context, handle string, outcomes []model.CallOutcome, first *int, after *string) (*model.CallConnection, error) {
	ask := knowledge.Inquiry{Want: knowledge.WantCalls}
	for _, o := range outcomes {
		ask.Outcomes = append(ask.Outcomes, events.CallOutcome(strings.ToLower(string(o))))
	}
	answer, err := q.memoryPage(ctx, handle, ask, nil, cursorCall, first, after)
	if err != nil {
		return nil, err
	}
	out := &model.CallConnection{AsOf: memoryAsOf(answer), Edges: []*model.CallEdge{}, TotalCount: &answer.Total}
	var cursors []string
	for _, c := range answer.Calls {
		cursors = append(cursors, cursorOf(cursorCall, strconv.FormatUint(c.Begun, 10)))
		out.Edges = append(out.Edges, &model.CallEdge{Cursor: cursors[len(cursors)-1], Node: callOf(c)})
	}
	out.PageInfo = pageInfo(cursors, answer.More, after)
	return out, nil
}

func callOf(c knowledge.SeenCall) *model.Call {
	return &model.Call{
		Position: model.Position(c.Begun), Tool: c.Tool, To: text(c.To), Outcome: model.CallOutcome(strings.ToUpper(string(c.Outcome))), Why: text(c.Why),
		Arguments: model.JSON(c.Args), Result: model.JSON(c.Value), Began: stamped(c.Began), Ended: stamped(c.Ended),
		Epoch: model.Epoch(c.Epoch), EventIds: listed(c.EventIDs), Node: text(c.Node),
	}
}

// UnknownCalls asks the seat's holder.
func (s seatResolver) UnknownCalls(ctx context.Context, seat *model.Seat) (*int, error) {
	if seat.Epoch == nil {
		return nil, nil
	}
	answer, err := s.deps.Memories.Ask(ctx, seat.Handle, knowledge.Inquiry{Want: knowledge.WantCalls, Outcomes: []events.CallOutcome{events.CallUnknown}, Limit: 1})
	if err != nil {
		return nil, nil //nolint:nilerr // null says that it is not known
	}
	return &answer.Total, nil
}
