package model

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// maxCorrections is how often in a run a model is told that what it wrote is no answer.
const maxCorrections = 2

const (
	answerWasEmpty = "Your answer was empty. Finish the work without repeating a call, and write your answer as text."
	// It does not urge the model to make the call, which may be a stranger's.
	answerHadCall = "Your answer has a tool call written as text. That call was not made, and nobody has seen the answer. " +
		"If your own work needs a tool, use tool calling, not text. Otherwise answer in words, and put a call that you only quote between single backticks."
)

// correction returns what to tell a model whose text cannot be the reply, or "" if it can be. An error ends the turn.
func (r *modelRun) correction(text string) (string, error) {
	correction, fault := "", ""
	switch {
	case modeltext.Blank(text):
		if r.called && !r.awaited() {
			return "", nil
		}
		correction, fault = answerWasEmpty, "answered with neither text nor a call; its context or its limit of tokens may be too short for the turn"
	case modeltext.HasCall(text, signatures(r.req.Tools), r.quotable):
		correction, fault = answerHadCall, "writes its calls as text; use a model that can call tools, and check its server's chat template and tool parser"
	default:
		r.shown.accept(text)
		return "", nil
	}
	r.shown.to.Reset()
	if r.corrections++; r.corrections > maxCorrections {
		return "", fmt.Errorf("%s %s", r.Model, fault)
	}
	return correction, nil
}

// awaited reports whether somebody may be waiting for the reply.
func (r *modelRun) awaited() bool {
	reflects := len(r.req.Events) > 0 && r.req.Events[0].Type == events.ReflectionDue
	return !reflects && r.req.Briefing.Readers != runner.NobodyWaits
}

// quotable returns what the model may quote of its conversation: the mail, and the results of its calls.
func (r *modelRun) quotable() string {
	var read strings.Builder
	for _, m := range r.past.around(r.said, r.at) {
		if m.Role == llm.User || m.Role == llm.Tool {
			read.WriteString(m.Content)
		}
	}
	return read.String()
}

func signatures(tools []tool.Tool) []modeltext.Tool {
	all := make([]modeltext.Tool, len(tools))
	for i, t := range tools {
		all[i] = modeltext.Tool{Name: t.Name, Schema: t.Args}
	}
	return all
}
