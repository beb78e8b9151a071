package graph

import (
	"cmp"
	"context"
	"time"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

// A period includes since and excludes until, so that adjacent periods share nothing. Nil is no limit.
type period struct{ since, until *time.Time }

func (p period) check() error {
	if p.since != nil && p.until != nil && !p.since.Before(*p.until) {
		return model.Badf("until", "%s is not after since, %s; write a later time", inWords(*p.until), inWords(*p.since))
	}
	return nil
}

func (p period) has(t time.Time) bool {
	return (p.since == nil || !t.Before(*p.since)) && (p.until == nil || t.Before(*p.until))
}

// positions returns the part of a stream that a page is taken from: from one position to before another, with 0 for no
// limit. cursor is where the page before it ended, or 0. firstAt finds the position at which a time begins.
func (p period) positions(cursor uint64, firstAt func(time.Time) (uint64, error)) (from, before uint64, err error) {
	if p.since != nil {
		from, err = firstAt(*p.since)
	}
	if p.until != nil && err == nil {
		before, err = firstAt(*p.until)
	}
	if before == 0 || cursor > 0 && cursor < before {
		before = cursor
	}
	return from, before, err
}

// recordsIn is period.positions for the record of turns.
func (d *Deps) recordsIn(ctx context.Context, p period, cursor uint64) (from, before uint64, err error) {
	return p.positions(cursor, func(t time.Time) (uint64, error) { return d.Records.FirstAt(ctx, t) })
}

// recordsBegin returns when the record of turns begins, if a period names an earlier time. Otherwise an expired period
// would look like one in which nothing happened.
func (d *Deps) recordsBegin(ctx context.Context, p period) (*time.Time, error) {
	earliest := cmp.Or(p.since, p.until)
	if earliest == nil {
		return nil, nil
	}

	begin, err := d.Records.Begin(ctx)
	if begin.IsZero() {
		begin = d.present()
	}
	if err != nil || !earliest.Before(begin) {
		return nil, err
	}

	return &begin, nil
}

// periodCosts prices each list as its sibling without a period, and adds the search for the period's ends.
func periodCosts(c *generated.ComplexityRoot) {
	const search = 2 * 32 * costLogRead
	c.Query.TurnsBetween = func(child int, _, _ *time.Time, _, _, _ *string, first *int, _ *string) int {
		return c.Query.Turns(child, nil, nil, nil, first, nil) + search
	}
	c.Query.AttemptsBetween = func(child int, _, _ *time.Time, _, _ *string, _ *bool, first *int, _ *string) int {
		return c.Query.Attempts(child, nil, nil, nil, first, nil) + search
	}
	c.Query.JobsBetween = func(child int, _, _ *time.Time, _, _ *string, _ *model.JobKind, _ []model.JobState, first *int, _ *string) int {
		return c.Query.Jobs(child, nil, nil, nil, nil, first, nil)
	}

	c.Query.CallsBetween = func(child int, _, _ *time.Time, _ string, _ []model.CallOutcome, first *int, _ *string) int {
		return listCost(child+costLogRead, first, 50) + costMail + search // it may read many records for few
	}
	c.RecordedCall.Arguments = func(int) int { return costReply / 4 }
	c.RecordedCall.Result = c.RecordedCall.Arguments
}
