package jobstore

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// Context is the stored form of a job's context: what the agent resumes from.
type Context struct {
	runner.Resume
	Conversation json.RawMessage `json:"messages,omitempty"`
}

// Background returns the text of the mail that began the work of j, and what the agent said as it suspended. Either may
// be "". It fails with events.ErrNotFound once the job has ended.
func (r Reader) Background(ctx context.Context, j job.Record) (request, reason string, _ error) {
	var s Context
	data, err := r.Load(ctx, j, j.Context)
	if err != nil || json.Unmarshal(data, &s) != nil {
		return "", "", err
	}
	if len(s.Events) > 0 {
		request = job.Words(s.Events[len(s.Events)-1].Data)
	}
	var said []struct{ Role, Content string }
	_ = json.Unmarshal(s.Conversation, &said) // only a model has one
	for _, m := range slices.Backward(said) {
		if m.Role == "user" {
			break
		}
		if m.Role == "assistant" && strings.TrimSpace(m.Content) != "" {
			return request, m.Content, nil
		}
	}
	return request, job.Words(s.State), nil
}
