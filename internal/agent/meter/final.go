package meter

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// FinalUsage answers as a Meter did when a history ended. It is safe for concurrent use.
type FinalUsage struct {
	ledger  *budget.Ledger
	company company.Company
	end     time.Time
	err     error // why USAGE could not be folded
}

// FoldFinal folds all of USAGE from a store that no longer changes. If that fails, so does every read.
func FoldFinal(ctx context.Context, store broker.Store, c company.Company, end time.Time) *FinalUsage {
	u := &FinalUsage{ledger: budget.NewLedger(c.Location()), company: c, end: end}
	for msg, err := range follow.Read(ctx, store.Stream(events.StreamUsage), follow.Span{From: 1, To: follow.End}) {
		if err != nil {
			u.err = err
			break
		}
		if msg.Foreign() {
			continue
		}
		r, err := events.Decode(store.Subjects(), msg)
		if err != nil {
			u.err = errors.Join(events.ErrUnavailable, err)
			break
		}
		u.ledger.Apply(r.Event, r.At)
	}
	return u
}

// Statements is Meter.Statements.
func (u *FinalUsage) Statements(_ context.Context, q budget.Query) ([]budget.Statement, error) {
	if u.err != nil {
		return nil, u.err
	}
	return u.ledger.Answer(q, u.company.Budgets(), u.end)
}

// Gauges is Meter.Gauges.
func (u *FinalUsage) Gauges(seat string) ([]budget.Gauge, error) {
	gauges := gaugesOf(u.ledger, u.company, seat, u.end)
	if len(gauges) > 0 && u.err != nil {
		return nil, u.err
	}
	return gauges, nil
}

// Overview is Meter.Overview.
func (u *FinalUsage) Overview() (o budget.Overview, known bool) {
	return overviewOf(u.ledger, u.company, u.end), u.err == nil
}
