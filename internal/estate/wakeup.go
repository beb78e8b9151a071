package estate

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

// Refresh is a turn.RefreshFunc for the wake-ups and reminders of tasks, which may wait long for their turn.
func (s *Service) Refresh(ctx context.Context, mail events.Mail) (data json.RawMessage, outdated string) {
	w, ok := records.WakeUpOf(mail)
	if !ok || !s.On() {
		return mail.Data, ""
	}
	res, err := s.route(ctx, records.Request{Method: records.Get, Kind: events.EstateTask, ID: w.Task})
	if err != nil { // the agent's claim still tells
		return mail.Data, ""
	}
	return w.Refresh(res)
}
