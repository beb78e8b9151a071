package graph

import (
	"cmp"
	"context"
	"time"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

const hoursShown = 24

// TurnsByHour reads one counter for each hour, however many turns there were.
func (s seatResolver) TurnsByHour(ctx context.Context, seat *model.Seat) (all []*model.HourTurns, _ error) {
	newest := s.deps.present().UTC().Truncate(time.Hour)
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) error {
		for ago := hoursShown - 1; ago >= 0; ago-- {
			from := newest.Add(-time.Duration(ago) * time.Hour)
			n, err := reader.TurnsInHour(seat.Handle, from)
			if err != nil {
				return err
			}
			all = append(all, &model.HourTurns{From: from, Turns: n})
		}
		return nil
	})
	return all, err
}

// Prompt reads the revision in force.
func (s seatResolver) Prompt(_ context.Context, seat *model.Seat) (*string, error) {
	if s.deps.Company == nil {
		return nil, model.Unavailablef("only a running node shows prompts; read the company document")
	}
	c, _ := s.deps.Company.Company()
	role, _ := c.Role(seat.Handle)
	if prompt, is := role.Runner.Settings().(string); is && role.Runner.Traits().Relays {
		return text(prompt), nil
	}

	return text(cmp.Or(role.Runner.Model.Prompt, role.Runner.Agent.Prompt)), nil
}

func seatWorkCosts(c *generated.ComplexityRoot) {
	c.Seat.TurnsByHour = func(child int) int { return hoursShown * child }
	c.Seat.Prompt = func(int) int { return costLogRead }
}
