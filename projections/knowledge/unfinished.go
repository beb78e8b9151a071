package knowledge

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// openingCalls is how many calls of unfinished work an opening has.
const openingCalls = 20

// CallSaid is an outside call as the turns on other mail read it. It has no arguments and no result, which may be another
// customer's.
type CallSaid struct {
	Tool    string             `json:"tool"`
	At      time.Time          `json:"at"`
	Outcome events.CallOutcome `json:"outcome"`
}

// UnfinishedCalls lists the newest calls in a turn's conversation that were for other mail than its own, and that no history has.
// Their mail is parked, or waits for another attempt. s must not be a view of a scope, because calls have none.
func (s *Seat) UnfinishedCalls(a Asking, mode events.ScopeMode, mail []string) (said []CallSaid) {
	if a.Conversation == "" {
		return nil
	}

	calls := s.CallsIn(events.TurnToken(a.Conversation), nil)
	if len(calls) == 0 {
		return nil
	}

	worked := map[string]bool{}
	for _, r := range s.Conversation(a.Conversation, len(s.rows)) {
		for _, id := range s.MailOf(r.ID) {
			worked[id] = true
		}
	}

	for _, c := range calls {
		who := c.Row.Event.Row().Origin.Who
		hidden := mode == events.ScopeSender && strings.Contains(who, ":") && !slices.Contains(a.People, who) // a handle is a colleague
		own := slices.ContainsFunc(c.EventIDs, func(id string) bool { return slices.Contains(mail, id) })
		open := slices.ContainsFunc(c.EventIDs, func(id string) bool { return !worked[id] })
		if open && !own && !hidden && c.Outcome != events.CallRefused {
			said = append(said, CallSaid{Tool: c.Tool, At: c.Began, Outcome: c.Outcome})
		}
	}

	return said[max(0, len(said)-openingCalls):]
}
