package alert_test

import (
	"context"
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
	"github.com/seat-tenure/tenure/projections"
)

func TestObserveAllowances(t *testing.T) {
	const subject = "jobs of one address at desk"
	for _, away := range []error{nil, errors.New("the broker is away")} {
		got, err := alert.Sources{
			Copy:       func(events.Stream) projections.Copy { return projections.Copy{State: projections.CopyBehind} },
			Usage:      func() (budget.Overview, bool) { return budget.Overview{}, false },
			Jobs:       func(context.Context) ([]*job.Summary, error) { return nil, nil },
			Allowances: func(context.Context) ([]string, error) { return []string{subject}, away },
		}.Observe(t.Context())
		reached, known := got[alert.Allowance]
		if _, found := reached[subject]; known != (away == nil) || found != known || !errors.Is(err, away) {
			t.Errorf("with the error %v: got %v, %v", away, got, err)
		}
	}
}
