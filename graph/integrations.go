package graph

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
)

// Integrations reads and runs the company's integrations.
type Integrations interface {
	// Result returns the newest result and when it was recorded; the zero time if there is none.
	Result(ctx context.Context, kind string) (events.IntegrationJudged, time.Time, error)
	// RunPass runs a pass, and returns when its result is recorded.
	RunPass(ctx context.Context, kind string) error
}

var errNoIntegrations = model.Unavailablef("only a running node can tell about integrations")

// Integrations lists the company's integrations, by kind.
func (q queryResolver) Integrations(ctx context.Context) ([]*model.Integration, error) {
	if q.deps.Integrations == nil {
		return nil, errNoIntegrations
	}
	c, _ := q.deps.Company.Company()
	all := make([]*model.Integration, len(c.Integrations))
	for i, spec := range c.Integrations {
		var err error
		if all[i], err = q.integration(ctx, spec.Kind); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// RunIntegration runs a pass and waits for it.
func (m mutationResolver) RunIntegration(ctx context.Context, kind string) (*model.Integration, error) {
	if m.deps.Integrations == nil {
		return nil, errNoIntegrations
	}
	if err := token("kind", kind); err != nil {
		return nil, err
	}
	leave, err := m.operators.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := m.deps.Integrations.RunPass(ctx, kind); err != nil {
		return nil, err
	}
	return m.integration(ctx, kind)
}

func (r *resolver) integration(ctx context.Context, kind string) (*model.Integration, error) {
	e, since, err := r.deps.Integrations.Result(ctx, kind)
	if err != nil {
		return nil, err
	}
	out := &model.Integration{Kind: kind, State: string(e.State), Since: stamped(since), Why: text(e.Why), Findings: []*model.IntegrationFinding{}}
	for _, f := range e.Findings {
		out.Findings = append(out.Findings, &model.IntegrationFinding{Seat: text(f.Seat), Problem: f.Problem, Fix: text(f.Fix)})
	}
	return out, nil
}
