package budget

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	// FreeHops is how deep a chain may go before its mail counts, so that delegation is free however wide it is.
	FreeHops = 4
	// DefaultLoopLimit is how many deeper mails a chain may have.
	DefaultLoopLimit = 200

	maxLoopSeats = 20
)

// Loop is a chain that reached its limit.
type Loop struct {
	Chain string
	Seats []string  // that sent or received its counted mail, sorted
	At    time.Time // of the last refusal
}

type chain struct {
	Loop
	Day      date
	Admitted map[string]bool // by mail id, so that a rerun may send its mail again
}

func (l *Ledger) extend(e events.ChainExtended, at time.Time) {
	c := l.chains[e.Chain]
	if c == nil {
		c = &chain{Loop: Loop{Chain: e.Chain}, Admitted: map[string]bool{}}
		l.chains[e.Chain] = c
	}
	c.Day = l.today
	for _, seat := range [...]string{e.Handle, e.To} {
		if i, found := slices.BinarySearch(c.Seats, seat); !found && len(c.Seats) < maxLoopSeats {
			c.Seats = slices.Insert(slices.Clone(c.Seats), i, seat) // readers keep the old list
		}
	}
	if len(c.Admitted) < e.Limit {
		c.Admitted[e.Mail] = true
	} else if !c.Admitted[e.Mail] {
		c.At = at
	}
}

// Refused reports whether a request that the ledger has applied was over its chain's limit.
func (l *Ledger) Refused(e events.ChainExtended) (Loop, bool) {
	if c := l.chains[e.Chain]; c != nil && !c.Admitted[e.Mail] && len(c.Admitted) >= e.Limit {
		return c.Loop, true
	}
	return Loop{}, false
}

// Loops lists the chains that were stopped after since, the latest first.
func (l *Ledger) Loops(since time.Time) (loops []Loop) {
	for _, c := range l.chains {
		if c.At.After(since) {
			loops = append(loops, c.Loop)
		}
	}
	slices.SortFunc(loops, func(a, b Loop) int { return b.At.Compare(a.At) })
	return loops
}
