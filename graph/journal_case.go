package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
)

// JournalCase writes a program's turn as a cases file. No other field has the whole answers of its model.
func (q queryResolver) JournalCase(ctx context.Context, handle, eventID string) (*string, error) {
	attempts, err := q.settledAttemptsAt(ctx, handle, eventID)
	if err != nil || !cases.Journaled(attempts) {
		return nil, err
	}
	doc, err := cases.ExportRecord(eventID, attempts)
	if err != nil {
		return nil, &model.Error{Code: model.Refused, Message: "the turn cannot be written as a case: " + err.Error()}
	}

	return new(string(doc)), nil
}
