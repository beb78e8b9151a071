package budget

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
)

// What a ledger remembers.
const (
	counterDays = date(events.UsageRetention/(24*time.Hour)) + 1
	attemptDays = 2  // after its last record; longer than any timeout
	chainDays   = 35 // after its last mail; longer than a monthly cap can stall it
	maxSessions = 16 // of a seat
)

// Ledger has the counters of every seat and of the company, by day. Reading it costs the same however many records it
// has seen.
type Ledger struct {
	zone     *time.Location
	today    date
	days     map[date]map[string]events.Usage // by seat; "" is the company
	parties  map[date]map[partyKey]events.Usage
	attempts map[attemptKey]attempt
	sessions map[string][]session // by seat, the newest first
	chains   map[string]*chain

	reflections map[date]map[string]Reflection // a part of days
	jobs        map[JobRef]jobCharges          // likewise
	unsettled   map[WorkRef]unsettled          // likewise
}

type attemptKey struct{ Seat, ID string }

type attempt struct {
	Number int
	Shares []share // its total, by the days on which it was reported
}

type share struct {
	Day  date
	Used events.Usage
}

type session struct {
	ID    string
	Total events.Usage
}

// NewLedger returns an empty ledger for the calendar of that zone.
func NewLedger(zone *time.Location) *Ledger {
	return &Ledger{
		zone: zone, days: map[date]map[string]events.Usage{}, attempts: map[attemptKey]attempt{},
		sessions: map[string][]session{}, chains: map[string]*chain{}, parties: map[date]map[partyKey]events.Usage{},
		reflections: map[date]map[string]Reflection{}, jobs: map[JobRef]jobCharges{}, unsettled: map[WorkRef]unsettled{},
	}
}

// Apply folds in a record that the broker stored at that time.
func (l *Ledger) Apply(e events.Event, at time.Time) {
	if day := dateOf(at, l.zone); day != l.today {
		l.today = day
		maps.DeleteFunc(l.days, func(d date, _ map[string]events.Usage) bool { return d < day-counterDays })
		maps.DeleteFunc(l.reflections, func(d date, _ map[string]Reflection) bool { return d < day-counterDays })
		maps.DeleteFunc(l.parties, func(d date, _ map[partyKey]events.Usage) bool { return d < day-partyDays })
		maps.DeleteFunc(l.attempts, func(k attemptKey, a attempt) bool { return a.Shares[len(a.Shares)-1].Day < day-k.days() })
		maps.DeleteFunc(l.chains, func(_ string, c *chain) bool { return c.Day < day-chainDays })
		maps.DeleteFunc(l.jobs, func(_ JobRef, j jobCharges) bool { return j.Day < day-CountDays })
		maps.DeleteFunc(l.unsettled, func(_ WorkRef, u unsettled) bool { return u.Day < day-CountDays })
	}
	switch e := e.(type) {
	case events.UsageCharged, events.ChargesGrouped:
		for _, c := range events.ChargesOf(e) {
			l.charge(c)
			l.chargeJob(c)
		}
	case events.ChainExtended:
		l.extend(e, at)
	default: // a marker
	}
}

// charge books an increase today. A decrease, as when final figures replace an estimate, is taken from the days that
// were charged, the latest first, so that it never frees room in a window that did not pay.
func (l *Ledger) charge(e events.UsageCharged) {
	key := attemptKey{e.Handle, e.Attempt}
	a := l.attempts[key]
	if e.Number <= a.Number {
		return
	}
	if n := len(a.Shares); n == 0 || a.Shares[n-1].Day != l.today {
		a.Shares = append(a.Shares, share{Day: l.today})
	}
	rest, parties := e.Total, partyKeys(allowance.Parse(e.Party), e.Handle)
	for i, s := range a.Shares {
		used := rest
		if i < len(a.Shares)-1 {
			used = combine(rest, s.Used, func(x, y int64) int64 { return min(x, y) })
		}
		if l.days[s.Day] == nil {
			l.days[s.Day] = map[string]events.Usage{}
		}
		for _, seat := range [...]string{e.Handle, ""} {
			l.days[s.Day][seat] = add(excess(l.days[s.Day][seat], s.Used), used)
		}

		l.chargeReflection(e, s, used)
		l.chargeParty(parties, s.Day, s.Used, used)
		a.Shares[i].Used, rest = used, excess(rest, used)
	}
	l.attempts[key] = attempt{e.Number, a.Shares}
	l.chargeRun(e)
	if e.Session != "" {
		others := slices.DeleteFunc(l.sessions[e.Handle], func(s session) bool { return s.ID == e.Session })
		l.sessions[e.Handle] = slices.Insert(others[:min(len(others), maxSessions-1)], 0, session{e.Session, e.SessionTotal})
	}
}

// Session returns the totals that an agent last reported for one of its sessions.
func (l *Ledger) Session(seat, id string) events.Usage {
	for _, s := range l.sessions[seat] {
		if s.ID == id {
			return s.Total
		}
	}
	return events.Usage{}
}

// Used returns what a seat, or the company for "", used in the window that contains at.
func (l *Ledger) Used(seat string, w Window, at time.Time) (used events.Usage) {
	for day, next := w.dates(dateOf(at, l.zone)); day < next; day++ {
		used = add(used, l.days[day][seat])
	}
	return used
}

// Gauges compares the caps of a seat, or of the company for "", with what was used.
func (l *Ledger) Gauges(seat string, caps []Cap, at time.Time) []Gauge {
	gauges := make([]Gauge, len(caps))
	for i, c := range caps {
		_, until := c.Window.Bounds(at, l.zone)
		gauges[i] = Gauge{Cap: c, Seat: seat, Used: c.Unit.Of(l.Used(seat, c.Window, at)), Until: until}
	}
	return gauges
}
