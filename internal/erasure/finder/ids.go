package finder

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
)

// noteOthersID keeps from which position in MAIL on somebody else has had an id. It is 0 if that mail has left the inbox.
func (s *Search) noteOthersID(c *candidate) {
	hasID := c.Place == streams.Waiting || c.Place == streams.Parked || c.Place == streams.Completions
	if !hasID || len(c.Mail) != 1 || c.own || c.named {
		return
	}

	var from uint64
	if c.Place == streams.Waiting {
		from = c.Seq
	}
	if earlier, known := s.othersIDs[s.idOf(c)]; !known || from < earlier {
		s.othersIDs[s.idOf(c)] = from
	}
}

// hasOthersID reports whether c is the customer's mail, and waits to be parked for having another's id. That id must not be
// followed, or the other's work would be erased. If the work is hers after all, its own records name the id.
func (s *Search) hasOthersID(c *candidate) bool {
	if !c.own || c.Place != streams.Waiting || len(c.Mail) != 1 {
		return false
	}
	from, used := s.othersIDs[s.idOf(c)]

	return used && from < c.Seq
}

func (s *Search) idOf(c *candidate) uint64 {
	return s.hash(mailLink(events.MailToken(c.Seat, c.Mail[0])))
}
