package graph

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// The answers in this file stay short however many seats the company has.

const maxUsageDays = 90 // within events.UsageRetention

// UsageByDay lists what the company or a seat used on each of the last days.
func (q queryResolver) UsageByDay(ctx context.Context, handle *string, days *int) ([]*model.Usage, error) {
	n := *cmp.Or(days, new(30))
	if n < 1 || n > maxUsageDays {
		return nil, model.Badf("days", "%d is not between 1 and %d", n, maxUsageDays)
	}
	return q.usage(ctx, handle, nil, budget.Query{Series: n})
}

// TopUsage lists the company, and the seats that are nearest to a cap or used most.
func (q queryResolver) TopUsage(ctx context.Context, window *model.UsageWindow, at *time.Time, first *int) ([]*model.Usage, error) {
	size, err := pageSize(first, 20)
	if err != nil {
		return nil, err
	}
	all, err := q.Usage(ctx, nil, window, at)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(all[1:], func(a, b *model.Usage) int {
		return cmp.Or(cmp.Compare(fullest(b), fullest(a)), cmp.Compare(b.Usd, a.Usd), cmp.Compare(b.Tokens, a.Tokens), cmp.Compare(b.Turns, a.Turns))
	})
	return all[:min(len(all), size+1)], nil
}

// fullest returns the largest share of a cap that is used.
func fullest(u *model.Usage) float64 {
	return max(shareOfCap(u.Usd, u.Caps.Usd), shareOfCap(u.Tokens, u.Caps.Tokens), shareOfCap(u.Turns, u.Caps.Turns))
}

func shareOfCap[N int64 | float64](used N, limit *N) float64 {
	switch {
	case limit == nil:
		return 0
	case used >= *limit:
		return 1
	}
	return float64(used) / float64(*limit)
}

// NextSchedules lists the schedules that are due soonest.
func (q queryResolver) NextSchedules(ctx context.Context, first *int) ([]*model.SeatSchedule, error) {
	size, err := pageSize(first, 5)
	if err != nil {
		return nil, err
	}
	if q.deps.Schedules == nil {
		return nil, model.Unavailablef("only a running node lists schedules")
	}
	type due struct {
		at       time.Time
		handle   string
		schedule *company.Schedule
	}
	var all []due
	c, _ := q.deps.Company.Company()
	now := q.deps.present()
	for _, role := range c.Roles {
		for i, s := range role.Schedules {
			times, err := schedule.Timetable(s.Timing)
			if err != nil {
				return nil, err
			}
			all = append(all, due{times.Next(now), role.Handle, &role.Schedules[i]})
		}
	}
	slices.SortStableFunc(all, func(a, b due) int { return a.at.Compare(b.at) })
	out := make([]*model.SeatSchedule, min(size, len(all)))
	for i := range out {
		if out[i], err = q.seatSchedule(ctx, all[i].handle, *all[i].schedule); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func overviewCosts(c *generated.ComplexityRoot) {
	c.Query.UsageByDay = func(child int, _ *string, days *int) int { return listCost(child, days, 30) + costMail }
	c.Query.TopUsage = func(child int, _ *model.UsageWindow, _ *time.Time, first *int) int {
		return listCost(child, first, 20) + costMail
	}
	c.Query.NextSchedules = func(child int, first *int) int { return listCost(child+costLogRead, first, 5) + costMail }
}
