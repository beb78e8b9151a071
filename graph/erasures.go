package graph

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
)

const (
	cursorErasure = "erasure:"
	eraseWait     = 20 * time.Second // less than clients and proxies wait for an answer
	minNamed      = 4                // bytes of a name that a reason is searched for; shorter ones occur by chance
)

// eraser erases customers.
type eraser interface {
	// Erase starts an erasure, or joins the one that runs. It returns when that is done, or shortly before ctx ends.
	Erase(ctx context.Context, r erasure.Request) (erasure.State, error)
	// Copies returns what an erasure has left with others. It is nil unless this process began that erasure lately.
	Copies(id string) *erasure.Copies
}

// Erase erases a customer. No error quotes the name, since errors are logged.
func (m mutationResolver) Erase(ctx context.Context, sender, conversation *string, dryRun *bool, reason string) (*model.Erasure, error) {
	request, err := erasureRequest(sender, conversation, reason)
	if err != nil {
		return nil, err
	}
	if !is(dryRun) && mentions(reason, request.Name) {
		return nil, model.Badf("reason", "it names the %s, and the log keeps it for good; write the number of the request instead", request.Kind)
	}
	if m.deps.Eraser == nil {
		return nil, model.Unavailablef("only a running node can erase")
	}
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	if request.By, request.DryRun = actorOf(ctx), is(dryRun); !request.DryRun {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, eraseWait)
		defer cancel()
	}
	s, err := m.deps.Eraser.Erase(ctx, request)
	switch {
	case err == nil:
		return erasureOf(s), nil
	case !request.DryRun && (errors.Is(err, events.ErrUnknown) || ctx.Err() != nil):
		return nil, &model.Error{
			Code: model.Unavailable, Message: "the erasure may have begun; ask again, which does no harm",
			More: map[string]any{"outcome": "unknown"},
		}
	}
	return nil, err
}

func erasureRequest(sender, conversation *string, reason string) (erasure.Request, error) {
	if (sender == nil) == (conversation == nil) {
		return erasure.Request{}, model.Badf("sender", "write either sender or conversation")
	}
	r := erasure.Request{Kind: events.EraseSender, Name: *cmp.Or(sender, conversation), Reason: reason}
	if sender == nil {
		r.Kind = events.EraseConversation
	}
	return r, cmp.Or(line(string(r.Kind), r.Name, maxConversation), line("reason", reason, maxReason))
}

// mentions reports whether a text has a name, also without its scheme, such as "email:".
func mentions(text, name string) bool {
	if bare := name[strings.LastIndexByte(name, ':')+1:]; len(bare) >= minNamed {
		name = bare
	}
	return len(name) >= minNamed && strings.Contains(strings.ToLower(text), strings.ToLower(name))
}

// readErasures refuses callers who are not admins, except in a replay, whose reader has the whole file anyway.
func (q queryResolver) readErasures(ctx context.Context, field string, fn func(projections.Reader) error) error {
	if forbidden := callerOf(ctx).lacks(field, RoleAdmin); forbidden != nil && q.deps.ReadOnly == "" {
		return forbidden
	}
	return readingOf(ctx).read(ctx, fn)
}

// Erasure reads a receipt from the view.
func (q queryResolver) Erasure(ctx context.Context, id string) (out *model.Erasure, err error) {
	if err := line("id", id, maxText); err != nil {
		return nil, err
	}
	err = q.readErasures(ctx, "erasure", func(r projections.Reader) error {
		s, found, err := r.Erasure(id)
		if err != nil || !found {
			return err
		}
		if q.deps.Eraser != nil {
			s.Copies = q.deps.Eraser.Copies(id)
		}
		out = erasureOf(s)
		return nil
	})
	return out, err
}

// Erasures lists receipts from the view.
func (q queryResolver) Erasures(ctx context.Context, first *int, after *string) (*model.ErasureConnection, error) {
	size, badSize := pageSize(first, 50)
	before, badCursor := readingOf(ctx).goesOn(cursorErasure, after)
	if err := cmp.Or(badSize, badCursor); err != nil {
		return nil, err
	}
	out := &model.ErasureConnection{Edges: []*model.ErasureEdge{}}
	err := q.readErasures(ctx, "erasures", func(r projections.Reader) error {
		page, err := r.Erasures(before, size)
		var cursors []string
		for _, e := range page.Items {
			s, _, failed := r.Erasure(e.ID)
			edge := &model.ErasureEdge{Cursor: cursorOf(cursorErasure, strconv.FormatUint(e.Position, 10)), Node: erasureOf(s)}
			out.Edges, cursors, err = append(out.Edges, edge), append(cursors, edge.Cursor), cmp.Or(err, failed)
		}
		out.PageInfo = pageInfo(cursors, page.More, after)
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

func erasureOf(s erasure.State) *model.Erasure {
	out := &model.Erasure{
		ID: text(s.ID), Kind: string(s.Kind), Subject: s.Subject, By: s.By, Reason: s.Reason, Done: s.ID == "" || s.Done(),
		Seats: listed(s.Seats), Found: []*model.ErasedCount{}, Shared: []*model.SharedRow{},
		Masked: remnants(streams.Masked), Unreached: remnants(streams.Unreached), Copies: erasureCopiesOf(s.Copies),
	}
	if s.ID != "" {
		out.Requested, out.Completed = stamped(s.Requested), stamped(s.Completed)
	}
	for _, p := range streams.Places {
		if n := s.Counts[p.Name]; n > 0 {
			out.Found = append(out.Found, &model.ErasedCount{Place: p.Name, Count: n, What: p.What})
		}
	}
	for _, row := range s.Shared {
		handle, id, _ := strings.Cut(row, "/")
		out.Shared = append(out.Shared, &model.SharedRow{Handle: handle, ID: id})
	}
	if out.Completed != nil && s.Counts[streams.Completions] > 0 {
		out.MaskedUntil = new(s.Completed.Add(streams.CompletionDays * 24 * time.Hour))
	}
	return out
}

func erasureCopiesOf(copies *erasure.Copies) *model.ErasureCopies {
	if copies == nil {
		return nil
	}
	out := &model.ErasureCopies{Conversations: []*model.ErasureCopy{}, More: copies.More}
	for _, c := range copies.Conversations {
		out.Conversations = append(out.Conversations, &model.ErasureCopy{
			Handle: c.Seat, Conversation: c.Conversation, Shared: c.Shared, Jobs: listed(c.Jobs), Command: "tenure erase --conversation " + shellWord(c.Conversation),
		})
	}

	return out
}

// shellWord quotes a name that a customer may have chosen. The word has nothing invisible, because a client that escaped that
// would change what a shell reads.
func shellWord(name string) string {
	if !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return "'" + strings.ReplaceAll(name, "'", `'"'"'`) + "'"
	}

	var escaped strings.Builder
	for _, b := range []byte(name) {
		if b <= ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&escaped, `\%03o`, b)
		} else {
			escaped.WriteByte(b)
		}
	}

	return "$'" + escaped.String() + "'"
}

func remnants(fate streams.Fate) (list []*model.Remnant) {
	for _, h := range streams.Holdings {
		if h.Fate == fate {
			list = append(list, &model.Remnant{Place: h.Place, What: h.What, Stays: h.Stays})
		}
	}
	return list
}

func erasureCosts(c *generated.ComplexityRoot) {
	c.Mutation.Erase = func(child int, _, _ *string, _ *bool, _ string) int { return child + costDocument } // it searches every stream
	c.Query.Erasures = func(child int, first *int, _ *string) int { return listCost(child, first, 50) }
}
