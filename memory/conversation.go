package memory

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/knowledge"
	"github.com/seat-tenure/tenure/tool"
	"github.com/seat-tenure/tenure/turn"
)

// maxEpisodes is how many turns Episodes returns.
const maxEpisodes = 100

// Episodes returns the newest turns that a seat on this node remembers of a conversation, in any scope, newest first.
func (m *Memories) Episodes(handle, conversation string) (all []events.EpisodeRecorded) {
	if s := m.of(handle); s != nil {
		s.search(func(k *knowledge.Seat) {
			for _, row := range k.Conversation(conversation, maxEpisodes) {
				all = append(all, row.Event.(events.EpisodeRecorded))
			}
		})
	}
	return all
}

// NoteUndelivered adds an episode that says that the reply to some mail has not reached the customer. It directly follows that
// turn's episode, and has its scope, people and mail, so an erasure finds both. It is safe to repeat.
func (m *Memories) NoteUndelivered(ctx context.Context, t commands.Tenure, conversation, mail string) error {
	s := m.in(t)
	all := m.Episodes(t.Lease.ID, conversation)
	i := slices.IndexFunc(all, func(e events.EpisodeRecorded) bool { return slices.Contains(e.EventIDs, mail) })
	if s == nil || i < 0 || all[i].Answered == undeliveredNote {
		return nil
	}

	if err := s.keepEpisode(ctx, undelivered(all[i])); !errors.Is(err, events.ErrConflict) {
		return err
	}

	return nil
}

const undeliveredNote = "(My last reply was not delivered, so the customer has probably not read it.)"

func undelivered(of events.EpisodeRecorded) events.EpisodeRecorded {
	e := events.EpisodeRecorded{
		RowBody: events.RowBody{Handle: of.Handle, Origin: of.Origin}, Answered: undeliveredNote, Outcome: events.OutcomeDone,
		People: of.People, Conversation: of.Conversation, EventIDs: of.EventIDs, Chains: of.Chains, ReplyTo: of.ReplyTo, ReplyFor: of.ReplyFor,
		Began: of.Began.Add(time.Nanosecond), Ended: of.Ended.Add(time.Nanosecond), Knew: of.Knew,
	}
	e.Origin.WorkKey = turn.WorkKey([]string{of.Work(), "undelivered"})
	e.Key = events.RowKey(e.Work())
	e.Account = knowledge.Account(e)
	return e
}

// CallsFor returns the calls that a seat on this node has on record for any of that mail.
func (m *Memories) CallsFor(handle string, mail []string) (calls []tool.Past) {
	if s := m.of(handle); s != nil && len(mail) > 0 {
		s.ask(func(k *knowledge.Seat) { calls = s.before(k, mail) })
	}
	return calls
}

// MailWithCalls returns the mail of a conversation for which a seat on this node has calls on record. Below feature level 5, it
// finds only the calls that have a Wait.
func (m *Memories) MailWithCalls(handle, conversation string) (mail []string) {
	if s := m.of(handle); s != nil {
		s.ask(func(k *knowledge.Seat) {
			for _, c := range k.CallsIn(events.TurnToken(conversation), nil) {
				mail = append(mail, c.EventIDs...)
			}
		})
	}
	slices.Sort(mail)

	return slices.Compact(mail)
}

// Epoch returns that of the tenure in which this node has a seat's memory, or 0.
func (m *Memories) Epoch(handle string) uint64 {
	if s := m.of(handle); s != nil {
		return s.fence.Tenure.Epoch
	}
	return 0
}
