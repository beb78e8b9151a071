package erasure

import (
	"github.com/seat-tenure/tenure/events"
)

// WhyBlanked marks the record of a call that Blank has made. Agents read it.
const WhyBlanked = "its arguments and result are gone, because its turn also had the mail of a customer who was erased; it may have been for your mail, so check before you call again"

// Blank returns what may be kept of the call that is recorded at a position, when a customer of its turn is erased.
// Nothing says for whom a call was made, and the turn's other mail runs again. So the copy has no customer's data, but
// enough to know the call if it is asked for a second time: the tool, a digest of the arguments, and the outcome.
// ok is false if e is no call, or is blank already.
//
// The copy is always a CallReturned, because only the seat's holder may write a CallBegun. Its Ended is zero if the
// outcome is unknown. Builds that do not know this take the call as made, which does not repeat it either.
func Blank(e events.Event, position uint64) (c events.CallReturned, ok bool) {
	switch e := e.(type) {
	case events.CallBegun:
		c = events.CallReturned{RowBody: e.RowBody, OutsideCall: e.OutsideCall, Outcome: events.CallMade}
		c.Prev = position
	case events.CallReturned:
		c = e
	default:
		return c, false
	}
	if IsBlank(c) {
		return c, false
	}
	c.Origin = events.Origin{By: c.Origin.By, WorkKey: c.Origin.WorkKey, Run: c.Origin.Run, Trust: c.Origin.Trust}
	c.Args, c.Totals, c.Thread, c.Value, c.Why = nil, nil, "", nil, WhyBlanked
	return c, true
}

// IsBlank reports whether Blank has made the event.
func IsBlank(e events.Event) bool {
	c, is := e.(events.CallReturned)
	return is && c.Why == WhyBlanked && len(c.Args) == 0 && c.Origin.Who == ""
}
