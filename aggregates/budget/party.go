package budget

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
)

// partyDays is how long a ledger remembers what parties spent: the longest window.
const partyDays = 31

// A partyKey names what one party, or all anonymous ones together, spent of a seat's caps. The company is the seat "".
type partyKey struct{ Seat, Who string }

const allAnonymous = "*"

// partyKeys lists the counters that a seat's work for a party goes into. What colleagues spend for the party also
// counts as its own at the seat that it wrote to. It uses up nothing of that seat's cap, so it is not in its pool.
func partyKeys(party allowance.Party, seat string) []partyKey {
	if party.IsZero() {
		return nil
	}
	keys := []partyKey{{seat, party.Who()}, {"", party.Who()}}
	if party.Seat != seat {
		keys = append(keys, partyKey{party.Seat, party.Who()})
	}
	if party.Anonymous() {
		keys = append(keys, partyKey{seat, allAnonymous}, partyKey{"", allAnonymous})
	}
	return keys
}

// chargeParty replaces what an attempt had booked on a day.
func (l *Ledger) chargeParty(keys []partyKey, day date, before, after events.Usage) {
	for _, key := range keys {
		if l.parties[day] == nil {
			l.parties[day] = map[partyKey]events.Usage{}
		}
		l.parties[day][key] = add(excess(l.parties[day][key], before), after)
	}
}

// UsedFor returns what counts against a party's allowance of a seat's caps, or of the company's for "", in the window
// that contains at. pool is what all anonymous parties spent, if the party is one of them.
func (l *Ledger) UsedFor(seat string, party allowance.Party, w Window, at time.Time) (own, pool events.Usage) {
	key := partyKey{seat, party.Who()}
	for day, next := w.dates(dateOf(at, l.zone)); day < next; day++ {
		own = add(own, l.parties[day][key])
		if party.Anonymous() {
			pool = add(pool, l.parties[day][partyKey{seat, allAnonymous}])
		}
	}
	return own, pool
}

// Sum adds two amounts. The counters saturate at MaxAmount.
func Sum(a, b events.Usage) events.Usage { return add(a, b) }
