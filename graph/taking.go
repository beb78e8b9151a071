package graph

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
)

// TakeConversation gives a conversation to a person.
func (m mutationResolver) TakeConversation(ctx context.Context, handle, key string, person *string, dryRun *bool) (model.OperationResult, error) {
	in := job.Intervention{Verb: job.Take, Conversation: key}
	if person != nil && *person != "" && *person != actorOf(ctx) {
		c, _ := m.deps.Company.Company()
		role, _ := c.Role(*person)
		if role.Kind != company.Human {
			return nil, model.Badf("for", "the company has no person %.64q; write the handle of a role with kind: human", *person)
		}
		if role.Seats != nil && !slices.Contains(role.Seats, handle) {
			return nil, model.Badf("for", "%s could not answer, because her seats do not include %.64q; add it to them, or choose another person", role.Handle, handle)
		}
		in.For = role.Handle
	}
	return m.intervene(ctx, handle, in, dryRun)
}

// ReturnConversation gives a conversation back to its seat's agent.
func (m mutationResolver) ReturnConversation(ctx context.Context, handle, key string, dryRun *bool) (model.OperationResult, error) {
	return m.intervene(ctx, handle, job.Intervention{Verb: job.GiveBack, Conversation: key}, dryRun)
}

// ReplyToConversation writes to a conversation's customer in the caller's name.
func (m mutationResolver) ReplyToConversation(ctx context.Context, handle, key, text string, keepAgent *bool, id *string, dryRun *bool) (model.OperationResult, error) {
	in := job.Intervention{Verb: job.Write, Conversation: key, Text: text, KeepAgent: is(keepAgent), ID: rand.Text()} // nodes repeat it too
	if id != nil {
		if err := line("id", *id, events.MaxMailID); err != nil {
			return nil, err
		}
		in.ID = *id
	}
	if told := errcode.Of(job.CheckReply(text)); told != nil {
		return model.Refusal{Code: string(told.Code), Message: told.Message}, nil
	}
	return m.intervene(ctx, handle, in, dryRun)
}

func (m mutationResolver) intervene(ctx context.Context, handle string, in job.Intervention, dryRun *bool) (_ model.OperationResult, err error) {
	if err := cmp.Or(token("handle", handle), line("conversation", in.Conversation, events.MaxMailText)); err != nil {
		return nil, err
	}
	in.Named = callerOf(ctx).role == RoleDecide
	if !in.Named || in.Verb == job.Write {
		var unread error
		err = m.deps.withReading(ctx, func(ctx context.Context, _ *reading) {
			in.Customer, unread = queryResolver(m).customerOf(ctx, conversation.ID{Handle: handle, Key: in.Conversation})
		})
		if err = cmp.Or(err, unread); err != nil {
			return nil, err
		}
	}

	return m.perform(ctx, asked("", dryRun), operation.Intervene{Handle: handle, Intervention: in})
}

// customerOf returns what the seat's holder may not know of a conversation's customer, or nil if nothing is kept of the
// conversation. The holder has not read waiting mail yet, and remembers nothing of parked mail.
func (q queryResolver) customerOf(ctx context.Context, id conversation.ID) (*job.Customer, error) {
	if strings.HasPrefix(id.Key, "web:") { // a chat has one address, so a reply need not read a long inbox
		if s, err := q.takingOf(ctx, id); s != nil || err != nil {
			return nil, err
		}
	}
	open, _, err := q.openWorkWith(ctx, func(h string) bool { return h == id.Handle }, &id, 0)
	if err != nil {
		return nil, err
	}
	s, found, err := conversation.FromViews(ctx, q.deps.viewTurns, open, id) // the index may keep a request waiting
	if err == nil && !found {
		s, found, err = q.deps.Conversations.Get(ctx, q.deps.viewTurns, open, id)
	}
	if err != nil || !found {
		return nil, err
	}
	c := job.Customer{Sender: s.Customer, Name: s.Name}
	for _, m := range s.Unanswered {
		if m.Baggage.ReplyTo != "" {
			c = job.CustomerOf(m.Mail, m.At)
			c.Waits = m.Parked == 0
		}
	}
	return &c, nil
}

// takingOf returns the job by which a person has a conversation, or nil.
func (q queryResolver) takingOf(ctx context.Context, id conversation.ID) (*job.Summary, error) {
	if q.deps.Jobs == nil || id.Key == "" {
		return nil, nil
	}
	all, err := q.deps.Jobs.Summaries(ctx)
	for _, s := range all {
		if s.Taken() && s.Handle == id.Handle && s.Thread.Conversation == id.Key {
			return s, err
		}
	}
	return nil, err
}

// takingShown describes a job by which a person has a conversation.
func (q queryResolver) takingShown(ctx context.Context, j job.Record) (*model.Taking, error) {
	c, _ := q.deps.Company.Company()
	reason, err := q.deps.Jobs.Load(ctx, j, j.Brief)
	s := job.Summarize(j, "").Taking
	out := &model.Taking{
		Job: j.ID(), Person: approval.Decider(c, j), By: text(j.By), Escalated: s.Escalated, Reason: text(string(reason)), Since: j.Created,
	}
	if !s.WaitingSince.IsZero() {
		out.WaitingSince = &s.WaitingSince
	}
	if role, known := c.Role(j.Handle); known && s.Unheard {
		out.ReturnsAt = new(j.Since.Add(role.EscalateWithinOrDefault()))
	}
	return out, err
}

// isWithCaller reports whether the caller, whose role is decide, may read and answer the conversation of a job.
func (q queryResolver) isWithCaller(ctx context.Context, s *job.Summary) bool {
	c, _ := q.deps.Company.Company()
	return s != nil && s.Taken() && principalOf(ctx).MaySee(approval.Rights(c, s.Record()))
}

// mayReply reports whether the caller may reply in a conversation that she can see.
func mayReply(ctx context.Context, taken bool) bool {
	who := principalOf(ctx)
	return who.Has(identity.Operate) || who.Has(identity.Decide) && taken
}

func takingCosts(c *generated.ComplexityRoot) {
	c.Mutation.TakeConversation = func(int, string, string, *string, *bool) int { return costMail + costDocument }
	c.Mutation.ReturnConversation = func(int, string, string, *bool) int { return costMail + costDocument }
	c.Mutation.ReplyToConversation = func(int, string, string, string, *bool, *string, *bool) int { return costMail + costDocument }
}
