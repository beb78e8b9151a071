package graph

import (
	"cmp"
	"context"
	"slices"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const maxFailedCalls = 10 // that are shown of a conversation

// ConversationsWithFailedCalls lists the conversations of the caller's seats in which a call of a server's tool has failed.
func (q queryResolver) ConversationsWithFailedCalls(
	ctx context.Context, handle *string, state *model.ConversationState, channel, search *string, first *int, after *string,
) (*model.ConversationStatusConnection, error) {
	query, err := conversationQuery(ctx, handle, state, channel, search, first, after)
	if err != nil {
		return nil, err
	}
	if q.deps.Conversations == nil || q.deps.Records == nil {
		return nil, errNoRecords
	}
	query.CallFailed = true

	return q.listConversations(ctx, query, handle, after)
}

// FailedCalls returns the newest calls of a conversation that failed.
func (q queryResolver) FailedCalls(ctx context.Context, handle string, key, eventID *string) ([]*model.RecordedCall, error) {
	id, err := conversationID(handle, key, eventID)
	if err := cmp.Or(err, q.deps.recorded()); err != nil {
		return nil, err
	}

	out := []*model.RecordedCall{}
	calls, err := q.failedCalls(ctx, id)
	for _, call := range calls {
		out = append(out, recordedCallOf(call))
	}

	return out, err
}

func (r *resolver) failedCalls(ctx context.Context, id conversation.ID) (calls []steps.Call, err error) {
	if id.Key != "" {
		calls, _, err = r.deps.Records.Calls(ctx, steps.CallQuery{Handle: id.Handle, Conversation: id.Key, Failed: true, Limit: maxFailedCalls})
		return calls, err
	}

	attempts, err := r.deps.Records.Mail(ctx, id.Handle, id.Mail)
	for _, a := range slices.Backward(attempts) {
		for _, s := range slices.Backward(a.Steps) {
			if steps.CallFailed(s) && len(calls) < maxFailedCalls {
				calls = append(calls, steps.Call{TurnAttempt: a.TurnAttempt, Step: s})
			}
		}
	}

	return calls, err
}
