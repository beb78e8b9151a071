package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Integration reads an integration's newest events.IntegrationJudged from the log's leader.
func (s *Shell) Integration(ctx context.Context, kind string) (r events.Recorded, found bool, err error) {
	return s.newest(ctx, events.StreamFleet, s.subjects.Integration(kind))
}

// RecordIntegration stores the result of a pass. It is refused once t has ended. A copy that arrives late can replace a
// newer result, but only until the next pass, which compares its own result with the newest record.
func (s *Shell) RecordIntegration(ctx context.Context, t Tenure, e events.IntegrationJudged) error {
	e.Epoch, e.Owner = t.Epoch, t.Owner
	return s.onTenure(ctx, t, e)
}
