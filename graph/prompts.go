package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

func promptCosts(*generated.ComplexityRoot) {}

func (q queryResolver) EditablePrompts(ctx context.Context) ([]*model.EditablePrompt, error) {
	return nil, model.Unavailablef("not built yet")
}

func (m mutationResolver) ApplyPrompt(ctx context.Context, handle, prompt string, expected *string, dryRun *bool, reason string) (*model.ApplyResult, error) {
	return nil, model.Unavailablef("not built yet")
}

// mayEditPrompt refuses an action unless the caller is an admin, or an editor of that seat's prompt.
func (r *resolver) mayEditPrompt(ctx context.Context, action, handle string) error {
	if refusal := callerOf(ctx).lacks(action, RoleAdmin); refusal != nil {
		return refusal
	}
	return nil
}
