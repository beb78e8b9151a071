package turn

import (
	"errors"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// The methods here are optional interfaces of a Runner. Callers ask for them, and never for a runner's type.

// Rewords reports that the agent words things differently in each run.
func (Model) Rewords() bool { return true }

// Rewords reports that the agent words things differently in each run.
func (CLI) Rewords() bool { return true }

// UsesModel reports that each run asks a language model, and so costs money.
func (Model) UsesModel() bool { return true }

// UsesModel reports that each run asks a language model, and so costs money.
func (CLI) UsesModel() bool { return true }

// Resumes reports that a run goes on from the recorded steps of an earlier attempt.
func (Model) Resumes() bool { return true }

// Instructions names the model, and returns what it is told before the turn.
func (m Model) Instructions(req Request) (model, text string) {
	if chain := m.chain(); chain != nil {
		model = chain.String()
	}
	if more := tool.Instructions(req.Tools); more != "" {
		return model, m.Task + "\n\n" + more
	}
	return model, m.Task
}

// Instructions names the agent's program, and returns what it is told before the turn.
func (c CLI) Instructions(Request) (model, text string) {
	if len(c.Kind.Program) > 0 {
		model = c.Kind.Program[0]
	}
	return model, c.Task
}

// WithTask returns the same model with another task. It has no reviewer, who judges only the first, and reads JSON, which
// such a task describes.
func (m Model) WithTask(task string) Runner {
	m.Task, m.Review, m.ChatStyle = task, "", false
	return m
}

// WithTask returns the same agent with another task.
func (c CLI) WithTask(task string) Runner {
	c.Task = task
	return c
}

// Rejected reports whether a run failed with err because of what the model was asked, and not for want of a model or
// of a budget.
func (Model) Rejected(err error) bool {
	return !errors.Is(err, errNoModel) && !errors.As(err, new(*llm.LaterError)) && !errors.As(err, new(*meter.NoRoomError))
}
