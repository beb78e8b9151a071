package jobstore

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Context is the stored form of a job's context: what the agent resumes from.
type Context struct {
	runner.Resume
	Conversation json.RawMessage `json:"messages,omitempty"`
	Repeats      Repeats         `json:"repeats,omitzero"`
	Waits        int             `json:"waits,omitempty"` // how many timers the work has had
}

// Repeats is what the rule for repeats needs when the work goes on; see tool.Earlier.
type Repeats struct {
	Open      []OpenCall `json:"open,omitempty"`
	Requested string     `json:"requested,omitempty"` // the tool.SameCall of the call that waits for approval
	Doubted   bool       `json:"doubted,omitempty"`   // that call waits only because it may be a repeat
	Anew      bool       `json:"anew,omitempty"`      // the agent may begin its work anew

	Rerun    *runner.Rerun `json:"rerun,omitempty"` // nil if the agent is to read the job's result
	Wording  tool.Wording  `json:"denials,omitempty"`
	IfDenied *tool.Denial  `json:"if_denied,omitempty"` // nil if a denial only refuses the call
}

// OpenCall is the stored form of an open call.
type OpenCall struct {
	tool.Past
	Same     string `json:"same"`
	Unlisted bool   `json:"unlisted,omitempty"`
}

// Calls returns the open calls.
func (r Repeats) Calls() (open []tool.Past) {
	for _, c := range r.Open {
		c.Past.Same = c.Same
		c.Past.Unlisted = c.Unlisted
		open = append(open, c.Past)
	}

	return open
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
