package jobhost_test

import (
	"context"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/turn"
)

type lastCompletion struct {
	turn.Ledger
	events.TurnCompleted
}

func (l *lastCompletion) Complete(_ context.Context, _ commands.Tenure, c events.TurnCompleted) error {
	l.TurnCompleted = c
	return nil
}

// After a crash the job writes the completion of the turn that began it. Lists of conversations take the customer from it.
func TestJobCompletesItsMailWithTheSender(t *testing.T) {
	t.Parallel()
	ledger := &lastCompletion{}
	deps := jobhost.Deps{Worker: &turn.Worker{Ledger: ledger}}
	j := job.Record{Sender: "email:ada@example.org", Mail: []events.JobMail{{EventIDs: []string{"first"}}, {EventIDs: []string{"an answer"}}}}
	for n, want := range [][]string{{j.Sender}, nil} {
		err := deps.Perform(t.Context(), commands.Tenure{}, j, job.Effect{Kind: job.Complete, N: n})
		if err != nil || !slices.Equal(ledger.Detail.From, want) {
			t.Errorf("mail %d is from %q, want %q (%v)", n, ledger.Detail.From, want, err)
		}
	}
}
