package cases

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/toolresult"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// Past is a turn that has ended.
type Past struct {
	Name    string
	Began   time.Time
	Steps   []events.TurnStep
	Earlier []Exchange
}

// Export writes a past turn as a file with one case, which expects the calls that the turn made.
func Export(p Past) ([]byte, error) {
	if err := p.exportable(); err != nil {
		return nil, err
	}
	calls := slices.DeleteFunc(p.steps(events.StepCall), func(s events.TurnStep) bool { return strings.HasPrefix(s.Error, model.NoSuchTool) })
	var w writer
	w.line("# A past turn. It has a customer's words: replace what is personal before you share this file.")
	w.tools(calls)
	w.line("cases:")
	w.line("  - name: %s", quote(p.Name))
	w.line("    time: %s", quote(p.Began.UTC().Format(time.RFC3339)))
	earlier := p.Earlier[max(0, len(p.Earlier)-maxTurns):]
	w.heading("    earlier:", len(earlier))
	for _, x := range earlier {
		w.line("      - say: %s\n        reply: %s", quote(x.Say), quote(x.Reply))
	}
	if err := w.message(p.steps(events.StepMail)); err != nil {
		return nil, err
	}
	w.documents(p.steps(events.StepDocuments))
	w.results(calls)
	w.expectations(calls)
	for _, end := range p.steps(events.StepEnded) {
		if reply, _ := outcome.Text(end.Output); reply != "" {
			w.line("    notes: {reply: %s}", quote(reply))
		}
	}
	if _, err := Parse("the case", w.Bytes()); err != nil {
		return nil, fmt.Errorf("a cases file cannot hold it: %w", err)
	}
	return w.Bytes(), nil
}

func (p Past) exportable() error {
	switch {
	case len(p.steps(events.StepEnded)) == 0:
		return errors.New("it has not ended")
	case len(p.steps(events.StepAnswer)) == 0:
		return errors.New("no model answered in it")
	case slices.ContainsFunc(p.Steps, func(s events.TurnStep) bool { return s.Cut && s.Kind != events.StepInstructions }):
		return errors.New("its record was cut, because a value was too long")
	}
	return nil
}

func (p Past) steps(kind events.StepKind) []events.TurnStep {
	return slices.DeleteFunc(slices.Clone(p.Steps), func(s events.TurnStep) bool { return s.Kind != kind })
}

// A writer writes YAML. Whatever comes from a record goes through quote or flow.
type writer struct{ bytes.Buffer }

func (w *writer) line(format string, args ...any) { fmt.Fprintf(w, format+"\n", args...) }

// heading begins a list unless it is empty.
func (w *writer) heading(text string, entries int) {
	if entries > 0 {
		w.line("%s", text)
	}
}

func (w *writer) tools(calls []events.TurnStep) {
	schemas := map[string]map[string]any{}
	for _, call := range calls {
		if !ofServer(call.Tool) {
			continue
		}
		if schemas[call.Tool] == nil {
			schemas[call.Tool] = map[string]any{}
		}
		for name, value := range members(call.Input) {
			property := schemaOf(value)
			if other, seen := schemas[call.Tool][name]; seen && !within(property, other) { // calls disagree, so any type will do
				property = map[string]any{}
			}
			schemas[call.Tool][name] = property
		}
	}
	w.heading(`# The record has no schemas, so these are inferred from the arguments. Add the real descriptions, and the
# server's other tools. For a REST API, the company's operations are used instead.
tools:`, len(schemas))
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		properties, _ := json.Marshal(schemas[name]) // maps of strings always encode
		w.line("  %s:\n    args: {type: object, properties: %s}", quote(name), flow(properties))
	}
}

func schemaOf(value any) map[string]any {
	switch value.(type) {
	case string:
		return map[string]any{"type": "string"}
	case json.Number:
		return map[string]any{"type": "number"}
	case bool:
		return map[string]any{"type": "boolean"}
	case []any:
		return map[string]any{"type": "array", "items": map[string]any{}}
	case map[string]any:
		return map[string]any{"type": "object"}
	}
	return map[string]any{}
}

// message writes a turn's mail as one message.
func (w *writer) message(mail []events.TurnStep) error {
	var texts []string
	var who rehearsal.Customer
	for _, s := range mail {
		var e runner.TriggerEvent
		if err := json.Unmarshal(s.Input, &e); err != nil {
			return fmt.Errorf("its mail cannot be read: %w", err)
		}
		if slices.Contains([]string{events.JobFinished, events.A2ARequest, events.A2AMessage}, e.Type) {
			return errors.New("its mail is from a job or another seat; choose the turn on the customer's message")
		}
		texts = append(texts, outcome.Words(e.Data, "question"))
		who.User, _ = members(e.Data)["user"].(string)
		who.Name = e.SenderName
		if len(e.Attachments) > 0 {
			w.line("    # The message had files, which are left out.")
		}
	}
	say := strings.Join(texts, "\n")
	if strings.TrimSpace(say) == "" {
		return errors.New("its mail has no text")
	}
	for _, field := range [][2]string{{"user", who.User}, {"user_name", who.Name}, {"say", say}} {
		if strings.TrimSpace(field[1]) != "" {
			w.line("    %s: %s", field[0], quote(field[1]))
		}
	}
	return nil
}

func (w *writer) documents(steps []events.TurnStep) {
	var passages []records.Passage
	if len(steps) == 0 || json.Unmarshal(steps[0].Output, &passages) != nil { // a search that failed gave the model none
		return
	}
	w.heading("    documents:", len(passages))
	for _, p := range passages {
		w.line("      - path: %s\n        text: %s", quote(p.Path), quote(p.Text))
	}
}

func (w *writer) results(calls []events.TurnStep) {
	calls = slices.DeleteFunc(slices.Clone(calls), func(s events.TurnStep) bool { return stoppedBy(s) != "" || !rehearsal.TakesResults(s.Tool) })
	w.heading("    results:", len(calls))
	for i, call := range calls {
		w.line("      - tool: %s\n        args: %s", quote(call.Tool), flow(argsOf(call.Input)))
		if slices.ContainsFunc(calls[i+1:], func(later events.TurnStep) bool { return sameCall(call, later) }) {
			w.line("        once: true")
		}
		text, enveloped := toolresult.Text(call.Output)
		switch {
		case call.Error != "":
			w.line("        error: %s", quote(call.Error))
		case enveloped && ofServer(call.Tool):
			w.line("        result: %s", jsonOrText(text))
		default:
			w.line("        result: %s", cmp.Or(flow(call.Output), "null"))
		}
	}
}

func (w *writer) expectations(calls []events.TurnStep) {
	w.heading("    expect:\n      calls:", len(calls))
	for i, call := range calls {
		if slices.ContainsFunc(calls[:i], func(before events.TurnStep) bool { return sameCall(call, before) }) {
			continue
		}
		w.line("        - tool: %s", quote(call.Tool))
		if ofServer(call.Tool) { // a model words its questions and notes differently each time
			w.line("          args: %s", flow(argsOf(call.Input)))
		}
		if verdict := stoppedBy(call); verdict != "" {
			w.line("          verdict: %s", verdict)
		}
	}
}

func sameCall(a, b events.TurnStep) bool {
	return tool.SameCall(a.Tool, argsOf(a.Input)) == tool.SameCall(b.Tool, argsOf(b.Input))
}

// stoppedBy returns the verdict that kept a call from its tool, or "". The API does not pass on the code of a refusal.
func stoppedBy(call events.TurnStep) Verdict {
	switch {
	case call.Outcome != string(events.CallRefused):
		return ""
	case strings.HasPrefix(call.Error, jobhost.ApprovalRequired):
		return NeedsApproval
	case call.Rule != "":
		return Denied
	}
	return ""
}

// quote returns a text on one line, with all that is not printable escaped. YAML has each of Go's escapes.
func quote(text string) string { return strconv.Quote(strings.ToValidUTF8(text, "\ufffd")) }

var jsonToken = lazy.Regexp(`"(?:[^"\\]|\\.)*"|[,:]|\s+|[\d.]+[eE]`)

// flow respells valid JSON as one line of YAML.
func flow(value json.RawMessage) string {
	return jsonToken.ReplaceAllStringFunc(string(value), func(token string) string {
		var text string
		switch {
		case token == "," || token == ":":
			return token + " "
		case json.Unmarshal([]byte(token), &text) == nil:
			return quote(text)
		case strings.Contains(token, "."):
			return token
		case strings.ContainsAny(token, "eE"): // YAML reads 1e-7 as a text
			return token[:len(token)-1] + ".0e"
		}
		return ""
	})
}

// jsonOrText writes a result as a map or a list if the model would then read exactly the same, and else as a text.
func jsonOrText(text string) string {
	if !json.Valid([]byte(text)) || !strings.ContainsAny(text[:1], "{[") {
		return quote(text)
	}
	spelled := flow(json.RawMessage(text))
	if root, _, ok := strictyaml.Parse("", []byte(spelled), MaxFile); ok {
		if back, ok := root.JSON(maxValue); ok && string(back) == text {
			return spelled
		}
	}
	return quote(text)
}
