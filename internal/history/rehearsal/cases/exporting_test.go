package cases_test

import (
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

// pastWith returns a turn that has a text wherever a customer or a server can put one.
func pastWith(text string) cases.Past {
	type object = map[string]any
	get := func(result string) events.TurnStep {
		output := object{"content": []object{{"type": "text", "text": result}}}
		return events.TurnStep{Kind: events.StepCall, Tool: "crm__get", Input: encode(object{"q": text, "of": object{text: 1}}), Output: encode(output)}
	}
	return cases.Past{Name: text, Began: time.Unix(1e9, 0), Earlier: []cases.Exchange{{text, text}}, Steps: []events.TurnStep{
		{Kind: events.StepMail, Input: encode(object{"data": object{"text": text}})}, {Kind: events.StepAnswer}, get(text), get("changed"),
		{Kind: events.StepCall, Tool: "crm__pay", Outcome: string(events.CallRefused), Error: jobhost.ApprovalRequired}, {Kind: events.StepEnded},
		{Kind: events.StepDocuments, Output: encode([]object{{"path": text, "text": text}})},
	}}
}

func FuzzExport(f *testing.F) {
	for _, text := range []string{
		"no", "017", "<<", "a: b\n- c # d", `"'\`, "*a &b !c", "\x00\x1b\x7f\u0085\u00a0\u2028\ufeff\U000e0001😀", " a\t\r\n", "---", `\u003c`,
		`{"a":[1.50,null,"<"],"b":{}}`, `{"a": 1}`, `{"a":1,"a":2}`, `[1e5]`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.TrimSpace(text) == "" || len(text) > 10_000 {
			t.Skip()
		}
		past := pastWith(text)
		doc, err := cases.Export(past)
		if err != nil {
			t.Fatal(err)
		}
		c := parseCase(t, string(doc))
		script := c.Script()
		args := past.Steps[2].Input
		first, _ := script.Take(0, "crm__get", args)
		second, _ := script.Take(0, "crm__get", args)

		words := c.Name == text && c.Turns[0].Say == text && c.Earlier[0] == past.Earlier[0]
		results := first.Text() == text && second.Text() == "changed"
		documents := len(c.Turns[0].Documents) == 1 && c.Turns[0].Documents[0].Text == text
		calls := len(c.Expect.Calls) == 2 && c.Expect.Calls[1].Verdict == cases.NeedsApproval
		if !words || !results || !documents || !calls {
			t.Errorf("%q came back as %+v from:\n%s", text, c, doc)
		}
	})
}

func TestExportRefuses(t *testing.T) {
	for want, change := range map[string]func(steps []events.TurnStep){
		"was cut":     func(s []events.TurnStep) { s[2].Cut = true },
		"from a job":  func(s []events.TurnStep) { s[0].Input = encode(map[string]string{"type": events.JobFinished}) },
		"no model":    func(s []events.TurnStep) { s[1].Kind = "" },
		"not ended":   func(s []events.TurnStep) { s[5].Kind = "" },
		"be read":     func(s []events.TurnStep) { s[0].Input = []byte("[]") },
		"cannot hold": func(s []events.TurnStep) { s[2].Error = " " },
		"has no text": func(s []events.TurnStep) { s[0].Input = encode(struct{}{}) },
	} {
		past := pastWith("a")
		change(past.Steps)
		if _, err := cases.Export(past); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestExportLeavesOutWhatCannotBePlayed(t *testing.T) {
	past := pastWith("a")
	past.Name = "a\xff"
	past.Earlier = slices.Repeat(past.Earlier, 101)
	past.Steps[0].Input = []byte(`{"data":{"text":"a"},"attachments":[{"name":"a.png"}]}`)
	past.Steps[6].Output = []byte(`[{"path":1}]`)
	call := func(name, args, result string) events.TurnStep {
		output := encode(map[string]any{"content": []map[string]string{{"type": "text", "text": result}}})
		return events.TurnStep{Kind: events.StepCall, Tool: name, Input: []byte(args), Output: output}
	}
	past.Steps = append(past.Steps,
		events.TurnStep{Kind: events.StepInstructions, Cut: true},
		events.TurnStep{Kind: events.StepCall, Tool: "crm__invented", Error: model.NoSuchTool},
		events.TurnStep{Kind: events.StepCall, Tool: "crm__drop", Outcome: string(events.CallRefused), Rule: "rules[0]", Error: "no"},
		events.TurnStep{Kind: events.StepCall, Tool: "crm__fail", Error: jobhost.ApprovalRequired + ", says the server"},
		call("remember", `{"text":"in its own words"}`, "kept"), call("crm__get", `{"q":1}`, ""), call("crm__get", `{"q":2}`, `"quoted"`),
	)

	doc, err := cases.Export(past)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"name: \"a\ufffd\"": true, "had files": true, `"q": {}`: true, `result: "\"quoted\""`: true, "verdict: denied": true,
		"documents:": false, "crm__invented": false, "own words": false, `"remember":`: false,
	} {
		if strings.Contains(string(doc), text) != want {
			t.Errorf("having %s should be %t:\n%s", text, want, doc)
		}
	}

	script := parseCase(t, string(doc)).Script()
	for name, want := range map[string]bool{"crm__fail": true, "crm__drop": false, "crm__pay": false} {
		if _, has := script.Take(0, name, []byte(`{}`)); has != want {
			t.Errorf("having a result of %s should be %t:\n%s", name, want, doc)
		}
	}
}
