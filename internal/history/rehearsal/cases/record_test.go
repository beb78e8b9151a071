package cases_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const recorded = `cases:
  - name: m
    record:
      seat: lead
      work_key: k
      mail: {id: m, data: {text: hello}}
      opening: {weekday: Monday}
      steps:
        - {tool: crm__get, args: {id: 1, customer: ada}, result: first}
        - {tool: crm__get, args: {id: 2, customer: ada}, error: not found}
        - {tool: crm__get, args: {id: 1, customer: ada}, result: second}
      reply: {a: 1, b: 2}
`

// playCalls plays a program that calls crm__get with these ids, and replies. It returns what the program has read, and the failures.
func playCalls(t *testing.T, doc, reply string, ids ...int) (read, failures string) {
	t.Helper()
	run := func(ctx context.Context, _ runner.Request, calls runner.Calls, _ func(string, []byte)) (runner.Reply, error) {
		for _, id := range ids {
			value, err := calls.Call(ctx, "", "crm__get", fmt.Appendf(nil, `{"id":%d}`, id))
			if errors.Is(err, runner.ErrFenced) {
				return runner.Reply{}, err
			}
			read += fmt.Sprintf("%s %v %v;", value, err, calls.Suspended())
		}

		return runner.Reply{JSON: json.RawMessage(reply)}, nil
	}
	role := company.Role{Bind: []company.Binding{{Tool: "crm__get", Argument: "customer", Field: "user"}}}
	for _, f := range parseCase(t, doc).Record.Play(t.Context(), cases.Program{Role: role, Run: run}).Failures {
		failures += f.Message
	}

	return read, failures
}

func TestCallsComeInAnyOrderAndWithoutBoundArguments(t *testing.T) {
	read, failures := playCalls(t, recorded, `{"b":2.0,"a":1}`, 2, 1, 1)
	if want := `null not found false;"first" <nil> false;"second" <nil> false;`; read != want || failures != "" {
		t.Errorf("got %s and %q, want %s", read, failures, want)
	}
}

func TestAPlaybackSaysWhichCallDiffers(t *testing.T) {
	for want, ids := range map[string][]int{
		"differ from the call of crm__get in line 10":                      {1, 3, 4},
		`called crm__get with {"id":1}, which the record lacks`:            {1, 2, 1, 1},
		"left 2 steps unused; the first is the call of crm__get in line 9": {2},
	} {
		if _, failures := playCalls(t, recorded, `{"a":1,"b":2}`, ids...); !strings.Contains(failures, want) {
			t.Errorf("%v: got %q, want %q", ids, failures, want)
		}
	}
}

func TestALongReplyIsShownWhereItDiffers(t *testing.T) {
	long := strings.Repeat("é", 5000)
	doc := strings.Replace(recorded, "{a: 1, b: 2}", long+"old", 1)
	if _, failures := playCalls(t, doc, `"`+long+`new"`, 1, 2, 1); !strings.Contains(failures, "éold") || !strings.Contains(failures, "énew") || len(failures) > 1000 {
		t.Errorf("got %q", failures)
	}
}

func TestAnEditedRecordIsRefused(t *testing.T) {
	request := "- {request: " + strings.Repeat("a", 64)
	for _, c := range []struct{ old, edit, want string }{
		{"      reply: {a: 1, b: 2}\n", "", "has no reply"},
		{"result: second", "result: second, suspends: true", "is never compared"},
		{"weekday", "day", "a turn's opening cannot have"},
		{"{weekday: Monday}", "null", "a turn's opening cannot have"},
		{"id: m,", "id: m, attachments: [{name: a}],", "with files"},
		{"steps:", "steps:\n        - {request: abc, answer: x}", "not a digest"},
		{"steps:", "steps:\n        " + request + "}", "either answer or packed"},
		{"steps:", "steps:\n        " + request + ", packed: AAAA}", "not a compressed answer"},
		{"steps:", "steps:" + strings.Repeat("\n        "+request+", answer: x}", 2), "same request"},
		{"cases:", "expect: {reply_has: a}\ncases:", "would not be checked"},
		{"    record:", "    say: hello\n    record:", "say"},
	} {
		if problems := problemsOf(strings.Replace(recorded, c.old, c.edit, 1)); len(problems) != 1 || !strings.Contains(problems.Error(), c.want) {
			t.Errorf("%q: got %v, want only %q", c.edit, problems, c.want)
		}
	}
}

func TestAFileMustFitItsProgram(t *testing.T) {
	for doc, want := range map[string]string{recorded: "is a turn of lead, not of dev", oneCase(""): "has no record"} {
		file, err := cases.Parse("f", []byte(doc))
		if err != nil {
			t.Fatal(err)
		}
		if err := file.FitProgram("dev"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// attemptWith returns an attempt at the mail m with these further steps.
func attemptWith(more ...events.TurnStep) steps.Attempt {
	a := steps.Attempt{Handle: "lead", WorkKey: "k", Steps: append([]events.TurnStep{{Kind: events.StepMail, Input: []byte(`{"id":"m","data":null}`)}}, more...)}
	for i := range a.Steps {
		a.Steps[i].Number = i + 1
	}

	return a
}

func answerStep(question, body string) events.TurnStep {
	return events.TurnStep{Kind: events.StepAnswer, Digest: events.Digest(question), Body: journal.Pack([]byte(body)), Text: body}
}

var (
	opened    = events.TurnStep{Kind: events.StepOpening, Digest: "o", Output: []byte(`{}`)}
	completed = events.TurnStep{Kind: events.StepEnded, Outcome: "completed"}
)

func exportRecord(t *testing.T, attempts ...steps.Attempt) *cases.Record {
	t.Helper()
	doc, err := cases.ExportRecord("m", attempts)
	if err != nil {
		t.Fatal(err)
	}

	return parseCase(t, string(doc)).Record
}

func TestACaseHasOnlyTheStepsThatTheLastAttemptUsed(t *testing.T) {
	other := attemptWith(opened, answerStep("x", "of another mail with the id"))
	other.Steps[0].Input = []byte(`{"id":"m","sender":"eve"}`)
	failed := events.TurnStep{Kind: events.StepEnded, Outcome: "failed", Digest: events.Digest("2")}
	r := exportRecord(t, other, attemptWith(opened, answerStep("1", "a"), answerStep("2", "bad"), failed),
		attemptWith(events.TurnStep{Kind: events.StepResumed, Taken: 2}, events.TurnStep{Kind: events.StepAnswer, Error: "429"}, answerStep("2", "b"), completed))

	var got []string
	for _, s := range r.Steps {
		answer, _ := journal.Unpack(s.Answer)
		got = append(got, string(answer))
	}
	if fmt.Sprint(got) != "[a b]" {
		t.Errorf("got the answers %q", got)
	}
}

func TestACaseHasTheMailWithWhichItsJournalBegan(t *testing.T) {
	sentAt := func(hour int, more ...events.TurnStep) steps.Attempt {
		a := attemptWith(more...)
		a.Steps[0].Input = fmt.Appendf(nil, `{"id":"m","time":"2030-01-01T0%d:00:00Z"}`, hour)

		return a
	}
	r := exportRecord(t,
		sentAt(1, opened, answerStep("old", "of mail whose id has expired")),
		sentAt(2, opened, answerStep("1", "a")),
		sentAt(3, events.TurnStep{Kind: events.StepResumed, Taken: 2}, answerStep("2", "b"), completed))

	if r.Mail.Time.Hour() != 2 || len(r.Steps) != 2 {
		t.Errorf("the case has the mail of %s, and %d steps", r.Mail.Time, len(r.Steps))
	}
}

func TestACaseMayEndWithACallThatSuspends(t *testing.T) {
	waits := events.TurnStep{Kind: events.StepCall, Tool: "crm__get", Input: []byte(`{"id":1}`), Error: "approval required", Final: true}
	doc, err := cases.ExportRecord("m", []steps.Attempt{attemptWith(opened, waits, events.TurnStep{Kind: events.StepEnded, Outcome: "suspended"})})
	if err != nil {
		t.Fatal(err)
	}
	if read, failures := playCalls(t, string(doc), `"any"`, 1); read != "null approval required true;" || failures != "" {
		t.Errorf("got %q and %q from:\n%s", read, failures, doc)
	}
}

func TestATurnThatCannotBePlayedIsNotWritten(t *testing.T) {
	withMail := func(mail string) steps.Attempt {
		a := attemptWith(opened, completed)
		a.Steps[0].Input = []byte(mail)
		return a
	}
	for want, a := range map[string]steps.Attempt{
		"has not ended":    attemptWith(opened),
		"outcome failed":   attemptWith(opened, events.TurnStep{Kind: events.StepEnded, Outcome: "failed"}),
		"has diverged":     attemptWith(opened, events.TurnStep{Kind: events.StepDiverged}, completed),
		"lacks steps":      attemptWith(opened, events.TurnStep{Kind: events.StepResumed, Taken: 1}, completed),
		"step 3 (answer)":  attemptWith(opened, events.TurnStep{Kind: events.StepAnswer}, completed),
		"step 3 (call)":    attemptWith(opened, events.TurnStep{Kind: events.StepCall, Redacted: true}, completed),
		"has files":        withMail(`{"data":null,"attachments":[{"name":"a"}]}`),
		"after a job":      withMail(`{"type":"` + events.JobFinished + `","data":{}}`),
		"or a question; c": withMail(`{"type":"` + events.A2AMessage + `","data":{"reply":1}}`),
	} {
		if _, err := cases.ExportRecord("m", []steps.Attempt{a}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// An answer comes back byte for byte, and a result as the same JSON.
func FuzzExportRecord(f *testing.F) {
	for _, text := range []string{
		"data: {\"a\":1}\n\ndata: [DONE]\n\n", "data: a\r\n\r\n", "{\n  \"a\": 1\n}\n", " a\n", "\n\na", "a \n \n", "# a\n---\n- b: |", "\x00\xff\u2028", "<<",
		`{"z":[1.50,1e5,-0,1E-7,12345678901234567890,null,"<"],"<<":{},"":[]}`, strings.Repeat("data: a\n\n", 10_000),
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.TrimSpace(text) == "" || len(text) > 100_000 {
			t.Skip()
		}
		result := encode(text)
		var value any
		if json.Valid([]byte(text)) && utf8.ValidString(text) && len(text) < 120 {
			decoder := json.NewDecoder(strings.NewReader(text))
			decoder.UseNumber()
			_ = decoder.Decode(&value)
			result = encode(value)
		}

		r := exportRecord(t, attemptWith(opened, answerStep("1", text), events.TurnStep{Kind: events.StepCall, Tool: "a", Output: result}, completed))
		answer, _ := journal.Unpack(r.Steps[0].Answer)
		if string(answer) != text || tool.SameCall("", r.Steps[1].Value) != tool.SameCall("", result) {
			t.Errorf("%q came back as %q and %s", text, answer, r.Steps[1].Value)
		}
	})
}
