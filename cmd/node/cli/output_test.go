package cli

import (
	"strings"
	"testing"
)

// TestTablesFitTheTerminal: the last column is broken between words, and nothing is where no terminal
// says how wide it is.
func TestTablesFitTheTerminal(t *testing.T) {
	for _, c := range []struct {
		width int
		want  string
	}{
		{0, "SEAT    WHY\nwriter  a reason that takes more than one line\n"},
		{30, "SEAT    WHY\nwriter  a reason that takes\n        more than one line\n"},
		{25, "SEAT\n    WHY\nwriter\n    a reason that takes\n    more than one line\n"},
	} {
		var b strings.Builder
		out := output{format: formatText, w: &b, width: c.width}
		if err := out.table([]string{"SEAT", "WHY"}, [][]string{{"writer", "a reason that takes more than one line"}}); err != nil || b.String() != c.want {
			t.Errorf("%d columns: got\n%s, %v", c.width, b.String(), err)
		}
	}
}

func TestFleetShowsThatTokenFilesDiffer(t *testing.T) {
	const fleet = `{"data":{"fleet":{"tokenFiles":{"same":["a"],"different":["d"],"unknown":["e"]}}}}`
	for _, want := range []string{"the file on d differs from that on a", "could not be compared with e"} {
		expectAnswered(t, "fleet", []string{fleet, fleet, `{"data":{"seats":{"edges":[]}}}`}, 0, want)
	}
}

func TestTurnShowNamesTheTrace(t *testing.T) {
	expectAnswered(t, "turn show desk m", []string{`{"data":{"turnRecord":[{"attempt":{"number":1},"traceId":"0af7"}]}}`}, 0, "\ntrace 0af7\n")
}

// A node of release 0.6.0 cannot tell a repeat, so the JSON must not say that a call was none.
func TestTurnShowAsksAnOlderNodeWithoutReplayed(t *testing.T) {
	answers := []string{
		`{"errors":[{"message":"Cannot query field \"replayed\" on type \"TurnStep\".","extensions":{"code":"BAD_REQUEST"}}]}`,
		`{"data":{"turnRecord":[{"attempt":{"number":1},"steps":[{"kind":"call"}]}]}}`,
	}
	expectAnswered(t, "turn show desk m -o jsonl", answers, 0, `"cut":false,"redacted":false}]`)
}

func TestUsageShowsReflectionApart(t *testing.T) {
	for reflection, want := range map[string]string{`{"tokens":620,"usd":0.25}`: "620 tokens, $0.25\n", `{"tokens":620,"unpricedTokens":620}`: "620 tokens\n", `null`: "unknown\n"} {
		expectAnswered(t, "usage", []string{`{"data":{"usage":[{"reflection":` + reflection + `}]}}`}, 0, want)
	}
}
