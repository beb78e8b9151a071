package steps_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// dense has a message at each position up to 100,000, and one more at 10,000,000.
type dense struct {
	steps.Stream
	reads *int
}

func (dense) Last(context.Context, string) (events.Message, error) {
	return events.Message{Seq: 10_000_000}, nil
}

func (d dense) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	*d.reads++
	if from > 100_000 {
		return d.Last(ctx, filter)
	}
	return events.Message{Seq: from}, nil
}

func TestListGivesUpAWindowThatIsTooFull(t *testing.T) {
	var reads int
	subjects, _ := events.NewSubjects("acme")
	r := steps.Reader{Stream: dense{reads: &reads}, Subjects: subjects}
	if _, next, err := r.List(t.Context(), steps.Query{}); err != nil || next == 0 || reads > 60_000 {
		t.Errorf("one call read %d messages, and its next page is at %d (%v)", reads, next, err)
	}
}
