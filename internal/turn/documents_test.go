package turn_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestDocumentsAreChosenByTheMailThatBeganTheWork(t *testing.T) {
	asked := turn.TriggerEvent{Type: events.ExternalNotification, Data: []byte(`"asked"`)}
	for name, c := range map[string]struct {
		req  turn.Request
		err  error
		want string
	}{
		"mail":         {turn.Request{Events: []turn.TriggerEvent{asked}}, nil, `["asked"]`},
		"a job's end":  {turn.Request{Events: []turn.TriggerEvent{{Type: events.JobFinished, Data: []byte(`"made"`)}}, Resume: &turn.Resume{Events: []turn.TriggerEvent{asked}}}, nil, `["asked"]`},
		"a reflection": {turn.Request{Events: []turn.TriggerEvent{{Type: events.ReflectionDue}}}, nil, ``},
		"no estate":    {turn.Request{Events: []turn.TriggerEvent{asked}}, events.ErrUnavailable, `null`},
	} {
		w := &turn.Worker{Log: slog.New(slog.DiscardHandler), Documents: func(_ context.Context, _ string, mail []json.RawMessage) (json.RawMessage, error) {
			echo, _ := json.Marshal(mail)
			return echo, c.err
		}}
		opened := &turn.Turn{Request: c.req}
		turn.OpenDocuments(w, t.Context(), opened)
		if string(opened.Documents) != c.want {
			t.Errorf("%s: got %s, want %s", name, opened.Documents, c.want)
		}
	}
}
