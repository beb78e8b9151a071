package tool_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// verdict names what a match does to a call.
func verdict(m tool.Match) string {
	switch {
	case m.Value != nil:
		return string(m.Value)
	case m.Again != nil:
		return "again"
	case m.Denied != nil:
		return "denied"
	case len(m.Open) > 0:
		return fmt.Sprint("asks", len(m.Open))
	}

	return "made"
}

// A script lists calls as arguments:verdict. A call that begins with ! is confirmed.
func TestTheRuleForRepeats(t *testing.T) {
	run := tool.Run{ID: "r2", Seat: "dev", WorkKey: "m"}
	pay := tool.Tool{Name: "pay", Outside: true}
	send := tool.Tool{Name: "pay", Outside: true, Once: true}
	reads := tool.Tool{Name: "pay"}
	past := func(outcome events.CallOutcome, value string) tool.Past {
		return tool.Past{Tool: "pay", Same: tool.SameCall("pay", []byte("a")), Outcome: outcome, Value: json.RawMessage(value)}
	}
	with := func(p tool.Past, change func(*tool.Past)) tool.Past {
		change(&p)
		return p
	}

	made, unknown := past(events.CallMade, "1"), past(events.CallUnknown, "")
	own := func(p *tool.Past) {
		p.Scope = run.Scope()
		p.Nth = 1
	}
	lost := tool.Past{Tool: "pay", Outcome: events.CallMade, Resembles: func(json.RawMessage) bool { return false }}

	for name, c := range map[string]struct {
		tool   tool.Tool
		before []tool.Past
		script string
	}{
		"nothing before":          {pay, nil, "a:made a:made"},
		"a result":                {pay, []tool.Past{made}, "b:asks1 b:asks1 a:1 b:made a:made"},
		"two equal calls":         {pay, []tool.Past{made, past(events.CallMade, "2")}, "a:1 b:asks1 a:2 a:made"},
		"another order":           {pay, []tool.Past{made, with(made, func(p *tool.Past) { p.Same = tool.SameCall("pay", []byte("b")) })}, "b:1 b:asks1 a:1 c:made"},
		"an unknown outcome":      {pay, []tool.Past{unknown}, "a:asks1 a:asks1 b:asks1"},
		"a result that is gone":   {pay, []tool.Past{past(events.CallMade, "")}, "a:asks1"},
		"a result after a doubt":  {pay, []tool.Past{unknown, made}, "a:1 a:asks1"},
		"a failure":               {pay, []tool.Past{past(events.CallFailed, "")}, "a:made b:made"},
		"another tool":            {pay, []tool.Past{with(unknown, func(p *tool.Past) { p.Tool, p.Same = "ship", "x" })}, "a:made"},
		"an approved call":        {pay, []tool.Past{with(made, func(p *tool.Past) { p.Approved = true })}, "b:made a:1"},
		"a denied repeat":         {pay, []tool.Past{unknown, past(events.CallRefused, "")}, "a:denied !a:denied a:denied b:asks1"},
		"confirmed":               {pay, []tool.Past{unknown, unknown}, "!b:made b:asks2 !a:made a:asks1 !a:made b:made"},
		"confirmed with a result": {pay, []tool.Past{made}, "!a:1"},
		"lost in a restore":       {pay, []tool.Past{lost}, "a:asks1 !a:made a:asks1"},
		"a tool that reads":       {reads, []tool.Past{unknown}, "b:made a:made"},
		"mail in other words":     {send, []tool.Past{with(unknown, own), with(made, own)}, "b:asks2 a:again b:made"},
		"mail of another batch":   {send, []tool.Past{with(unknown, func(p *tool.Past) { p.Scope, p.Nth = "other", 1 })}, "a:again a:made"},
		"mail without ids":        {send, []tool.Past{made, made, unknown}, "a:1 a:asks1"},
	} {
		earlier := tool.NewEarlier(run, c.before, nil)
		for i, step := range strings.Fields(c.script) {
			ctx := t.Context()
			if step[0] == '!' {
				ctx = tool.Confirmed(ctx)
				step = step[1:]
			}

			args, want, _ := strings.Cut(step, ":")
			if foreseen, got := verdict(earlier.Match(ctx, c.tool, []byte(args))), verdict(earlier.Take(ctx, c.tool, []byte(args))); got != want || foreseen != want {
				t.Errorf("%s: call %d is %s, foreseen as %s; want %s", name, i+1, got, foreseen, want)
			}
		}
	}
}

func TestACallWithoutAnAnswerIsOpenInItsOwnRun(t *testing.T) {
	earlier := tool.NewEarlier(tool.Run{}, nil, nil)
	earlier.Unheard(tool.Past{Tool: "send", Same: tool.SameCall("send", []byte("a")), Outcome: events.CallUnknown})
	if got := verdict(earlier.Take(t.Context(), tool.Tool{Name: "send", Outside: true, Once: true}, []byte("a"))); got != "asks1" {
		t.Errorf("its retry is %s", got)
	}
}

func TestAProgramFindsARecordedResultInItsPlace(t *testing.T) {
	made := tool.Past{Tool: "pay", Same: tool.SameCall("pay", []byte("a")), Outcome: events.CallMade, Value: []byte(`{"content":[{"type":"text","text":"no. 7"}]}`)}
	value := tool.NewEarlier(tool.Run{}, []tool.Past{made}, nil).Take(t.Context(), tool.Tool{Name: "pay", Hints: []byte(`{}`)}, []byte("a")).Value

	var result struct{ Content []struct{ Text string } }
	err := json.Unmarshal(value, &result)
	if err != nil || len(result.Content) != 2 || result.Content[0].Text != "no. 7" || !strings.Contains(result.Content[1].Text, "not made a second time") {
		t.Errorf("the result is %s: %v", value, err)
	}
}
