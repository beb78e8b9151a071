package notify

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// soFar is only for the page, because a notice may be quoted to an agent.
type soFar struct {
	Totals        []job.Total
	TotalsUnknown bool
	Earlier       []string // oldest first
	EarlierNote   string   // why Earlier may not be all
}

func (s *Service) soFar(ctx context.Context, c company.Company, g grant) *soFar {
	var read job.SoFar
	if j, err := s.record(ctx, g.wait); err == nil {
		read = s.Explainer(g.person).SoFar(ctx, j)
	}

	shown := &soFar{Totals: read.Totals, TotalsUnknown: read.Totals == nil, Earlier: earlierLines(read.EarlierCalls, c.Timezone)}
	switch {
	case c.Retention().Turns == 0:
		shown.EarlierNote = "They are not on record."
	case read.EarlierCalls == nil:
		shown.EarlierNote = "The earlier calls are not known."
	case read.MoreEarlierCalls:
		shown.EarlierNote = "This list may be incomplete."
	}

	return shown
}

// earlierLines describes each call in a line. The arguments come last, because a stranger may have chosen them.
func earlierLines(calls []job.EarlierCall, timezone string) (all []string) {
	for _, c := range calls {
		line := localTime(c.At, timezone) + ", " + c.Outcome
		if c.Outcome == string(events.CallUnknown) {
			line += " (it may have been made)"
		}
		if c.Arguments != "" {
			line += ": " + c.Arguments
		}
		all = append(all, line)
	}
	return all
}
