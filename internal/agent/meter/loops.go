package meter

import (
	"context"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Guard returns a sender that refuses mail whose chain has reached the loop limit. Answers and resumes bypass it.
func (m *Meter) Guard(send func(context.Context, events.Mail) error) func(context.Context, events.Mail) error {
	return func(ctx context.Context, mail events.Mail) error {
		if err := m.admitMail(ctx, mail); err != nil {
			return err
		}
		return send(ctx, mail)
	}
}

func (m *Meter) admitMail(ctx context.Context, mail events.Mail) error {
	chain, hops := mail.Baggage.Chain, mail.Baggage.Hops
	if hops <= budget.FreeHops && mail.Questions.Job == "" { // a job's questions multiply at each hop, and their answers add none
		return nil
	}
	c, _ := m.company()
	limit := c.LoopLimitOrDefault()
	if limit == 0 {
		return nil
	}
	loop, refused := m.extend(ctx, events.ChainExtended{Handle: mail.Source, Chain: chain, Mail: mail.ID, To: mail.Handle, Limit: limit})
	if !refused {
		return nil
	}
	seats := strings.Join(loop.Seats, ", ")
	if m.raise(alarm{name: "loop", about: chain}, time.Hour) {
		m.log.Error("mail_loop", "seats", seats, "chain", chain, "limit", limit,
			"do", "tell these seats when to stop writing to each other, or raise company.loop_limit")
	}
	return errcode.New(errcode.MailLoop, "mail_loop: one message has caused more than %d others among %s; send no more, and end the turn", limit, seats)
}

// extend asks for a place in a chain. The order of USAGE decides, so the limit is exact across nodes. If USAGE does not
// answer, the node counts its own mail: a loop still ends, and mail still flows.
func (m *Meter) extend(ctx context.Context, e events.ChainExtended) (loop budget.Loop, refused bool) {
	m.outbox.put(e, false)
	if m.sync(ctx, func(l *budget.Ledger, _ company.Company, _ time.Time) { loop, refused = l.Refused(e) }) == nil {
		return loop, refused
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.local.Apply(e, time.Now())
	return m.local.Refused(e)
}
