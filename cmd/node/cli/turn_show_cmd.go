package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// shownOfValue is how many bytes of a value are shown without --full.
const shownOfValue = 2000

const recordFields = `attempt { ` + attemptFields + ` }
  steps { number kind at took revision model text tool input output error outcome ` + stepUsageFields + ` resumedSteps rule approved replayed cut redacted }
  missingSteps traceId version`

const turnRecordQuery = `query($handle: ID!, $id: ID!) { turnRecord(handle: $handle, eventId: $id) { ` + recordFields + ` } }`

type attemptRecord struct {
	Attempt      *model.Attempt `json:"attempt"`
	Steps        []attemptStep  `json:"steps"`
	MissingSteps int            `json:"missingSteps"`
	TraceID      *string        `json:"traceId,omitempty"`
	Version      *string        `json:"version,omitempty"`
}

type attemptStep struct {
	model.TurnStep
	Attempt unselected `json:"attempt,omitzero"`
	CallID  unselected `json:"callId,omitzero"`

	Replayed *bool `json:"replayed,omitempty"` // nil if the node is too old to tell
}

func (c *cli) turnShowCommand() *cobra.Command {
	var full bool
	cmd := &cobra.Command{
		Use:   "show HANDLE MAIL_ID",
		Short: "every step of the turn that worked on a mail",
		Long: `Shows each attempt at the mail: the mail itself, the model's instructions and answers, each
call with its arguments and its result or error, and the end. Secrets are redacted. Work
that goes on after a job or a question is a turn of its own; "tenure turn ls" lists it.`,
		Example: "  tenure turn show writer order-4711\n  tenure turn show writer order-4711 -o json | jq '.attempts[].steps[] | select(.error)'\n  tenure turn show support order-4711 -o case > cases.yaml",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return exitcode.Usagef("write the seat's handle and the mail's id; `tenure turn ls` lists both")
			}
			return events.ValidHandle(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error { return c.showTurn(cmd, args[0], args[1], full) },
	}
	cmd.Flags().BoolVar(&full, "full", false, "do not shorten long values; JSON always has them as recorded")
	cmd.Flags().VarP(formatOrCase{&c.format}, "output", "o", "text, json, jsonl, or case (a file for tenure rehearse --cases)")
	return cmd
}

func (c *cli) showTurn(cmd *cobra.Command, handle, id string, full bool) error {
	type answer struct{ TurnRecord []attemptRecord }
	variables := map[string]any{"handle": handle, "id": id}
	got, err := askNode[answer](c, cmd, turnRecordQuery, variables)
	if errors.Is(err, client.ErrTooOld) { // release 0.6.0 has this command, but not that field
		got, err = askNode[answer](c, cmd, strings.Replace(turnRecordQuery, " replayed", "", 1), variables)
	}
	switch {
	case err != nil:
		return err
	case len(got.TurnRecord) == 0:
		return fmt.Errorf("%s has no record of the mail %s: no turn has begun on it, it was erased, or retention.turns does not keep it; `tenure turn ls %[1]s` lists the records", handle, display.Text(id))
	case c.format == formatCase:
		return c.writeCase(cmd, handle, id, got.TurnRecord)
	}
	out := c.output(cmd)
	if out.format != formatText {
		return listing[attemptRecord]{whole: map[string]any{"attempts": got.TurnRecord}, items: got.TurnRecord}.write(out)
	}
	page := recordPage{full: full}
	for _, record := range got.TurnRecord {
		page.attempt(record)
	}
	if _, err := io.WriteString(out.w, page.String()); err != nil {
		return err
	}
	if page.shortened {
		warn(cmd, "long values are shortened; --full shows them as recorded")
	}
	return nil
}

// recordPage is the record of a turn, for people.
type recordPage struct {
	strings.Builder
	full, shortened bool
}

func (p *recordPage) attempt(r attemptRecord) {
	a := r.Attempt
	if p.Len() > 0 {
		p.WriteByte('\n')
	}
	fmt.Fprintf(p, "attempt %d on %s, epoch %s, began %s\n", a.Number, display.Text(a.Node), cell(a.Epoch), wallTime(&a.Began))
	if r.Version != nil {
		fmt.Fprintf(p, "version %s\n", display.Text(*r.Version))
	}
	if r.TraceID != nil {
		fmt.Fprintf(p, "trace %s\n", display.Text(*r.TraceID))
	}

	for _, s := range r.Steps {
		words := headline(&s.TurnStep)
		if s.Replayed != nil && *s.Replayed {
			words = append(words, "answered from the record")
		}
		fmt.Fprintf(p, "%4d  %s\n", s.Number, strings.Join(words, "  "))
		if p.passages(&s.TurnStep) || p.journaled(&s.TurnStep) {
			continue
		}
		input, output := "arguments", "result"
		if kind := events.StepKind(s.Kind); kind == events.StepMail || kind == events.StepEnded {
			input, output = "mail", "reply"
		} else if kind == events.StepAnswer {
			input = "calls"
		}
		p.value("text", *cmp.Or(s.Text, new("")))
		p.value(input, jsonText(s.Input))
		p.value("rule", *cmp.Or(s.Rule, new("")))
		p.value(output, jsonText(s.Output))
		p.value("error", *cmp.Or(s.Error, new("")))
	}
	if r.MissingSteps > 0 {
		fmt.Fprintf(p, "      (%s lost or expired)\n", display.Count(r.MissingSteps, "step"))
	}
	if a.Outcome == nil {
		p.WriteString("      (no end is recorded: it still runs, or its node died)\n")
	}
}

// passages writes those that a turn opened with, and reports whether the step has any.
func (p *recordPage) passages(s *model.TurnStep) bool {
	var all []records.Passage
	if events.StepKind(s.Kind) != events.StepDocuments || json.Unmarshal(s.Output, &all) != nil {
		return false
	}
	for _, passage := range all {
		p.value("page", fmt.Sprintf("%s, version %d", passage.Path, passage.Version))
		p.value("text", passage.Text)
	}
	return len(all) > 0
}

// journaled writes a step that only a program's journal has, and reports whether it is one.
func (p *recordPage) journaled(s *model.TurnStep) bool {
	var value struct {
		Name  string
		Tools []struct{ Name string }
	}
	switch kind := events.StepKind(s.Kind); {
	case kind == events.StepOpening:
		for name, part := range plainjson.Parts(s.Output) {
			var text string
			if json.Unmarshal(part, &text) != nil {
				text = string(part)
			}
			p.value(name, text)
		}
	case kind != events.StepValue:
		return false
	case json.Unmarshal(s.Input, &value) == nil && value.Name != "":
		p.value("name", value.Name)
		p.value("value", string(s.Output))
	case !p.full && json.Unmarshal(s.Output, &value) == nil:
		var names []string
		for _, t := range value.Tools {
			names = append(names, t.Name)
		}
		p.value("tools", strings.Join(names, ", "))
	default:
		p.value("tools", string(s.Output))
	}

	return true
}

// value writes a value beside its name. Further lines keep the margin, so that none passes for a step.
func (p *recordPage) value(name, text string) {
	for _, line := range p.shown(text) {
		fmt.Fprintf(p, "      %-9s %s%s\n", name, margin, line)
		name = ""
	}
}

// shown returns the lines of a value as a terminal may get them.
func (p *recordPage) shown(text string) []string {
	if text == "" {
		return nil
	}
	if !p.full && len(text) > shownOfValue {
		text, p.shortened = events.Shorten(text, shownOfValue), true
	}
	return strings.Split(harmless(strings.TrimRight(text, "\r\n")), "\n")
}

func jsonText(value model.JSON) string {
	if string(value) == "null" {
		return ""
	}
	return string(value)
}

// headline says in a few words what a step was.
func headline(s *model.TurnStep) []string {
	words := []string{display.Text(s.Kind)}
	for _, word := range []*string{s.Model, s.Tool, s.Outcome} {
		if word != nil {
			words = append(words, display.Text(*word))
		}
	}
	add := func(is bool, format string, args ...any) {
		if is {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(s.Revision != nil, "company revision %s", known(s.Revision))
	add(s.ResumedSteps != nil, "after %s earlier steps", known(s.ResumedSteps))
	add(s.Took != nil, "%s", lasted(s.Took))
	if u := s.Usage; u != nil {
		add(u.InputTokens+u.OutputTokens > 0, "%d tokens in (%d cached), %d out", u.InputTokens, u.CachedTokens, u.OutputTokens)
		add(u.Usd != nil, "$%s", strconv.FormatFloat(*cmp.Or(u.Usd, new(0.0)), 'f', -1, 64))
	}
	add(s.Approved, "approved")
	add(s.Cut, "cut")
	add(s.Redacted, "redacted")
	return words
}
