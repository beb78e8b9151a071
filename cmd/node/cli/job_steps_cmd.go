package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// stepsEvery is the pause between two questions about a job's steps. Its holder copies them every two seconds.
const stepsEvery = 500 * time.Millisecond

const jobStepFields = `attempt number kind at took model text tool callId input output error outcome ` + stepUsageFields + ` cut redacted`

const jobStepsQuery = `query($id: ID!, $after: String) { jobSteps(id: $id, after: $after) { steps { ` + jobStepFields + ` } cursor more ended unrecorded } }`

type jobStep struct {
	model.TurnStep
	Revision     unselected `json:"revision,omitzero"`
	ResumedSteps unselected `json:"resumedSteps,omitzero"`
	Approved     unselected `json:"approved,omitzero"`
	Replayed     unselected `json:"replayed,omitzero"`
}

type jobStepsPage struct {
	Steps       []jobStep
	Cursor      *string
	More, Ended bool
	Unrecorded  *string
}

// withSteps gives `job show` the flags that print a job's steps.
func (c *cli) withSteps(show *cobra.Command) *cobra.Command {
	var steps, follow, full bool
	show.Flags().BoolVar(&steps, "steps", false, "show what the job's agent has said and done, in place of the job")
	show.Flags().BoolVarP(&follow, "follow", "f", false, "keep showing new steps until the job's launches have ended; implies --steps")
	show.Flags().BoolVar(&full, "full", false, "do not shorten long values of steps; implies --steps")

	show.Long += `

--steps shows the agent's words, commands and results in all launches, without secrets, if its
role has sandbox.model_provider. Results are what the agent told its model. Times are in UTC.
The steps stay for retention.turns, also when the job is no longer listed. With -f, JSON has
one step on each line.`
	show.Example += "\n  tenure job show ID --steps\n  tenure job show ID -f"

	showJob := show.RunE
	showSteps := c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) error {
		return c.showSteps(cmd, cl, strings.TrimSpace(args[0]), follow, full)
	})
	show.RunE = func(cmd *cobra.Command, args []string) error {
		if steps || follow || full {
			return showSteps(cmd, args)
		}
		return showJob(cmd, args)
	}

	return show
}

func (c *cli) showSteps(cmd *cobra.Command, cl *client.Client, id string, follow, full bool) error {
	out := c.output(cmd)
	if follow && out.format == formatJSON {
		out.format = formatJSONL
	}

	t := runTranscript{recordPage: recordPage{full: full}}
	all := []jobStep{}
	last, err := readJobSteps(cmd, cl, id, follow, func(steps []jobStep) error {
		switch out.format {
		case formatJSON:
			all = append(all, steps...)
			return nil
		case formatJSONL:
			return listing[jobStep]{items: steps}.write(out)
		default:
			return t.write(out.w, steps)
		}
	})

	switch {
	case follow && cmd.Context().Err() != nil: // as with `job logs`, that is how following ends
		return nil
	case err != nil:
		return err
	case last.Unrecorded != nil:
		return fmt.Errorf("%s has no steps: %s", id, display.Text(*last.Unrecorded))
	case out.format == formatJSON:
		return out.json(map[string]any{"steps": all, "ended": last.Ended})
	}

	if t.shortened {
		warn(cmd, "long values are shortened; --full shows them as recorded")
	}
	if !last.Ended {
		warn(cmd, "more steps may follow; -f shows them as they come")
	}

	return nil
}

// readJobSteps passes each page to show, and returns the last. While following, it outlasts an election. It outlasts a
// node that is away only if that has answered before, since the address may be wrong.
func readJobSteps(cmd *cobra.Command, cl *client.Client, id string, follow bool, show func([]jobStep) error) (last jobStepsPage, _ error) {
	ctx := cmd.Context()
	for away := false; ; {
		got, unseen, err := askPart[struct{ JobSteps *jobStepsPage }](ctx, cl, jobStepsQuery, map[string]any{"id": id, "after": last.Cursor})
		err = cmp.Or(err, unseen)

		passes := holderMissing(err) || (last.Cursor != nil && client.Passing(err))

		switch {
		case follow && passes:
			if !away {
				warn(cmd, "the steps cannot be read now, and may be behind; still trying: "+display.Text(err.Error()))
			}
		case err != nil:
			return last, err
		case got.JobSteps == nil:
			return last, fmt.Errorf("there is no sandbox job %q, and no steps of one; `tenure job ls --all` lists the jobs that are kept (UNKNOWN_JOB)", id)
		default:
			last = *got.JobSteps
			waits := follow && !last.Ended && last.Unrecorded == nil
			if err := show(last.Steps); err != nil || (!last.More && !waits) {
				return last, err
			}
		}

		away = err != nil
		if (away || !last.More) && !retry.Sleep(ctx, stepsEvery) {
			return last, context.Cause(ctx)
		}
	}
}

// A runTranscript writes the steps of a job for people. Whatever an agent wrote stands behind a margin or a prompt, so that
// it cannot pass for a step.
type runTranscript struct {
	recordPage
	launch int
	begun  []begunCall // shown, and without a result so far
}

type begunCall struct {
	launch    int
	id, label string
}

func (t *runTranscript) write(w io.Writer, steps []jobStep) error {
	t.Reset()
	for _, s := range steps {
		t.step(s.TurnStep)
	}
	_, err := io.WriteString(w, t.String())

	return err
}

func (t *runTranscript) step(s model.TurnStep) {
	if s.Attempt != t.launch {
		if t.launch != 0 {
			t.WriteByte('\n')
		}
		t.launch = s.Attempt
		fmt.Fprintf(t, "launch %d, %s\n", s.Attempt, s.At.UTC().Format(time.DateOnly))
	}

	text := *cmp.Or(s.Text, new(""))
	switch events.StepKind(s.Kind) {
	case events.StepGap:
		fmt.Fprintf(t, "%s(%s)\n", stepIndent, display.Text(text))
	case events.StepOwnTool:
		t.result(s)
	default:
		t.heading(s.At, headline(&s))
		t.lines(margin, margin, text)
		t.calls(s.Input)
		t.lines("error "+margin, "      "+margin, *cmp.Or(s.Error, new("")))
	}
}

// stepIndent is as wide as the time before a step.
const stepIndent = "          "

func (t *runTranscript) heading(at time.Time, words []string) {
	fmt.Fprintf(t, "%s  %s\n", at.UTC().Format(time.TimeOnly), strings.Join(words, "  "))
}

// calls writes those of an answer. If there are several, each gets a label that its result repeats.
func (t *runTranscript) calls(input []byte) {
	var calls []struct {
		ID, Tool string
		Input    json.RawMessage
	}
	_ = json.Unmarshal(input, &calls) // if they were cut, each is shown with its result

	for i, call := range calls {
		label := ""
		if len(calls) > 1 {
			label = fmt.Sprintf("[%d] ", i+1)
		}
		t.begun = append(t.begun, begunCall{t.launch, call.ID, label})
		t.call(label, call.Tool, call.Input)
	}
}

func (t *runTranscript) call(label, tool string, input []byte) {
	next := strings.Repeat(" ", len(label)) + "> "
	if command := shellCommand(tool, input); command != "" {
		t.lines(label+"$ ", next, command)
	} else {
		t.lines(label+"→ ", next, display.Text(tool)+" "+textOrJSON(input))
	}
}

func (t *runTranscript) result(s model.TurnStep) {
	tool, label := *cmp.Or(s.Tool, new("")), ""
	i := slices.IndexFunc(t.begun, func(b begunCall) bool { return b.launch == t.launch && s.CallID != nil && b.id == *s.CallID })
	if i >= 0 {
		label = t.begun[i].label
		t.begun = slices.Delete(t.begun, i, i+1)
	} else {
		t.call("", tool, s.Input)
	}

	s.Kind = label + "result"
	if s.Outcome != nil && *s.Outcome == string(events.CallMade) {
		s.Outcome = nil
	}
	t.heading(s.At.Add(time.Duration(*cmp.Or(s.Took, new(model.Elapsed)))), headline(&s))
	t.lines("  "+margin, "  "+margin, textOrJSON(s.Output))
	t.lines("  "+margin, "  "+margin, *cmp.Or(s.Error, new("")))
}

// Without --full, a value has only these lines, so that a long run can be read. Errors and totals tend to be at the end.
const firstLines, lastLines = 5, 10

// lines writes a text, with one prefix before its first line and another before the others.
func (t *runTranscript) lines(first, next, text string) {
	lines := t.shown(text)
	if hidden := len(lines) - firstLines - lastLines; !t.full && hidden > 1 {
		lines = slices.Replace(lines, firstLines, firstLines+hidden, "…")
		t.shortened = true
	}

	for _, line := range lines {
		fmt.Fprintf(t, "%s%s%s\n", stepIndent, first, line)
		first = next
	}
}

// textOrJSON returns a JSON string without its quotes, and any other value as it is.
func textOrJSON(value []byte) (text string) {
	if json.Unmarshal(value, &text) != nil {
		return jsonText(value)
	}
	return text
}

// shellTools are those with which Claude Code and Codex run a command.
var shellTools = []string{"Bash", "shell", "local_shell", "shell_command", "exec_command"}

// shellCommand returns the command of a call, or "" if it runs none.
func shellCommand(tool string, input []byte) string {
	var args struct {
		Cmd      string
		Command  json.RawMessage
		Commands []string
	}
	if !slices.Contains(shellTools, tool) || json.Unmarshal(input, &args) != nil {
		return ""
	}

	var words []string
	if json.Unmarshal(args.Command, &words) == nil && len(words) == 3 && slices.Contains([]string{"-c", "-lc"}, words[1]) {
		return words[2]
	}

	return cmp.Or(textOrJSON(args.Command), args.Cmd, strings.Join(args.Commands, "\n"))
}
