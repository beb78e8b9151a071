package memory

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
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

// NoteUndelivered remembers that the reply to some mail has not reached the customer. An episode is written only once, so this is
// another, which directly follows that of the turn. It is safe to repeat.
func (m *Memories) NoteUndelivered(ctx context.Context, t commands.Tenure, conversation, mail string) error {
	s := m.in(t)
	all := m.Episodes(t.Lease.ID, conversation)
	i := slices.IndexFunc(all, func(e events.EpisodeRecorded) bool { return slices.Contains(e.EventIDs, mail) })
	if s == nil || i < 0 {
		return nil
	}

	note := undelivered(all[i])
	switch err := s.keepEpisode(ctx, note); {
	case errors.Is(err, events.ErrConflict):
		return nil
	case silent(err):
		return s.recordLater(note)
	default:
		return err
	}
}

// undelivered returns that note. It has the turn's scope, people and chains, so an erasure finds both.
func undelivered(of events.EpisodeRecorded) events.EpisodeRecorded {
	e := events.EpisodeRecorded{
		RowBody: events.RowBody{Handle: of.Handle, Origin: of.Origin}, Outcome: events.OutcomeDone, EventIDs: []string{job.UndeliveredID(of)},
		Asked:    "(No message. This is a report on the previous turn of the same conversation.)",
		Answered: "(My reply in that turn was not delivered, so that customer has probably not read it.)",
		People:   of.People, Conversation: of.Conversation, Chains: of.Chains,
		Began: of.Began.Add(time.Nanosecond), Ended: of.Ended.Add(time.Nanosecond), Knew: of.Knew,
	}
	e.Origin.WorkKey = turn.WorkKey(e.EventIDs)
	e.Key = events.RowKey(e.Work())
	return e
}

// forgetUndelivered forgets that note, if the row is a turn that has one.
func (m *Memories) forgetUndelivered(ctx context.Context, s *seat, w Wish, row knowledge.Row) (err error) {
	e, isTurn := row.Event.(events.EpisodeRecorded)
	if !isTurn {
		return nil
	}

	id := events.IDOf(undelivered(e))
	noted := false
	s.ask(func(k *knowledge.Seat) { _, noted = k.Row(id) })
	if noted {
		_, _, err = m.Forget(ctx, w, id)
	}

	return err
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
