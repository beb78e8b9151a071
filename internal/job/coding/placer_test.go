package coding_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/coding"
)

func TestPlacingNeedsRoomAndACustomer(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(`company: {name: A}
roles: [{handle: dev, runner: {exec: [a]}, confine: bwrap, network: none, sandbox: {command: [a], model_provider: openai}}]`))
	if err != nil {
		t.Fatal(err)
	}

	for chain, want := range map[string]struct {
		tokens  int64
		unknown error
		stored  events.JobState
	}{
		"launched": {1, nil, events.JobRunning},
		"used up":  {0, nil, events.JobStuck},
		"unknown":  {0, errors.New("no leader"), ""},
		"hers":     {1, nil, ""},
	} {
		seat := &oneJob{j: job.Enqueue(job.Record{Kind: events.JobSandbox, Spec: c.Roles[0].Sandbox, Baggage: events.Baggage{Chain: chain}}, time.Now())}
		seat.launcher(t.Context(), &coding.Deps{
			Company:   func() company.Company { return c },
			MayLaunch: func(context.Context, string) error { return nil },
			Room: func(context.Context, job.Record) (budget.Headroom, error) {
				return budget.Headroom{Tokens: want.tokens, MicroUSD: 1}, want.unknown
			},
		}, 0).PlaceOnce(t.Context())

		if seat.last.State != want.stored {
			t.Errorf("%s: stored %+v", chain, seat.last)
		}
	}
}
