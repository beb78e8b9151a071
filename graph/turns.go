package graph

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	cursorTurn      = "turn:"
	maxTurns        = 100             // of one page
	maxEpisodeReads = 4               // at once, for one page
	episodesTimeout = 3 * time.Second // for all of a page, so that a dead holder does not hide its turns
)

// Turns lists completed turns from the view, and asks their seats' holders what they remember of them.
func (q queryResolver) Turns(ctx context.Context, handle, conversation, chain *string, first *int, after *string) (*model.TurnConnection, error) {
	return q.TurnsBetween(ctx, nil, nil, handle, conversation, chain, first, after)
}

// TurnsBetween is Turns for a period.
func (q queryResolver) TurnsBetween(ctx context.Context, since, until *time.Time, handle, conversation, chain *string, first *int, after *string) (*model.TurnConnection, error) {
	within := period{since, until}
	filter, badFilter := turnFilter(handle, conversation, chain)
	size, badSize := pageUpTo(maxTurns, first, 20)
	before, badCursor := positionBefore(cursorTurn, after)
	if err := cmp.Or(within.check(), badFilter, badSize, badCursor); err != nil {
		return nil, err
	}
	var page projections.Page[projections.Completion]
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) (err error) {
		page, err = turnsIn(reader, filter, within, before, size)
		return err
	})
	if err != nil {
		return nil, err
	}
	return q.turnPage(ctx, page, after)
}

// turnsIn reads a page of the turns of a period. cursor is where the page before it ended, or 0.
func turnsIn(reader projections.Reader, f projections.TurnFilter, within period, cursor uint64, size int) (page projections.Page[projections.Completion], err error) {
	from, before, err := within.positions(cursor, reader.FirstTurnAt)
	if err != nil {
		return page, err
	}
	if from == 0 {
		return reader.Turns(f, before, size)
	}

	page, err = reader.Turns(f, before, size+1) // the last tells whether the period has more
	inside := slices.DeleteFunc(page.Items, func(c projections.Completion) bool { return c.Position < from })

	return projections.Page[projections.Completion]{Items: inside[:min(len(inside), size)], More: len(inside) > size}, err
}

// turnPage adds to turns what the query selects of their records and episodes.
func (q queryResolver) turnPage(ctx context.Context, page projections.Page[projections.Completion], after *string) (*model.TurnConnection, error) {
	out := &model.TurnConnection{Edges: []*model.TurnEdge{}}
	var cursors []string
	for _, c := range page.Items {
		edge := &model.TurnEdge{Cursor: cursorOf(cursorTurn, strconv.FormatUint(c.Position, 10)), Node: turnOf(c)}
		out.Edges, cursors = append(out.Edges, edge), append(cursors, edge.Cursor)
	}
	out.PageInfo = pageInfo(cursors, page.More, after)
	if selects(ctx, "edges.node.steps") {
		if err := q.addSteps(ctx, out.Edges); err != nil {
			return nil, err
		}
	}
	if selects(ctx, "edges.node.messages") {
		if err := q.addMessages(ctx, out.Edges, page.Items); err != nil {
			return nil, err
		}
	}
	if !selects(ctx, "edges.node.memory") {
		return out, nil
	}
	ctx, cancel := context.WithTimeout(ctx, episodesTimeout)
	defer cancel()
	var reads errgroup.Group
	reads.SetLimit(maxEpisodeReads)
	for i, c := range page.Items {
		reads.Go(func() error {
			out.Edges[i].Node.Memory = q.turnMemory(ctx, c)
			return nil
		})
	}
	return out, reads.Wait()
}

func turnFilter(handle, conversation, chain *string) (projections.TurnFilter, error) {
	switch {
	case chain != nil && handle != nil:
		return projections.TurnFilter{}, model.Badf("chain", "write either chain or handle")
	case conversation != nil && handle == nil:
		return projections.TurnFilter{}, model.Badf("conversation", "add the handle of the seat that has this conversation")
	case chain != nil:
		return projections.TurnFilter{Chain: *chain}, line("chain", *chain, 2*events.MaxMailText)
	case conversation != nil:
		return projections.TurnFilter{Handle: *handle, Conversation: *conversation},
			cmp.Or(token("handle", *handle), line("conversation", *conversation, events.MaxMailText))
	case handle != nil:
		return projections.TurnFilter{Handle: *handle}, token("handle", *handle)
	}
	return projections.TurnFilter{}, nil
}

func turnOf(c projections.Completion) *model.Turn {
	d := cmp.Or(c.Detail, &events.TurnDetail{})
	out := &model.Turn{
		Position: model.Position(c.Position), Completion: completionOf(c), Chains: listed(d.Chains), Root: d.Root,
		Conversation: text(d.Conversation), Type: text(d.Type), From: listed(d.From), Began: stamped(d.Began),
		Retries: attemptsOf(d.Retries), Next: text(c.Next),
	}
	if d.Usage.Tokens() > 0 {
		out.Tokens = new(d.Usage.Tokens())
	}
	if d.Usage.MicroUSD > 0 && d.Usage.Unpriced == 0 {
		out.Usd = new(budget.USD.Float(d.Usage.MicroUSD))
	}
	return out
}

func attemptsOf(history []events.Tried) []*model.AttemptsEnded {
	out := make([]*model.AttemptsEnded, len(history))
	for i, h := range history {
		out[i] = &model.AttemptsEnded{Epoch: model.Epoch(h.Epoch), End: string(h.End), Count: h.Count, Why: text(h.Why), At: stamped(h.At)}
	}
	return out
}

// turnMemory returns the turn's episode, or nil if the holder does not answer.
func (q queryResolver) turnMemory(ctx context.Context, c projections.Completion) *model.TurnMemory {
	answer, err := q.deps.Memories.Ask(ctx, c.Handle, knowledge.Inquiry{Want: knowledge.WantRow, ID: events.NewRowID(events.KindEpisode, c.WorkKey)})
	if err != nil {
		return nil
	}
	out := &model.TurnMemory{Expired: true, Tools: []string{}, Calls: []*model.Call{}}
	for _, row := range answer.Rows {
		if e, ok := row.Event.(events.EpisodeRecorded); ok {
			out.Expired, out.Mail, out.Tools = false, &e.Asked, listed(e.Tools)
			for _, call := range e.Calls {
				out.Calls = append(out.Calls, callOf(knowledge.SeenCall{CallDone: call, EventIDs: e.EventIDs}.AsShown()))
			}
		}
	}
	return out
}

func turnCosts(c *generated.ComplexityRoot) {
	c.Query.Turns = func(child int, _, _, _ *string, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 20)
	}
	c.Turn.Memory = func(child int) int { return child + costReply/4 }
	c.Turn.Steps = func(child int) int { return child + costReply/2 }
	conversationCosts(c)
	c.Query.Attempts = func(child int, _, _ *string, _ *bool, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 20) + costMail // it may read many records for few
	}
	c.Subscription.Completions = func(child int, _, _ *string) int { return child + costLogRead }
	c.Query.TurnRecord = func(child int, _, _ string) int { return child + 3*costDocument }
	c.Query.JournalCase = c.Query.TurnRecord
}
