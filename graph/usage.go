package graph

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

// usageReader reads the counters of USAGE. Only Statements asks the broker.
type usageReader interface {
	Statements(ctx context.Context, q budget.Query) ([]budget.Statement, error)
	Gauges(seat string) ([]budget.Gauge, error)
	Overview() (o budget.Overview, known bool)
}

// Usage lists what the company and its seats used in one window.
func (q queryResolver) Usage(ctx context.Context, handle *string, window *model.UsageWindow, at *time.Time) ([]*model.Usage, error) {
	return q.usage(ctx, handle, window, budget.Query{At: at})
}

func (q queryResolver) usage(ctx context.Context, handle *string, window *model.UsageWindow, query budget.Query) ([]*model.Usage, error) {
	if window != nil {
		query.Window = map[model.UsageWindow]budget.Window{model.UsageWindowWeek: budget.Week, model.UsageWindowMonth: budget.Month}[*window]
	}
	if handle != nil {
		if err := token("handle", *handle); err != nil {
			return nil, err
		}
		query.Seat = *handle
	}
	if q.deps.Usage == nil {
		return nil, model.Unavailablef("usage is counted by running nodes; ask one of them")
	}
	statements, err := q.deps.Usage.Statements(ctx, query)
	if errors.Is(err, budget.ErrExpired) {
		return nil, &model.Error{Code: model.BeforeHistory, Message: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	statements = visible(ctx, statements, func(s budget.Statement) string { return s.Seat }) // the company's has no seat
	used := func(s budget.Statement) bool { return s.Used != (events.Usage{}) }
	if handle != nil && !slices.ContainsFunc(statements, used) { // a misspelt handle must not look like an idle seat
		if err := q.addressed(ctx, *handle); err != nil {
			return nil, err
		}
	}
	out := make([]*model.Usage, len(statements))
	for i, s := range statements {
		out[i] = usageOf(s)
	}
	return out, nil
}

func usageOf(s budget.Statement) *model.Usage {
	caps := &model.UsageCaps{}
	for _, g := range s.Gauges {
		switch g.Unit {
		case budget.Tokens:
			caps.Tokens = &g.Limit
		case budget.Turns:
			caps.Turns = &g.Limit
		case budget.USD:
			dollars := g.Unit.Float(g.Limit)
			caps.Usd = &dollars
		}
	}
	u := s.Used
	return &model.Usage{
		Handle: text(s.Seat), From: s.From, Until: s.Until, Timezone: s.From.Location().String(),
		Tokens: u.Tokens(), InputTokens: u.Input, CachedTokens: u.Cached, OutputTokens: u.Output, Usd: budget.USD.Float(u.MicroUSD),
		Turns: u.Turns, UnpricedTokens: u.Unpriced, Unreported: u.Unreported, Caps: caps, Exhausted: budget.Binding(s.Gauges) != nil,
		Reflection: reflectionOf(s.Reflection),
	}
}

func reflectionOf(r budget.Reflection) *model.ReflectionUsage {
	if r.Unknown {
		return nil
	}
	u := r.Used
	return &model.ReflectionUsage{Tokens: u.Tokens(), Usd: budget.USD.Float(u.MicroUSD), UnpricedTokens: u.Unpriced, Unreported: u.Unreported}
}

// BudgetWait names the cap that keeps a seat from working.
func (s seatResolver) BudgetWait(_ context.Context, seat *model.Seat) (*string, error) {
	if s.deps.Usage == nil {
		return nil, nil
	}
	gauges, err := s.deps.Usage.Gauges(seat.Handle)
	if err != nil {
		return text("whether its budget has room is unknown: " + err.Error()), nil
	}
	if g := budget.Binding(gauges); g != nil {
		return text(g.Why()), nil
	}
	return nil, nil
}

// maxLimitsReached is how many caps, and how many loops, the fleet lists.
const maxLimitsReached = 10

// LimitsReached lists exhausted caps and stopped loops.
func (f fleetResolver) LimitsReached(context.Context, *model.Fleet) ([]*model.LimitReached, error) {
	if f.deps.Usage == nil {
		return nil, nil
	}
	o, known := f.deps.Usage.Overview()
	if !known {
		return nil, nil
	}
	reached := []*model.LimitReached{}
	for _, g := range o.Gauges {
		if g.Exhausted() && len(reached) < maxLimitsReached {
			reached = append(reached, &model.LimitReached{Seats: strings.Fields(g.Seat), Why: g.Why()})
		}
	}
	for _, l := range o.Loops[:min(len(o.Loops), maxLimitsReached)] {
		why := "a mail loop among " + strings.Join(l.Seats, ", ") + " was stopped at " + l.At.UTC().Format(time.RFC3339)
		reached = append(reached, &model.LimitReached{Seats: l.Seats, Why: why})
	}
	return reached, nil
}

// usageCosts prices the fields that read every seat.
func usageCosts(c *generated.ComplexityRoot) {
	c.Query.Usage = func(child int, _ *string, _ *model.UsageWindow, _ *time.Time) int {
		return times(child, 100) + costMail
	}
	c.Fleet.LimitsReached = func(child int) int { return child + costReply }
}
