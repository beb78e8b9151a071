package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
)

// Messages returns the last messages of a conversation, oldest first.
func (r conversationResolver) Messages(context.Context, *model.ConversationStatus, *int) ([]*model.ConversationMessage, error) {
	return nil, model.Unavailablef("this node does not list the messages of a conversation; ask for its turns")
}
