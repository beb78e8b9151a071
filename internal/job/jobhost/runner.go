package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// Runner is the runner sandbox. It hands each turn's mail to the role's sandbox, and replies with the result.
type Runner struct {
	Prompt string // begins each brief; it may be empty
}

// Run implements runner.Runner.
func (r Runner) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Resume != nil && req.Events[0].Type == events.JobFinished {
		return replyToResult(req.Events[0].Data)
	}

	parts := []string{r.Prompt}
	for _, mail := range req.Events {
		parts = append(parts, taskOf(mail))
	}

	brief := paragraphs(parts...)
	switch {
	case brief == "":
		return refuseTask("The message has no text. Please describe the task.")
	case len(brief) > job.MaxText && len(req.Events) == 1: // several are refused below, and then retried one by one
		return refuseTask(fmt.Sprintf("The task is %d bytes too long. Please shorten it.", len(brief)-job.MaxText))
	}

	args, _ := plainjson.Marshal(sandboxArgs{Brief: brief}) // a string always encodes
	_, err := calls.Call(ctx, "1", nameRunSandbox, args)
	if errors.As(err, new(fullError)) {
		return refuseTask("Too many tasks are open. Please send this one again when others have ended.")
	}
	if err != nil {
		return runner.Reply{}, err
	}

	return runner.Reply{JSON: json.RawMessage("null")}, nil
}

// Traits implements runner.Runner. The turn on a job's result asks no model: all spending is in launches, which wait for
// room themselves.
func (Runner) Traits() runner.Traits { return runner.Traits{ResumesForFree: true} }

// taskOf returns the subject and text of a mail, or else all its data. Unlike a preview, it keeps what an e-mail quotes.
func taskOf(mail runner.TriggerEvent) string {
	var text string
	var fields struct {
		Subject, Quoted, Question string
		Text                      *string
	}

	switch {
	case json.Unmarshal(mail.Data, &text) == nil:
	case json.Unmarshal(mail.Data, &fields) == nil && fields.Text != nil:
		text = paragraphs(fields.Subject, *fields.Text, fields.Quoted)
	case fields.Question != "": // of another seat
		text = fields.Question
	case string(mail.Data) != "{}":
		text = string(mail.Data)
	}

	if len(mail.Attachments) > 0 {
		return paragraphs(text, "(The message has attachments, which are not available here.)")
	}

	return text
}

func paragraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return strings.TrimSpace(text) == "" }), "\n\n")
}

func replyToResult(data json.RawMessage) (runner.Reply, error) {
	var ended struct {
		Outcome     events.JobOutcome
		Why, Result string
		PullRequest string `json:"pull_request"`

		Silent, Discarded, Attachments bool
	}
	if err := json.Unmarshal(data, &ended); err != nil {
		return runner.Reply{}, fmt.Errorf("read the job's result: %w", err)
	}

	if ended.Silent { // a conversation finds its pull request in its newest replies
		return sandboxReply{Outcome: ended.Outcome, Silent: true, PullRequest: ended.PullRequest}.encode()
	}

	var note string // it stands before the output, which could hide it
	if ended.Attachments {
		note = "The attachments were not passed on to the agent. If it needs one, paste its content into a comment as text."
	}
	text := cmp.Or(paragraphs(ended.Why, note, ended.Result), "The command has ended without output.")

	return sandboxReply{Outcome: ended.Outcome, Text: text, PullRequest: ended.PullRequest, Discarded: ended.Discarded}.encode()
}

type sandboxReply struct {
	Outcome     events.JobOutcome `json:"outcome"`
	Text        string            `json:"text"`
	Silent      bool              `json:"silent,omitempty"` // see events.IsSilent
	PullRequest string            `json:"pull_request,omitempty"`
	Discarded   bool              `json:"discarded,omitempty"` // see outcome.Discarded
}

func refuseTask(text string) (runner.Reply, error) {
	return sandboxReply{Outcome: events.JobFailed, Text: text}.encode()
}

func (r sandboxReply) encode() (runner.Reply, error) {
	reply, err := plainjson.Marshal(r)
	return runner.Reply{JSON: reply}, err
}
