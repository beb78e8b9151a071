package graph

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Memories asks the nodes that hold seats what those remember, and waits two seconds at most.
type Memories interface {
	// Ask has the seat's holder answer. Errors: *knowledge.BeforeHistoryError, and refusals with the
	// codes errcode.NoHolder and errcode.HolderUnavailable.
	Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error)
	// Summaries asks each of these holders about its seats, and for the names of skills if skills is
	// set. A seat that is not in known and whose holder is not silent has another holder by now.
	Summaries(ctx context.Context, held map[events.Incarnation][]string, skills bool) (known map[string]knowledge.Summary, silent map[events.Incarnation]error)
	// Draft has this node's language model make one text of several. Without a model it refuses with
	// errcode.NoModel.
	Draft(ctx context.Context, skill string, texts []string) (string, error)
}

const maxRecalled = 20 // rows that one search finds

const maxRecallQuery = 32_000 // bytes; a query may be a whole mail

// Memory lists rows.
func (q queryResolver) Memory(ctx context.Context, handle string, kinds []model.MemoryKind, conversation *string, at *model.PointInTime, first *int, after *string) (*model.MemoryConnection, error) {
	ask := knowledge.Inquiry{Want: knowledge.WantRows, Kinds: memoryKinds(kinds)}
	if conversation != nil {
		ask.Conversation = *conversation
	}
	answer, err := q.memoryPage(ctx, handle, ask, at, cursorMemory, first, after)
	if err != nil {
		return nil, err
	}
	out := &model.MemoryConnection{AsOf: memoryAsOf(answer), Edges: []*model.MemoryEdge{}, TotalCount: &answer.Total}
	var cursors []string
	for _, f := range answer.Rows {
		cursors = append(cursors, cursorOf(cursorMemory, strconv.FormatUint(f.Seq, 10)))
		out.Edges = append(out.Edges, &model.MemoryEdge{Cursor: cursors[len(cursors)-1], Node: memoryRowOf(f)})
	}
	out.PageInfo = pageInfo(cursors, answer.More, after)
	return out, nil
}

// Conversations lists conversations.
func (q queryResolver) Conversations(ctx context.Context, handle string, first *int, after *string) (*model.ConversationConnection, error) {
	answer, err := q.memoryPage(ctx, handle, knowledge.Inquiry{Want: knowledge.WantConversations}, nil, cursorTalk, first, after)
	if err != nil {
		return nil, err
	}
	out := &model.ConversationConnection{AsOf: memoryAsOf(answer), Edges: []*model.ConversationEdge{}, TotalCount: &answer.Total}
	var cursors []string
	for _, c := range answer.Conversations {
		cursors = append(cursors, cursorOf(cursorTalk, strconv.FormatUint(c.Newest, 10)))
		out.Edges = append(out.Edges, &model.ConversationEdge{Cursor: cursors[len(cursors)-1], Node: &model.Conversation{
			Key: c.Key, Turns: c.Turns, People: listed(c.People), Began: stamped(c.Began), Ended: stamped(c.Ended), Asked: c.Asked,
		}})
	}
	out.PageInfo = pageInfo(cursors, answer.More, after)
	return out, nil
}

// maxWorks bounds how many kinds of recurring work are listed.
const maxWorks = 50

// RecurringWork lists work that a skill may help a seat with.
func (q queryResolver) RecurringWork(ctx context.Context, handle string) (*model.RecurringWork, error) {
	answer, err := q.askMemory(ctx, handle, knowledge.Inquiry{Want: knowledge.WantRecurring, Limit: maxWorks}, nil)
	if err != nil {
		return nil, err
	}
	out := &model.RecurringWork{AsOf: memoryAsOf(answer), Works: []*model.Work{}}
	for _, w := range answer.Works {
		work := &model.Work{Tools: listed(w.Tools), Ended: stamped(w.Ended), Asked: w.Asked}
		for _, id := range w.Turns {
			work.Turns = append(work.Turns, string(id))
		}
		out.Works = append(out.Works, work)
	}
	return out, nil
}

// memoryPage judges a list's arguments and asks for its page.
func (q queryResolver) memoryPage(ctx context.Context, handle string, ask knowledge.Inquiry, at *model.PointInTime, cursor string, first *int, after *string) (answer knowledge.Answer, err error) {
	if ask.Limit, err = pageSize(first, 50); err != nil {
		return answer, err
	}
	if ask.Before, err = positionBefore(cursor, after); err != nil {
		return answer, err
	}
	return q.askMemory(ctx, handle, ask, at)
}

// RemovedSeatsMemory ends the refusal of a question about the memory of a seat that the company lacks.
const RemovedSeatsMemory = "(the memory of a removed seat is kept: put its role back to read or erase it)"

// askMemory asks the seat's holder. It refuses the handle of a person before it looks for one.
func (q queryResolver) askMemory(ctx context.Context, handle string, ask knowledge.Inquiry, at *model.PointInTime) (answer knowledge.Answer, err error) {
	if ask.At, err = q.deps.momentOf(at); err != nil {
		return answer, err
	}
	if err := q.addressed(ctx, handle); err != nil {
		if why := (*model.Error)(nil); errors.As(err, &why) && why.More["refusal"] == refusedUnknownSeat {
			why.Message += " " + RemovedSeatsMemory
		}
		return answer, err
	}
	return q.deps.Memories.Ask(ctx, handle, ask)
}

func (d *Deps) momentOf(at *model.PointInTime) (*knowledge.When, error) {
	switch {
	case at == nil:
		return nil, nil
	case (at.Time == nil) == (at.Position == nil) || at.Position != nil && *at.Position == 0:
		return nil, model.Badf("at", "write either time or a position above 0")
	case at.Time != nil:
		return &knowledge.When{Time: *at.Time}, d.past("at", *at.Time)
	}
	return &knowledge.When{Position: uint64(*at.Position)}, nil
}

// MemoryRow answers one row.
func (q queryResolver) MemoryRow(ctx context.Context, handle, id string, at *model.PointInTime) (*model.MemoryRow, error) {
	row := events.RowID(id)
	if !knowledge.Tells(row) {
		return nil, model.Badf("id", "this is not the id of a row; use one that a list gave")
	}
	answer, err := q.askMemory(ctx, handle, knowledge.Inquiry{Want: knowledge.WantRow, ID: row}, at)
	if err != nil || len(answer.Rows) == 0 {
		return nil, err
	}
	return memoryRowOf(answer.Rows[0]), nil
}

// Recall searches.
func (q queryResolver) Recall(ctx context.Context, handle, query string, kinds []model.MemoryKind, since *time.Time, outcome *string, first *int) (*model.Recalled, error) {
	limit, err := pageUpTo(maxRecalled, first, 5)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(query) == "" || len(query) > maxRecallQuery {
		return nil, model.Badf("query", "write words to search for, %d bytes at most", maxRecallQuery)
	}
	ask := knowledge.Inquiry{Want: knowledge.WantHits, Words: query, Kinds: memoryKinds(kinds), Limit: limit}
	if since != nil {
		ask.Since = *since
	}
	if outcome != nil {
		ask.Outcome = events.TurnOutcome(*outcome)
		if !slices.Contains(events.TurnOutcomes[:], ask.Outcome) {
			return nil, model.Badf("outcome", "write one of %q", events.TurnOutcomes)
		}
	}
	answer, err := q.askMemory(ctx, handle, ask, nil)
	if err != nil {
		return nil, err
	}
	out := &model.Recalled{AsOf: memoryAsOf(answer), Hits: []*model.RecalledRow{}, Searched: answer.Total, Cut: answer.More}
	for _, f := range answer.Rows {
		out.Hits = append(out.Hits, &model.RecalledRow{Row: memoryRowOf(f), Matched: listed(f.Why), Weak: f.Weak})
	}
	return out, nil
}

// MemoryOverview lists seats from the view, and asks their holders.
func (q queryResolver) MemoryOverview(ctx context.Context, first *int, after *string) (*model.MemoryOverviewConnection, error) {
	size, err := pageSize(first, 50)
	if err != nil {
		return nil, err
	}
	from, err := handleAfter(cursorSeat, after)
	if err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	var page projections.Page[projections.Seat]
	if err := r.read(ctx, func(reader projections.Reader) (err error) {
		page, err = reader.Seats(projections.SeatFilter{}, from, size)
		return err
	}); err != nil {
		return nil, err
	}
	known, silent := r.summaries(ctx, page.Items, false)
	out := &model.MemoryOverviewConnection{AsOf: r.asOf, Edges: []*model.MemoryOverviewEdge{}, Silent: silentHolders(silent)}
	var cursors []string
	for _, s := range page.Items {
		cursors = append(cursors, cursorOf(cursorSeat, s.Handle))
		seat := &model.MemorySize{Handle: s.Handle}
		if s.Holder != nil {
			seat.Holder = text(s.Holder.NodeID())
		}
		if sum, told := known[s.Handle]; told {
			seat.Rows = countsOf(sum)
		}
		out.Edges = append(out.Edges, &model.MemoryOverviewEdge{Cursor: cursors[len(cursors)-1], Node: seat})
	}
	out.PageInfo = pageInfo(cursors, page.More, after)
	out.TotalCount = whole(len(out.Edges), page.More, after)
	return out, nil
}

// byHolder lists the seats of each holder.
func byHolder(seats []projections.Seat) map[events.Incarnation][]string {
	held := map[events.Incarnation][]string{}
	for _, s := range seats {
		if s.Holder != nil {
			held[s.Holder.Owner] = append(held[s.Holder.Owner], s.Handle)
		}
	}
	return held
}

const maxHaving = 100 // seats that are named of one skill

// SharedSkills asks all holders for the names of skills.
func (q queryResolver) SharedSkills(ctx context.Context, first *int) (*model.SharedSkills, error) {
	size, err := pageSize(first, 50)
	if err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	var seats []projections.Seat
	if err := r.eachSeat(ctx, projections.SeatFilter{Listed: true}, "", projections.MaxPage, func(page []projections.Seat) (bool, error) {
		seats = append(seats, page...)
		return true, nil
	}); err != nil {
		return nil, err
	}
	known, silent := r.summaries(ctx, seats, true)
	shared := knowledge.SharedSkills(known)
	out := &model.SharedSkills{
		AsOf: r.asOf, Skills: []*model.SharedSkill{}, TotalCount: len(shared), Silent: silentHolders(silent), Unknown: len(seats) - len(known),
	}
	for _, s := range shared[:min(size, len(shared))] {
		out.Skills = append(out.Skills, &model.SharedSkill{
			Name: s.Name, ID: string(events.NewRowID(events.KindSkill, s.Name)), Seats: s.Seats[:min(maxHaving, len(s.Seats))], SeatCount: len(s.Seats),
		})
	}
	return out, nil
}

const maxLike = 5 // seats whose texts become one

// DraftSkill makes one text of what several seats have. It stores nothing, but a language model may take
// longer than queries may.
func (m mutationResolver) DraftSkill(ctx context.Context, name string, like []string) (string, error) {
	leave, err := m.operators.enter(ctx)
	if err != nil {
		return "", err
	}
	defer leave()
	var texts []string
	unread := m.deps.withReading(ctx, func(ctx context.Context, _ *reading) {
		texts, err = queryResolver(m).skillTexts(ctx, name, like)
	})
	if err := cmp.Or(err, unread); err != nil {
		return "", err
	}
	draft, err := m.deps.Memories.Draft(ctx, name, texts)
	if !stillAdmitted(ctx) {
		return "", errWithdrawn
	}
	return draft, err
}

// skillTexts asks each seat's holder.
func (q queryResolver) skillTexts(ctx context.Context, name string, like []string) ([]string, error) {
	if len(like) < 1 || len(like) > maxLike {
		return nil, model.Badf("like", "name 1 to %d seats", maxLike)
	}
	texts := make([]string, len(like))
	for i, handle := range like {
		answer, err := q.askMemory(ctx, handle, knowledge.Inquiry{Want: knowledge.WantRow, ID: events.NewRowID(events.KindSkill, name)}, nil)
		if err != nil {
			return nil, err
		}
		if len(answer.Rows) > 0 {
			skill, _ := answer.Rows[0].Event.(events.SkillLearned) // else it is forgotten
			texts[i] = skill.Body
		}
		if texts[i] == "" {
			return nil, errcode.New(errcode.UnknownRow, "seat %q has no skill %q", handle, name)
		}
	}
	return texts, nil
}

func silentHolders(silent map[events.Incarnation]error) []*model.SilentHolder {
	out := []*model.SilentHolder{}
	for owner, why := range silent {
		out = append(out, &model.SilentHolder{Node: owner.NodeID(), Why: why.Error()})
	}
	slices.SortFunc(out, func(a, b *model.SilentHolder) int { return strings.Compare(a.Node, b.Node) })
	return out
}

func countsOf(s knowledge.Summary) *model.MemoryCounts {
	return &model.MemoryCounts{
		Notes: s.Rows[events.KindNote], Episodes: s.Rows[events.KindEpisode],
		People: s.Rows[events.KindPerson], Skills: s.Rows[events.KindSkill], ChangedAt: stamped(s.Newest),
	}
}

// ForgetMemory forgets a row. A row of a kind that lists do not show can be dropped only if it is unreadable.
func (m mutationResolver) ForgetMemory(ctx context.Context, handle, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	row := events.RowID(id)
	bad := model.Badf("id", "this is not the id of a row; use one that a list gave")
	if !strings.Contains(id, "-") || len(id) > events.MaxMailID {
		return nil, bad
	}
	result, err := m.onSeat(ctx, handle, asked(reason, dryRun), operation.ForgetMemory{Handle: handle, Row: row})
	if _, refused := result.(model.Refusal); refused && !knowledge.Tells(row) {
		return nil, bad
	}
	return result, err
}

// PinSkill pins a skill, or takes the pin away.
func (m mutationResolver) PinSkill(ctx context.Context, handle, name string, pinned, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.PinSkill{Handle: handle, Name: name, Pinned: pinned == nil || *pinned})
}

// RestoreSkill has a skill offered again.
func (m mutationResolver) RestoreSkill(ctx context.Context, handle, name string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.RestoreSkill{Handle: handle, Name: name})
}

// TeachSkill gives a seat a skill.
func (m mutationResolver) TeachSkill(ctx context.Context, handle, name string, summary *string, body string, dryRun *bool, reason string) (model.OperationResult, error) {
	op := operation.TeachSkill{Handle: handle, Name: name, Body: body}
	if summary != nil {
		op.Summary = *summary
	}
	if err := knowledge.CheckSkill(op.Name, op.Summary, op.Body); err != nil {
		return nil, &model.Error{Code: model.BadRequest, Message: err.Error()}
	}
	return m.onSeat(ctx, handle, asked(reason, dryRun), op)
}

// summaries asks the holders of the seats what they remember.
func (r *reading) summaries(ctx context.Context, seats []projections.Seat, skills bool) (known map[string]knowledge.Summary, silent map[events.Incarnation]error) {
	known, _ = briefly(ctx, r, func(ctx context.Context) (some map[string]knowledge.Summary, _ error) { // failures are in silent
		some, silent = r.deps.Memories.Summaries(ctx, byHolder(seats), skills)
		return some, nil
	})
	return known, silent
}
