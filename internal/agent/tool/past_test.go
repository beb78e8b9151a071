package tool_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// TestEarlier: a re-run hears what became of a call that an earlier attempt made, once. If it calls again, the call
// is made.
func TestEarlier(t *testing.T) {
	none := func(context.Context, json.RawMessage) (json.RawMessage, error) { return nil, nil }
	order := tool.OfServer(tool.Tool{Name: "shop__order", Outside: true, Hints: json.RawMessage(`{}`)}, none)
	send := tool.Send(nil)
	run := tool.Run{ID: "r2", Seat: "dev", WorkKey: "e1"}
	past := func(of tool.Tool, outcome events.CallOutcome, value string) tool.Past {
		args := json.RawMessage(`{"what":"paper","to":"cto"}`)
		return tool.Past{Scope: run.Scope(), Tool: of.Name, Args: args, At: time.Date(2026, 3, 4, 5, 1, 2, 0, time.UTC), Outcome: outcome, Value: json.RawMessage(value), Same: tool.SameCall(of.Name, args)}
	}
	const same, other = `{"to":"cto", "what":"paper"}`, `{"what":"a ream of paper","to":"cto"}`
	for name, c := range map[string]struct {
		tool    tool.Tool
		before  []tool.Past
		rewords bool
		args    string
		says    string // "" if the call is to be made
	}{
		"nothing before":               {order, nil, true, same, ""},
		"it returned":                  {order, []tool.Past{past(order, events.CallMade, `{"content":[{"type":"text","text":"no. 7"}]}`)}, false, same, `made this call at 2026-03-04T05:01:02Z. This is what it returned; call again to make it anew.","type":"text"},{"type":"text","text":"no. 7"}]}`},
		"it returned more than kept":   {order, []tool.Past{past(order, events.CallMade, "")}, false, same, "too long to be kept; treat it as done, and do not repeat"},
		"nobody knows":                 {order, []tool.Past{past(order, events.CallUnknown, "")}, false, same, "may have made this call at 2026-03-04T05:01:02Z"},
		"it failed":                    {order, []tool.Past{past(order, events.CallFailed, "")}, true, same, ""},
		"another call by a program":    {order, []tool.Past{past(order, events.CallUnknown, "")}, false, other, ""},
		"another call by a model":      {order, []tool.Past{past(order, events.CallUnknown, "")}, true, other, `has called shop__order: [{"tool":"shop__order","args":{"what":"paper","to":"cto"},"at":"2026-03-04T05:01:02Z","outcome":"unknown"}]`},
		"another tool":                 {order, []tool.Past{past(send, events.CallMade, "{}")}, true, same, ""},
		"one that has no other effect": {send, []tool.Past{past(send, events.CallUnknown, "")}, true, same, ""},
	} {
		e := tool.NewEarlier(run, c.before, c.rewords)
		value, err, answered := e.Answer(c.tool, tool.SameCall(c.tool.Name, json.RawMessage(c.args)))
		said := string(value)
		if err != nil {
			said = err.Error()
		}
		if answered != (c.says != "") || !strings.Contains(said, c.says) || err != nil && errcode.Of(err) == nil {
			t.Errorf("%s: got %s %v, answered %t; want %q", name, value, err, answered, c.says)
		}
		if _, _, again := e.Answer(c.tool, tool.SameCall(c.tool.Name, json.RawMessage(c.args))); again {
			t.Errorf("%s: it cannot make the call", name)
		}
	}
}

// TestEarlierMailOfOtherWork: mail that an earlier attempt sent when the work had other messages would now get another
// id, so the record answers, once for all attempts that sent it. Other mail of that attempt has its own record. Mail
// that may not have been sent, or that may have been about another message, is sent.
func TestEarlierMailOfOtherWork(t *testing.T) {
	batch := tool.Run{ID: "r1", Seat: "dev", WorkKey: "e1+e2"}.Scope()
	same := tool.SameCall(tool.NameSend, json.RawMessage(`{"to":"ops"}`))
	past := func(outcome events.CallOutcome, value string) tool.Past {
		return tool.Past{Tool: tool.NameSend, Same: same, Scope: batch, Outcome: outcome, Value: json.RawMessage(value), Leads: true}
	}
	first, second, unknown := past(events.CallMade, `{"id":"1"}`), past(events.CallMade, `{"id":"2"}`), past(events.CallUnknown, "")
	run := tool.Run{ID: "r4", Seat: "dev", WorkKey: "e1"}
	own := past(events.CallMade, `{"id":"3"}`) // this call makes the same id again
	own.Scope = run.Scope()
	others := past(events.CallMade, `{"id":"4"}`)
	others.Leads = false
	e := tool.NewEarlier(run, []tool.Past{own, own, others, unknown, first, second, first, second}, false)
	for _, want := range []string{"", `{"id":"1"}`, `{"id":"2"}`, ""} {
		value, err, answered := e.Answer(tool.Send(nil), same)
		said := string(value)
		if err != nil {
			said = err.Error()
		}
		if answered != (want != "") || !strings.Contains(said, want) {
			t.Errorf("got %q, answered %t; want %q", said, answered, want)
		}
	}
}

// TestShown: what an agent is told of earlier calls is bounded, and the newest calls have their texts first.
func TestShown(t *testing.T) {
	long, short := json.RawMessage(`"`+strings.Repeat("x", 5_000)+`"`), json.RawMessage(`"`+strings.Repeat("x", 3_000)+`"`)
	before := []tool.Past{{Args: short}, {Args: short, Value: long}}
	for range 20 {
		before = append(before, tool.Past{Args: short})
	}
	shown := tool.Shown(before)
	if len(shown) != 22 || shown[0].Args != nil || shown[1].Value != nil || shown[21].Args == nil || before[0].Args == nil {
		t.Errorf("of %d calls, %d are shown, the first with %d bytes", len(before), len(shown), len(shown[0].Args))
	}
	for range 25 * 128 { // as many as attempts can make
		before = append(before, tool.Past{Tool: strings.Repeat("x", 64), Outcome: events.CallFailed, Why: strings.Repeat("x", 1_000)})
	}
	if line, err := json.Marshal(tool.Shown(before)); err != nil || len(line) > 200_000 {
		t.Errorf("%d calls take %d bytes of a turn: %v", len(before), len(line), err)
	}
}

func TestOnlyMailUnderEarlierIDsIsSentAgain(t *testing.T) {
	run, send := tool.Run{ID: "r2", Seat: "dev", WorkKey: "e1"}, tool.Send(nil)
	for name, c := range map[string]struct {
		tool   tool.Tool
		before tool.Past
		want   bool
	}{
		"the same work":         {send, tool.Past{Same: "same", Scope: run.Scope()}, true},
		"another batch":         {send, tool.Past{Same: "same", Scope: "other", Nth: 1}, true},
		"its ids are not known": {send, tool.Past{Same: "same", Scope: "other"}, false},
		"other mail":            {send, tool.Past{Same: "other", Scope: run.Scope()}, false},
		"a server's tool":       {tool.Tool{Name: "shop__order"}, tool.Past{Same: "same", Scope: run.Scope()}, false},
	} {
		if got := tool.NewEarlier(run, []tool.Past{c.before}, false).Again(c.tool, "same"); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
