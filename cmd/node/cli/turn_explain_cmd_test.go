package cli

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/mail/explain"
)

// fillTexts gives every string below v that text, and every list one element.
func fillTexts(v reflect.Value, text string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillTexts(v.Elem(), text)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillTexts(v.Index(0), text)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				fillTexts(v.Field(i), text)
			}
		}
	default:
	}
}

// No text of an explanation can steer the terminal, or add a line.
func TestExplanationShowsTextsAsText(t *testing.T) {
	var x explain.TurnExplanation
	fillTexts(reflect.ValueOf(&x).Elem(), "a\x1b[2J\r\nanswer\u202e\u009b")
	for _, outcome := range []*string{x.Answer.Outcome, new("done")} {
		x.Answer.Outcome = outcome
		rows := explanationRows(x)
		for _, row := range rows {
			if strings.ContainsFunc(strings.Join(row, ""), func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Errorf("%q is not plain text", row)
			}
		}
		if len(rows) != 10 {
			t.Errorf("got %d rows: %q", len(rows), rows)
		}
	}
	if got := askedBy(explain.ExplainedMail{Sender: new("x, with the token ada")}); got != `by "x, with the token ada"` {
		t.Errorf("a sender passes for a token: %s", got)
	}
}

// An export of the first release has completions and nothing else of turns.
func TestTurnExplainFromAFile(t *testing.T) {
	tenure := func(args ...string) (int, string) {
		var out bytes.Buffer
		code := Run(t.Context(), append([]string{"turn", "explain", "--file", "../../../testdata/histories/killed-node.jsonl"}, args...), strings.NewReader(""), &out, &out)
		return code, out.String()
	}
	code, out := tenure("lead", "56bf9904-b387-4165-826b-6047fe50350b")
	for _, want := range []string{"by somebody who is not on record", "revision unknown", "cost     unknown", "were never kept"} {
		if code != exitcode.Fine || !strings.Contains(out, want) {
			t.Errorf("exit code %d, want %s:\n%s", code, want, out)
		}
	}
	var x explain.TurnExplanation
	if _, out := tenure("lead", "56bf9904-b387-4165-826b-6047fe50350b", "-o", "json"); json.Unmarshal([]byte(out), &x) != nil || len(x.Turns) != 1 || x.Cost.Complete {
		t.Errorf("got %s", out)
	}
	for want, args := range map[string][]string{
		"has no record of the mail": {"writer", "nosuch"}, "did you mean writer": {"writr", "m"}, "the mail's id": {"writer"}, "eventId": {"writer", "a\nb"},
	} {
		if code, out := tenure(args...); code == exitcode.Fine || !strings.Contains(out, want) {
			t.Errorf("%q: exit code %d, want %s: %s", args, code, want, out)
		}
	}
}

func TestExplanationSaysThatSilenceWasChosen(t *testing.T) {
	got := explainedAnswer(explain.ExplainedAnswer{Outcome: new("done"), Delivery: new(explain.Silent)})
	if want := "none: the agent chose to send nothing"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExplanationSaysThatAnAttemptHasDiverged(t *testing.T) {
	answer := `{"data":{"explainTurn":{"turns":[{"handle":"desk","attempts":[{"epoch":"1","diverged":"it asked anew"}]}],"answer":{"outcome":"done"}}}}`
	expectAnswered(t, "turn explain desk m", []string{answer}, 0, "  diverged  it asked anew\n")
	expectAnswered(t, "turn explain desk m -o json", []string{answer}, 0, `"diverged": "it asked anew"`)
}
