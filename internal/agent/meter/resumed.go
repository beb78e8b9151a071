package meter

import "github.com/seat-tenure/tenure/events"

// Resumed tells Totals what the agent's session had used before this attempt. The ledger knows that only for a seat's
// newest sessions, and not for one that was rolled back.
func (a *Attempt) Resumed(earlier events.Usage) {
	a.change(func() { a.baseline = &earlier })
}
