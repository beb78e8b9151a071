package graph

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/projections"
)

const maxFlagNote = 2000 // bytes

var errNoFlags = model.Unavailablef("an export does not have the flags of replies")

// FlaggedConversations lists the conversations of the caller's seats that have a flag of one of these kinds.
func (q queryResolver) FlaggedConversations(ctx context.Context, kinds []model.FlagKind, handle *string, state *model.ConversationState, channel, search *string, first *int, after *string) (*model.ConversationStatusConnection, error) {
	query, err := conversationQuery(ctx, handle, state, channel, search, first, after)
	switch {
	case err != nil:
		return nil, err
	case len(kinds) == 0:
		return nil, model.Badf("kinds", "it is empty; write at least one of GOOD, BAD and NOTED")
	case q.deps.Flags == nil:
		return nil, errNoFlags
	}
	var wanted []flags.Kind
	for _, kind := range kinds {
		wanted = append(wanted, flags.Kind(strings.ToLower(string(kind))))
	}
	all, err := q.deps.Flags.OfSeat(ctx, cmp.Or(orZero(handle), flags.AllSeats), wanted...)
	if err != nil {
		return nil, err
	}
	query.Among = conversation.Set{}
	for _, f := range all {
		query.Among.Add(conversation.IDOf(f.Seat, f.Conversation, f.Mail))
	}
	return q.listConversations(ctx, query, handle, after)
}

// Flags returns the flags on a conversation's replies, oldest first.
func (r conversationResolver) Flags(ctx context.Context, c *model.ConversationStatus) ([]*model.Flag, error) {
	if r.deps.Flags == nil {
		return nil, nil
	}
	out := []*model.Flag{}
	if events.ValidHandle(c.Handle) != nil { // a sender on plain NATS can make up a mailbox
		return out, nil
	}
	all, err := r.deps.Flags.OfConversation(ctx, c.Handle, orZero(c.Conversation), orZero(c.EventID))
	if err != nil {
		return nil, err
	}
	for _, f := range all {
		out = append(out, flagOf(f))
	}
	return out, nil
}

func flagOf(f flags.Flag) *model.Flag {
	return &model.Flag{EventID: f.Mail, Kind: upperCase[model.FlagKind](f.Kind), Note: text(f.Note), By: text(f.By), At: f.At}
}

// flaggedMail returns the ids of the mail whose replies a seat's flags call bad or have a note, in the order of
// flags.ByPriority. If key is not empty, only the flags of that conversation count.
func (r *resolver) flaggedMail(ctx context.Context, handle, key string) ([]string, error) {
	if r.deps.Flags == nil {
		return nil, errNoFlags
	}
	all, err := r.deps.Flags.OfSeat(ctx, handle, flags.Bad, flags.Noted)
	var ids []string
	listed := map[string]bool{}
	for _, f := range flags.ByPriority(all) {
		if !listed[f.Mail] && (key == "" || f.Conversation == key) {
			ids, listed[f.Mail] = append(ids, f.Mail), true
		}
	}
	return ids, err
}

// FlagReply puts an operator's note on an agent's reply.
func (m mutationResolver) FlagReply(ctx context.Context, handle, eventID, note string) (*model.Flag, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	if err := cmp.Or(checkFlagNote(note), m.mayFlag(handle, eventID)); err != nil {
		return nil, err
	}
	noReply := refused("unknown_reply", fmt.Sprintf(
		"seat %s has no reply of its agent to the mail %q; `tenure conversation show` names the mail of each reply", handle, eventID), nil)
	turn, found, err := m.agentReply(ctx, handle, eventID)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, noReply
	}
	f := flags.Flag{
		Reply: flags.Reply{Seat: handle, Conversation: orZero(turn.Detail).Conversation, Mail: turn.EventID},
		Kind:  flags.Noted, Note: note, By: actorOf(ctx), At: m.deps.present().UTC(),
	}
	f.Senders, err = m.sendersOf(ctx, turn)
	if err != nil {
		return nil, err
	}
	err = m.deps.Flags.Set(ctx, f, func(ctx context.Context) (bool, error) {
		_, found, err := m.agentReply(ctx, handle, eventID)
		return found, err
	})
	if errors.Is(err, flags.ErrNoReply) {
		return nil, noReply
	}
	if err != nil {
		return nil, err
	}
	return flagOf(f), nil
}

// UnflagReply takes a reply's note away.
func (m mutationResolver) UnflagReply(ctx context.Context, handle, eventID string) (bool, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return false, err
	}
	defer end()
	if err := m.mayFlag(handle, eventID); err != nil {
		return false, err
	}
	turn, found, err := m.agentReply(ctx, handle, eventID)
	if err != nil {
		return false, err
	}
	if found { // else the note may have outlasted its turn
		eventID = turn.EventID
	}
	return m.deps.Flags.RemoveNote(ctx, handle, eventID)
}

// checkFlagNote does not quote the note, since errors are logged.
func checkFlagNote(note string) error {
	switch {
	case strings.TrimSpace(note) == "":
		return model.Badf("note", "it is empty; write what is wrong with the reply")
	case len(note) > maxFlagNote:
		return model.Badf("note", "it has %d bytes; write at most %d", len(note), maxFlagNote)
	}
	return nil
}

func (r *resolver) mayFlag(handle, eventID string) error {
	if err := cmp.Or(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return err
	}
	if r.deps.Flags == nil {
		return errNoFlags
	}
	return nil
}

// agentReply returns the turn of a seat's mail, if the conversation shows a reply of the agent for it.
func (r *resolver) agentReply(ctx context.Context, handle, eventID string) (projections.Completion, bool, error) {
	turn, found, err := r.turnOfMail(ctx, handle, eventID)
	if err != nil || !found || turn.Erased {
		return projections.Completion{}, false, err
	}
	said := dialogue.Compose(dialogue.Facts{Turns: []dialogue.Turn{turn}}, 1)
	return turn.Completion, slices.ContainsFunc(said, func(m dialogue.Message) bool { return m.Author == dialogue.Agent }), nil
}

// turnOfMail returns a turn as its conversation lists it: by its completion, or by its record once that has expired.
func (r *resolver) turnOfMail(ctx context.Context, handle, eventID string) (turn dialogue.Turn, found bool, _ error) {
	err := r.deps.viewTurns(ctx, func(v conversation.View) (err error) {
		turn.Completion, found, err = v.Completion(handle, eventID)
		if found && len(turn.EventIDs) > 1 { // each of its mails has a completion, and one stands for the turn
			turn.Completion, found, err = v.Completion(handle, slices.Max(turn.EventIDs))
		}
		return err
	})
	if err != nil || found {
		return turn, found, err
	}
	if r.deps.Records == nil {
		return turn, false, nil
	}
	older, _, err := conversation.OlderTurns(ctx, r.deps.viewTurns, r.deps.Records, conversation.ID{Handle: handle, Mail: eventID}, 0, 1)
	if err != nil || len(older) == 0 {
		return turn, false, err
	}
	return dialogue.Turn{Completion: older[0].Completion, Suspended: older[0].Suspended}, true, nil
}

// sendersOf returns those who wrote a turn's mail, and the customer of its conversation. The turn on a job's result or
// on an operator's message does not name her.
func (r *resolver) sendersOf(ctx context.Context, turn projections.Completion) ([]string, error) {
	detail := orZero(turn.Detail)
	id := conversation.IDOf(turn.Handle, detail.Conversation, turn.EventID)
	s, _, err := r.deps.Conversations.Get(ctx, r.deps.viewTurns, conversation.Open{}, id)
	senders := slices.Clone(detail.From)
	if s.Customer != "" && !slices.Contains(senders, s.Customer) {
		senders = append(senders, s.Customer)
	}
	return senders, err
}

func flagCosts(c *generated.ComplexityRoot) {
	c.Query.FlaggedConversations = func(child int, _ []model.FlagKind, _ *string, _ *model.ConversationState, _, _ *string, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 30) + 2*costDocument // it reads the open mail, and all flags of its seats
	}
	c.ConversationStatus.Flags = func(child int) int { return child + costLogRead }
}
