package graph

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// isMailWithCaller reports whether some mail is in a conversation that is with the caller, whose role is decide.
func (q queryResolver) isMailWithCaller(ctx context.Context, handle, id string) (bool, error) {
	if q.deps.Jobs == nil || !callerOf(ctx).seats.Has(handle) || line("mail", id, events.MaxMailID) != nil {
		return false, nil
	}
	all, err := q.deps.Jobs.Summaries(ctx)
	hers := slices.DeleteFunc(slices.Clone(all), func(s *job.Summary) bool { return s.Handle != handle || !q.isWithCaller(ctx, s) })
	if err != nil || len(hers) == 0 {
		return false, err
	}
	key, err := q.conversationOfTurn(ctx, handle, id)
	if key != "" || err != nil {
		return slices.ContainsFunc(hers, func(s *job.Summary) bool { return s.Thread.Conversation == key }), err
	}
	r := &openReader{deps: q.deps}
	var unread error
	err = q.deps.withReading(ctx, func(ctx context.Context, _ *reading) {
		unread = cmp.Or(r.readWaiting(ctx, []string{handle}), r.readParked(ctx, []string{handle}))
	})
	return slices.ContainsFunc(hers, func(s *job.Summary) bool {
		open := r.open.Mail(conversation.ID{Handle: handle, Key: s.Thread.Conversation})
		return slices.Contains(s.Taking.Kept, id) || slices.ContainsFunc(open, func(m conversation.Message) bool { return m.ID == id })
	}), cmp.Or(err, unread)
}

// conversationOfTurn returns the conversation of the turn that has read some mail, or "".
func (q queryResolver) conversationOfTurn(ctx context.Context, handle, id string) (key string, _ error) {
	completed := false
	err := q.deps.viewTurns(ctx, func(v conversation.View) error {
		c, found, err := v.Completion(handle, id)
		key, completed = cmp.Or(c.Detail, &events.TurnDetail{}).Conversation, found
		return err
	})
	if completed || err != nil {
		return key, err
	}
	if q.deps.Records == nil {
		return "", nil
	}
	attempts, err := q.deps.Records.Mail(ctx, handle, id)
	if errors.Is(err, steps.ErrTooLarge) {
		err = nil
	}
	if len(attempts) > 0 {
		key = attempts[len(attempts)-1].Conversation
	}
	return key, err
}
