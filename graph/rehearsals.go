package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

func rehearsalCosts(*generated.ComplexityRoot) {}

func (q queryResolver) RehearsalPlan(ctx context.Context, handle string, draft *model.Draft, last *int, conversation *string, flagged *bool) (*model.RehearsalPlan, error) {
	return nil, model.Unavailablef("not built yet")
}

func (m mutationResolver) RehearseTurn(ctx context.Context, handle, eventID string, draft *model.Draft, liveReads *bool, id string) (*model.Rehearsal, error) {
	return nil, model.Unavailablef("not built yet")
}

func (m mutationResolver) RehearseMessage(ctx context.Context, handle, text string, earlier []*model.RehearsedExchange, draft *model.Draft, liveReads *bool, id string) (*model.Rehearsal, error) {
	return nil, model.Unavailablef("not built yet")
}
