package turn_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestDocumentsAreChosenByTheMailThatBeganTheWork(t *testing.T) {
	asked := runner.TriggerEvent{Type: events.ExternalNotification, Data: []byte(`"asked"`)}
	for name, c := range map[string]struct {
		req  runner.Request
		err  error
		want string
	}{
		"mail":         {runner.Request{Events: []runner.TriggerEvent{asked}}, nil, `["asked"]`},
		"a job's end":  {runner.Request{Events: []runner.TriggerEvent{{Type: events.JobFinished, Data: []byte(`"made"`)}}, Resume: &runner.Resume{Events: []runner.TriggerEvent{asked}}}, nil, `["asked"]`},
		"a reflection": {runner.Request{Events: []runner.TriggerEvent{{Type: events.ReflectionDue}}}, nil, ``},
		"no estate":    {runner.Request{Events: []runner.TriggerEvent{asked}}, events.ErrUnavailable, `null`},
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
