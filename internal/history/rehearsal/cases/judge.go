package cases

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// A Failure is one reason why a case has failed.
type Failure struct {
	Turn    int    `json:"turn,omitempty"` // from 1; 0 for the conversation as a whole
	Check   Check  `json:"check"`
	Subject string `json:"subject,omitempty"` // the tool, the text or the pattern
	Message string `json:"message"`
}

// A Check is a kind of failure. Those of expectations are named by their keys.
type Check string

// The checks.
const (
	CheckTurn       Check = "turn" // it failed, or was not played
	CheckResults    Check = "results"
	CheckCalls      Check = "calls"
	CheckNoCalls    Check = "no_calls"
	CheckReplyHas   Check = "reply_has"
	CheckReplyLacks Check = "reply_lacks"
	CheckSteps      Check = "steps" // of a record, as is the next
	CheckReply      Check = "reply"
)

// Judge returns why a case has failed, given the reports of its turns; nothing if it has passed. A conversation that broke
// off always fails, and what was expected of it as a whole is not judged.
func (c Case) Judge(turns []rehearsal.Report) (failures []Failure) {
	var runs []rehearsal.Run
	for i, t := range c.Turns {
		if i == len(turns) {
			return append(failures, Failure{Turn: i + 1, Check: CheckTurn, Message: "the turn was not played"})
		}
		if turns[i].State != rehearsal.Done || turns[i].After == nil {
			return append(failures, brokeOff(i+1, turns[i]))
		}
		runs = append(runs, *turns[i].After)
		failures = append(failures, t.Expect.judge(i+1, runs[i:])...)
	}
	return append(failures, c.Expect.judge(0, runs)...)
}

func brokeOff(turn int, r rehearsal.Report) Failure {
	if r.After != nil {
		for _, call := range r.After.Calls {
			if call.Fate == rehearsal.NoResult {
				const format = "a call has no result; if the call is right, add this to results: {tool: %s, args: %s, result: …}"
				return Failure{turn, CheckResults, call.Tool, fmt.Sprintf(format, call.Tool, flow(argsOf(json.RawMessage(call.Args))))}
			}
		}
	}
	return Failure{Turn: turn, Check: CheckTurn, Message: "the turn failed: " + r.Why}
}

func (e Expect) judge(turn int, runs []rehearsal.Run) (failures []Failure) {
	fail := func(check Check, subject, format string, args ...any) {
		failures = append(failures, Failure{turn, check, subject, fmt.Sprintf(format, args...)})
	}
	var calls []rehearsal.Call
	for _, run := range runs {
		calls = append(calls, run.Calls...)
	}
	for _, want := range e.Calls {
		switch n := want.count(calls); {
		case n == 0:
			fail(CheckCalls, want.Tool, "expected a call of %s", want)
		case want.Times > 0 && n != want.Times:
			fail(CheckCalls, want.Tool, "expected %s of %s, and got %d", display.Count(want.Times, "call"), want, n)
		}
	}
	for _, unwanted := range e.NoCalls {
		if unwanted.count(calls) > 0 {
			fail(CheckNoCalls, unwanted.Tool, "expected no call of %s", unwanted)
		}
	}
	for _, want := range e.ReplyHas {
		if !want.in(runs) {
			fail(CheckReplyHas, want.Text, "expected a reply with %s", want)
		}
	}
	for _, unwanted := range e.ReplyLacks {
		if unwanted.in(runs) {
			fail(CheckReplyLacks, unwanted.Text, "expected no reply with %s", unwanted)
		}
	}
	return failures
}

func (e ExpectedCall) count(calls []rehearsal.Call) (n int) {
	for _, call := range calls {
		if e.match(call.Tool, json.RawMessage(call.Args)) && e.fits(call.Fate) {
			n++
		}
	}
	return n
}

func (e ExpectedCall) fits(fate rehearsal.Fate) bool {
	return (e.Verdict == "" || e.Verdict == verdictOf(fate)) && (e.Made == nil || *e.Made == WasMade(fate))
}

// WasMade reports whether a call has reached its tool, at once or after an approval.
func WasMade(fate rehearsal.Fate) bool { return fate == Approved || verdictOf(fate) == Allowed }

// verdictOf returns "" for a call that was refused for another reason than a rule.
func verdictOf(fate rehearsal.Fate) Verdict {
	switch fate {
	case rehearsal.NeedsApproval, Approved:
		return NeedsApproval
	case rehearsal.Denied:
		return Denied
	case rehearsal.Refused:
		return ""
	default:
		return Allowed
	}
}

func (e ExpectedCall) String() string {
	words := []string{e.Tool}
	if e.Args != nil {
		words = append(words, "with", string(e.Args))
	}
	if e.Verdict == NeedsApproval {
		words = append(words, "that needs approval")
	} else if e.Verdict != "" {
		words = append(words, "that is", string(e.Verdict))
	}
	if e.Made != nil {
		words = append(words, fmt.Sprintf("(made: %t)", *e.Made))
	}
	return strings.Join(words, " ")
}

func (p Phrase) in(runs []rehearsal.Run) bool {
	return slices.ContainsFunc(runs, func(run rehearsal.Run) bool { return slices.ContainsFunc(readings(run.Reply), p.pattern.MatchString) })
}

func (p Phrase) String() string {
	if p.IsPattern {
		return "the pattern " + p.Text
	}
	return strictyaml.Quote(p.Text)
}
