package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// StoreJobPart stores a part of a job unless it is there already. It needs no fence: a part is named by its
// content, and means nothing until a record refers to it.
func (s *Shell) StoreJobPart(ctx context.Context, t Tenure, p events.JobPartStored) error {
	if _, _, err := s.row(ctx, t, p, &events.Check{}); err != nil && !recorded(err) {
		return err
	}
	return nil
}
