package memory

import (
	"context"
	"math"
	"slices"

	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const DropsAtOnce = dropsAtOnce

// Render is how episodes keep JSON.
var Render = render

// Submit hands the writer a change that is known already, as the code that does not go through seat.change would.
func (c *Scratch) Submit() error {
	_, err := c.s.submit(&change{decide: func(*knowledge.Seat) (knowledge.Change, bool, error) { return knowledge.Change{}, true, nil }})
	return err
}

// DropMerged carries out, for the one seat, a plan that drops all merged episodes and then their summaries.
func (m *Memories) DropMerged(ctx context.Context) error {
	s, plan := m.all()[0], learning.Upkeep{Below: math.MaxInt64}
	var now *knowledge.Seat
	s.ask(func(k *knowledge.Seat) { now = k.Copy() })
	for _, merged := range now.Merged() {
		plan.Drop = append(plan.Drop, merged.Into.ID)
	}
	for _, merged := range now.Merged() {
		plan.Drop = slices.Insert(plan.Drop, 0, merged.ID)
	}
	return s.drop(ctx, now, plan)
}
