package memory

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/knowledge"
	"github.com/seat-tenure/tenure/tool"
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
