package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

func flagCosts(*generated.ComplexityRoot) {}

func (q queryResolver) FlaggedConversations(ctx context.Context, kinds []model.FlagKind, handle *string, state *model.ConversationState, channel, search *string, first *int, after *string) (*model.ConversationStatusConnection, error) {
	return nil, model.Unavailablef("not built yet")
}

func (r conversationResolver) Flags(ctx context.Context, c *model.ConversationStatus) ([]*model.Flag, error) {
	return nil, nil
}

func (m mutationResolver) FlagReply(ctx context.Context, handle, eventID, note string) (*model.Flag, error) {
	return nil, model.Unavailablef("not built yet")
}

func (m mutationResolver) UnflagReply(ctx context.Context, handle, eventID string) (bool, error) {
	return false, model.Unavailablef("not built yet")
}

// flaggedMail returns the ids of the mail whose replies a seat's flags call bad or have a note, newest flag first.
func (r *resolver) flaggedMail(ctx context.Context, handle string) ([]string, error) {
	return nil, model.Unavailablef("not built yet")
}
