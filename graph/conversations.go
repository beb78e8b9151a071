package graph

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	cursorConversation = "conversations:"
	cursorOlderTurn    = "record:"
	maxConversations   = 100 // of one page
	maxSearch          = 256 // bytes
)

// viewTurns calls fn with a new snapshot. Taken after the inboxes were read, it has the turns of mail that has left them.
func (d *Deps) viewTurns(ctx context.Context, fn func(conversation.View) error) error {
	return d.Views.View(ctx, func(r projections.Reader) error { return fn(r) })
}

// FindConversations lists the conversations of the caller's seats.
func (q queryResolver) FindConversations(ctx context.Context, handle *string, state *model.ConversationState, channel, search *string, first *int, after *string) (*model.ConversationStatusConnection, error) {
	query, err := conversationQuery(ctx, handle, state, channel, search, first, after)
	if err != nil {
		return nil, err
	}
	return q.listConversations(ctx, query, handle, after)
}

func (q queryResolver) listConversations(ctx context.Context, query conversation.Query, handle, after *string) (*model.ConversationStatusConnection, error) {
	if callerOf(ctx).role == RoleDecide { // she is shown only open work, which is then only hers
		if query.State != "" && query.State != outcome.Waiting {
			query.Seats = func(string) bool { return false }
		}
		query.State = outcome.Waiting
	}
	kept := newestKept
	if query.Search != "" {
		kept = job.MaxKept
	}
	before, err := q.newestTurn(ctx)
	if err != nil {
		return nil, err
	}
	open, known, err := q.openWorkWith(ctx, query.Seats, nil, kept)
	if err != nil {
		return nil, err
	}
	found, err := q.deps.Conversations.Find(ctx, q.deps.viewTurns, open, query)
	if err == nil && len(found.Items) == 0 && found.Next == "" && handle != nil && after == nil { // a removed seat may have some
		err = q.addressed(ctx, *handle)
	}
	if err != nil {
		return nil, err
	}
	out := &model.ConversationStatusConnection{
		Edges: []*model.ConversationStatusEdge{}, OpenKnown: known,
		Working: found.Open[outcome.Working], Waiting: found.Open[outcome.Waiting], Queued: found.Open[outcome.Queued],
	}

	var cursors []string
	shown := map[*model.ConversationStatus]conversation.Status{}
	for _, item := range found.Items {
		node, err := q.conversationOf(ctx, item.Status, known)
		if err == nil && node != nil && selects(ctx, "edges.node.delivery") {
			node.Delivery, err = q.lastDelivery(ctx, item.Status, open, known, before)
		}
		if err != nil {
			return nil, err
		}
		if node != nil {
			shown[node] = item.Status
			cursors = append(cursors, cursorOf(cursorConversation, string(item.Cursor)))
			out.Edges = append(out.Edges, &model.ConversationStatusEdge{Cursor: cursors[len(cursors)-1], Node: node})
		}
	}
	if out.PageInfo = pageInfo(cursors, found.Next != "", after); found.Next != "" {
		out.PageInfo.EndCursor = new(cursorOf(cursorConversation, string(found.Next)))
	}

	return out, q.describeRuns(ctx, "edges.node.", shown)
}

func conversationQuery(ctx context.Context, handle *string, state *model.ConversationState, channel, search *string, first *int, after *string) (conversation.Query, error) {
	seats := callerOf(ctx).seats
	q := conversation.Query{Seats: func(h string) bool { return seats.Has(h) && (handle == nil || *handle == h) }}
	var badHandle, badChannel, badSearch, badSize error
	if handle != nil {
		badHandle = token("handle", *handle)
	}
	if state != nil {
		q.State = outcome.State(strings.ToLower(string(*state)))
	}
	if channel != nil {
		if q.Channel = strings.ToLower(*channel); !slices.Contains(conversation.Channels, q.Channel) {
			badChannel = model.Badf("channel", "write one of %s", strings.Join(conversation.Channels, ", "))
		}
	}
	if search != nil {
		if q.Search = *search; len(q.Search) > maxSearch {
			badSearch = model.Badf("search", "it has %d bytes; write at most %d", len(q.Search), maxSearch)
		} else if n := conversation.Words(q.Search); n > conversation.MaxWords {
			badSearch = model.Badf("search", "it has %d words; write at most %d", n, conversation.MaxWords)
		}
	}
	q.Limit, badSize = pageUpTo(maxConversations, first, 30)
	key, err := keyOf(cursorConversation, after)
	if q.After = conversation.Cursor(key); !q.After.Valid() {
		err = badCursor()
	}
	return q, cmp.Or(badHandle, badChannel, badSearch, badSize, err)
}

// conversationID checks the arguments that name a conversation.
func conversationID(handle string, key, eventID *string) (conversation.ID, error) {
	id := conversation.IDOf(handle, orZero(key), orZero(eventID))
	switch {
	case key != nil:
		return id, cmp.Or(token("handle", handle), line("conversation", *key, events.MaxMailText))
	case eventID != nil:
		return id, cmp.Or(token("handle", handle), line("eventId", *eventID, events.MaxMailID))
	}

	return id, model.Badf("conversation", "write its key, or the eventId of mail that has none")
}

// Conversation describes one conversation.
func (q queryResolver) Conversation(ctx context.Context, handle string, key, eventID *string) (*model.ConversationStatus, error) {
	id, err := conversationID(handle, key, eventID)
	if err != nil {
		return nil, err
	}
	if callerOf(ctx).role == RoleDecide {
		if taking, err := q.takingOf(ctx, id); err != nil || !q.isWithCaller(ctx, taking) {
			return nil, err
		}
	}
	before, err := q.newestTurn(ctx)
	if err != nil {
		return nil, err
	}
	open, known, err := q.openWork(ctx, func(h string) bool { return h == handle }, &id)
	if err != nil {
		return nil, err
	}
	s, found, err := q.deps.Conversations.Get(ctx, q.deps.viewTurns, open, id)
	if err != nil || !found {
		return nil, err
	}

	out, err := q.conversationOf(ctx, s, known)
	if err != nil || out == nil {
		return nil, err
	}
	if selects(ctx, "delivery") {
		out.Delivery, err = q.lastDelivery(ctx, s, open, known, before)
	}

	return out, cmp.Or(err, q.describeRuns(ctx, "", map[*model.ConversationStatus]conversation.Status{out: s}))
}

// conversationOf returns nil for a conversation that is known only by a job that has just been erased.
func (q queryResolver) conversationOf(ctx context.Context, s conversation.Status, openKnown bool) (*model.ConversationStatus, error) {
	var taking *model.Taking
	var pullRequest string
	if s.Job != "" {
		j, err := q.deps.Jobs.Get(ctx, s.Handle, s.Job)
		switch gone := errcode.Is(err, errcode.UnknownJob); {
		case gone && s.LastTurn == 0 && len(s.Unanswered) == 0:
			return nil, nil
		case gone:
			s.Job = ""
		case err != nil:
			return nil, err
		case s.Customer == "": // a job may outlast the turns
			s.Customer, s.Name = j.Sender, j.SenderName
		}

		pullRequest = j.Push.PullRequest
		switch {
		case job.Taken(j):
			if taking, err = q.takingShown(ctx, j); err != nil {
				return nil, err
			}
			s.Summary = cmp.Or(s.Summary, "With a person")
		case s.State == outcome.Waiting && j.Tool != "":
			s.Summary = "Needs approval: " + j.Tool
		case s.State == outcome.Waiting:
			s.Summary = "Needs an answer"
		case s.Summary == "" && s.State == outcome.Queued:
			s.Summary = "Waits to continue"
		case s.Summary == "":
			s.Summary = "Works on a job"
		}
	}
	out := &model.ConversationStatus{
		Handle: s.Handle, Conversation: text(s.Key), EventID: text(s.Mail), Customer: text(s.Customer), CustomerName: text(s.Name), Channel: s.Channel,
		State: upperCase[model.ConversationState](s.State), At: s.At, Summary: s.Summary, Job: text(s.Job), OpenKnown: openKnown,
		Unanswered: []*model.Message{}, Question: text(s.Question), Taking: taking, MayReply: s.Key != "" && mayReply(ctx, taking != nil),
		CallFailed: s.CallFailed, IssueTitle: text(s.Title),
	}
	if s.LastTurn > 0 {
		out.LastTurn = new(model.Position(s.LastTurn))
	}
	for _, m := range s.Unanswered {
		out.Unanswered = append(out.Unanswered, messageOf(m))
	}
	if s.Asking != "" {
		if err := q.addAsked(ctx, out, s.Asking); err != nil {
			return nil, err
		}
	}

	return out, q.linkToForge(ctx, out, pullRequest)
}

type conversationResolver struct{ *resolver }

func (r *resolver) ConversationStatus() generated.ConversationStatusResolver {
	return conversationResolver{r}
}

// Turns lists the turns that the views have, and then the older ones of which only the record is kept. It reads a
// snapshot of its own, which has the turn that lastTurn names.
func (r conversationResolver) Turns(ctx context.Context, c *model.ConversationStatus, first *int, after *string) (*model.TurnConnection, error) {
	if refused := callerOf(ctx).lacks("turns", RoleRead); refused != nil { // they have the agent's steps and memories
		return nil, refused
	}
	size, badSize := pageUpTo(maxTurns, first, 20)
	before, badCursor := positionBefore(cursorTurn, after)
	beforeRecord, notOlder := positionBefore(cursorOlderTurn, after)
	if notOlder == nil {
		badCursor = nil
	}
	if err := cmp.Or(badSize, badCursor); err != nil {
		return nil, err
	}
	id := conversation.IDOf(c.Handle, *cmp.Or(c.Conversation, new("")), *cmp.Or(c.EventID, new("")))
	var page projections.Page[projections.Completion]
	err := r.deps.viewTurns(ctx, func(v conversation.View) (err error) {
		switch {
		case beforeRecord > 0:
		case id.Key != "":
			page, err = v.Turns(projections.TurnFilter{Handle: id.Handle, Conversation: id.Key}, before, size)
		case c.LastTurn != nil && after == nil:
			only, found, err := v.Completion(id.Handle, id.Mail)
			if found {
				page.Items = append(page.Items, only)
			}
			return err
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if page.More || id.Key == "" && (len(page.Items) > 0 || after != nil) {
		return queryResolver(r).turnPage(ctx, page, after)
	}
	return r.withOlderTurns(ctx, id, page, beforeRecord, size, after)
}

// withOlderTurns fills the last page of a conversation's completions with the turns before those.
func (r conversationResolver) withOlderTurns(
	ctx context.Context, id conversation.ID, page projections.Page[projections.Completion], before uint64, size int, after *string,
) (*model.TurnConnection, error) {
	if r.deps.Records == nil {
		return queryResolver(r).turnPage(ctx, page, after)
	}
	completed := len(page.Items)
	older, next, err := conversation.OlderTurns(ctx, r.deps.viewTurns, r.deps.Records, id, before, size-completed)
	if err != nil {
		return nil, err
	}
	for _, turn := range older {
		page.Items = append(page.Items, turn.Completion)
	}
	out, err := queryResolver(r).turnPage(ctx, page, after)
	if err != nil {
		return nil, err
	}
	cursor := func(position uint64) string { return cursorOf(cursorOlderTurn, strconv.FormatUint(position, 10)) }
	var cursors []string
	for i, edge := range out.Edges {
		if i >= completed {
			edge.Cursor = cursor(older[i-completed].Record)
		}
		cursors = append(cursors, edge.Cursor)
	}
	out.PageInfo = pageInfo(cursors, next > 0, after)
	if next > 0 {
		out.PageInfo.EndCursor = new(cursor(next))
	}
	return out, nil
}

func conversationCosts(c *generated.ComplexityRoot) {
	c.Query.FindConversations = func(child int, _ *string, _ *model.ConversationState, _, _ *string, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 30) + costDocument // it reads the open mail
	}
	c.Query.Conversation = func(child int, _ string, _, _ *string) int { return child + costDocument }
	c.ConversationStatus.Messages = func(child int, last *int) int { return listCost(child+costLogRead, last, 50) + costDocument }
	c.ConversationStatus.Delivery = func(int) int { return lastTurns * costLogRead }
	c.ConversationStatus.PullRequestURL = func(int) int { return pullRequestTurns * costLogRead }
	c.ConversationStatus.Asked = func(int) int { return 2 * costLogRead }
	c.ConversationStatus.LastRun = func(int) int { return runTurns / 4 } // the turns come from the node's own view
	c.ConversationStatus.Usage = func(child int) int { return child + runTurns/4 }

	takingCosts(c)
	c.ConversationStatus.Turns = func(child int, first *int, _ *string) int { return listCost(child+costLogRead, first, 20) }
	c.Turn.Messages = func(child int) int { return child + costReply/2 }
}
