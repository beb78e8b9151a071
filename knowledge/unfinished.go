package knowledge

import (
	"slices"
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

	known := slices.Clone(mail)
	for _, r := range s.Conversation(a.Conversation, len(s.rows)) {
		known = append(known, r.Event.(events.EpisodeRecorded).EventIDs...)
	}

	for _, c := range calls {
		who := c.Row.Event.Row().Origin.Who
		hidden := mode == events.ScopeSender && who != "" && !slices.Contains(a.People, who)
		ofOtherMail := slices.ContainsFunc(c.EventIDs, func(id string) bool { return !slices.Contains(known, id) })
		if ofOtherMail && !hidden && c.Outcome != events.CallRefused {
			said = append(said, CallSaid{Tool: c.Tool, At: c.Began, Outcome: c.Outcome})
		}
	}

	return said[max(0, len(said)-openingCalls):]
}
