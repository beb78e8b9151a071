package meter

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// bytesPerToken is a rough figure for text in the models' tokenizers.
const bytesPerToken = 4

// Work says whom an attempt is for.
type Work struct {
	Party   allowance.Party
	Begun   bool   // it continues work that was admitted before
	Resumed bool   // it does so after a job or a question
	Run     string // names the attempt in the turn's record; "" for none
}

// pending is what an attempt for a party is about to spend. It counts against the allowance until the ledger has it,
// or many turns that start at once would each find room.
type pending struct {
	party allowance.Party
	seat  string
	usage events.Usage
}

// owners returns the seats whose caps a party's work on a seat counts against; "" is the company.
func owners(party allowance.Party, seat string) []string {
	return slices.Compact([]string{seat, party.Seat, ""})
}

// Allows returns the allowance that a party has used up at the seat that it writes to, as far as this node has read, or
// nil. It does not wait, and does not replace the check before each turn.
func (m *Meter) Allows(party allowance.Party) (refused *allowance.Refusal) {
	m.peek(0, func(l *budget.Ledger, c company.Company, now time.Time) {
		refused = m.overAllowance(l, c, now, Work{Party: party}, party.Seat, events.Usage{}, anyCap)
	})
	m.report(refused)
	return refused
}

func (m *Meter) report(refused *allowance.Refusal) {
	if refused != nil && m.Report != nil {
		m.Report(refused)
	}
}

// Expect returns a *NoRoomError unless the party's allowance has room for sending that many bytes of text to a model.
// A cost is known only afterwards, and one request can be larger than a whole cap.
func (a *Attempt) Expect(bytes int) error {
	if a == nil || a.work.Party.IsZero() {
		return nil
	}
	c, _ := a.m.company()
	if !usesModel(c, a.seat) {
		return nil
	}

	var ofModel *budget.Price
	role, _ := c.Role(a.seat)
	if models := role.Runner.Models(); len(models) > 0 {
		ofModel = models[0].Price
	}

	more := events.Usage{Input: int64(bytes / bytesPerToken)}
	a.mu.Lock()
	if price := cmp.Or(ofModel, a.tally.Price).For(more.Input); price != nil {
		more.MicroUSD = int64(float64(more.Input) * price.Input)
	}
	a.mu.Unlock()
	err := a.reserve(a.work, more, stepCap)
	if err != nil {
		a.change(func() { a.open = a.open && !a.admitted }) // before its first step, no figures are due
	}
	return err
}

// reserve returns a *NoRoomError unless the allowances of the caps that apply have room for more. If they have, more is
// pending until the ledger has the attempt's figures.
func (a *Attempt) reserve(w Work, more events.Usage, applies func(budget.Cap) bool) error {
	m := a.m
	if w.Party.IsZero() || !m.capped(a.seat, applies) && !m.capped(w.Party.Seat, applies) {
		return nil
	}

	c, _ := m.company()
	if role, _ := c.Role(a.seat); w.Resumed && role.Runner.Traits().Relays { // the result is paid for, and its reply costs nothing
		return nil
	}

	var refused *allowance.Refusal
	behind := m.peek(0, func(l *budget.Ledger, c company.Company, now time.Time) {
		refused = m.overAllowance(l, c, now, w, a.seat, more, applies)
		if refused == nil {
			m.pending[a.id] = pending{w.Party, a.seat, budget.Sum(m.pending[a.id].usage, more)}
		}
	})
	m.report(refused)
	switch {
	case behind != nil:
		return unknown(errBehind)
	case refused != nil:
		return &NoRoomError{Why: refused.Error(), Exhausted: true, Allowance: refused}
	}
	return nil
}

// overAllowance returns the first allowance that has no room for more, or nil. The caller holds mu.
func (m *Meter) overAllowance(l *budget.Ledger, c company.Company, now time.Time, w Work, seat string, more events.Usage,
	applies func(budget.Cap) bool,
) *allowance.Refusal {
	entry, _ := c.Role(w.Party.Seat)
	for _, owner := range owners(w.Party, seat) {
		for _, limit := range capsOf(c, owner) {
			if !applies(limit) {
				continue
			}
			own, pool := l.UsedFor(owner, w.Party, limit.Window, now)
			for _, p := range m.pending {
				if p.party.Who() == w.Party.Who() && slices.Contains(owners(p.party, p.seat), owner) {
					own = budget.Sum(own, p.usage)
				}
				if w.Party.Anonymous() && p.party.Anonymous() && (owner == p.seat || owner == "") {
					pool = budget.Sum(pool, p.usage)
				}
			}
			refused := entry.Allowance.Check(allowance.Request{
				Party: w.Party, Resource: allowance.Resource(limit.Unit.String()), Capacity: limit.Limit, Begun: w.Begun,
				Own: limit.Unit.Of(own), Pool: limit.Unit.Of(pool), More: max(1, limit.Unit.Of(more)), Sole: c.OnlyForStrangers(owner, entry),
			})
			if refused != nil {
				return refused
			}
		}
	}
	return nil
}

// booked takes out of an attempt's pending usage what the ledger has with this record. The caller holds mu.
func (m *Meter) booked(e events.UsageCharged) {
	p, found := m.pending[e.Attempt]
	if !found {
		return
	}
	p.usage.Turns = 0
	if e.Total.Tokens() > 0 {
		p.usage = events.Usage{}
	}
	m.pending[e.Attempt] = p
}

// release ends what the attempt has pending.
func (a *Attempt) release() {
	if a.work.Party.IsZero() {
		return
	}
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	delete(a.m.pending, a.id)
}
