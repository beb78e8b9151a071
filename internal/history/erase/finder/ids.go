package finder

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// An idUse says that mail in the conversation of a Trace has had an id.
type idUse struct {
	id, sender string
	saysSender bool   // the completion that a job writes does not
	from       uint64 // the mail's position; 0 if it has had its turn, or is with a person
}

// firstUse is the idUse that owns an id. It has hashes, since a search keeps one for each completion.
type firstUse struct {
	from, sender, conversation uint64
	saysSender                 bool
}

func (s *Search) noteUses(t Trace) {
	for _, u := range t.uses {
		id := s.hash(mailLink(events.MailToken(t.Seat, u.id)))
		if first, known := s.firstUses[id]; !known || u.from < first.from {
			s.firstUses[id] = firstUse{u.from, s.hash(link(u.sender)), s.hash(link(t.Conversation)), u.saysSender}
		}
	}
}

// hasOthersID reports whether c is the customer's mail, and has an id that another had first. That id must not be
// followed, or the other's work would be erased. If that work is hers too, its own records name the id.
func (s *Search) hasOthersID(c *candidate) bool {
	isMail := c.Place == streams.Waiting || c.Place == streams.Parked
	if !c.own || !isMail || len(c.uses) != 1 {
		return false
	}
	u := c.uses[0]
	first, known := s.firstUses[s.hash(mailLink(events.MailToken(c.Seat, u.id)))]
	otherSender := first.saysSender && first.sender != s.hash(link(u.sender))

	return known && first.from < u.from && (otherSender || first.conversation != s.hash(link(c.Conversation)))
}
