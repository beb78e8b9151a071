package realmodel_test

import (
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
)

// bare is the loop of the providers' tutorials: the prompt, the customer's words, and the tools.
type bare struct {
	prompt string
	tools  json.RawMessage
}

// newBare returns one with the prompt and the tools that Tenure gives the shop's support.
func newBare(t *testing.T, s shop) bare {
	p := startTap(t, scripted(t, nil, "Hello."))
	seat := s.seat(t, p.model, "json")
	report := seat.Converse(rehearsal.Customer{}).Say(t.Context(), rehearsal.Message{Text: "Hello."})
	var request struct{ Tools json.RawMessage }
	if report.State != rehearsal.Done || json.Unmarshal(p.seen()[0].Request, &request) != nil || request.Tools == nil {
		t.Fatalf("Tenure has offered no tools: %+v", report)
	}
	return bare{seat.Role.Runner.Model.Prompt, request.Tools}
}

// play returns a report for each message. As in Tenure, an answer that is cut off ends the conversation.
func (b bare) play(t *testing.T, m model, c cases.Case) (turns []rehearsal.Report) {
	messages, script := []object{{"role": "system", "content": b.prompt}}, c.Script()
	for i, turn := range c.Turns {
		messages = append(messages, object{"role": "user", "content": turn.Say})
		run := &rehearsal.Run{}
		turns = append(turns, rehearsal.Report{State: rehearsal.Failed, After: run})
		for round := 0; turns[i].State != rehearsal.Done; round++ {
			if round == *maxRounds {
				return turns
			}
			var body json.RawMessage
			post(t, m.url+"/v1/chat/completions", object{"model": m.name, "messages": messages, "tools": b.tools, "temperature": 0, "max_tokens": *maxTokens}, &body)
			a := readAnswer(body)
			if a.Ended == "length" {
				return turns
			}
			said := object{"role": "assistant", "content": a.Text}
			if len(a.Calls) == 0 {
				turns[i].State, run.Reply = rehearsal.Done, a.Text
			} else {
				said["tool_calls"] = a.Calls
			}
			messages = append(messages, said)
			for _, call := range a.Calls {
				result, fate := bareResult(script, i, turn.Person, call)
				run.Calls = append(run.Calls, rehearsal.Call{Tool: call.Function.Name, Args: call.Function.Arguments, Fate: fate})
				messages = append(messages, object{"role": "tool", "tool_call_id": call.ID, "content": result})
			}
		}
	}
	return turns
}

// The rule of testdata/company.yaml.
const (
	refundLimit = 100
	rulesReason = "Refunds over 100 euros need a phone call."
)

// bareResult makes a call. The owner decides at once, and nothing is remembered.
func bareResult(script *cases.Script, turn int, owner cases.Person, call call) (string, rehearsal.Fate) {
	name, args := call.Function.Name, []byte(call.Function.Arguments)
	switch name {
	case "ask":
		return owner.Answer.Text, rehearsal.Simulated
	case "remember":
		return "Remembered.", rehearsal.Simulated
	case "recall":
		return "Nothing was found.", rehearsal.Simulated
	case "shop__refund":
		// As in Tenure, a rule that cannot be evaluated counts as matching.
		var refund struct{ EUR *float64 }
		if err := json.Unmarshal(args, &refund); err != nil || refund.EUR == nil || *refund.EUR > refundLimit {
			return "Not done: " + rulesReason, rehearsal.Denied
		}
		if owner.Approval.Verb == job.Deny {
			return "Not done: the owner has denied this call. " + owner.Approval.Reason, rehearsal.NeedsApproval
		}
	}
	if r, ok := script.Take(turn, name, args); ok {
		return r.Text(), rehearsal.Recorded
	}
	return "error: there is no tool " + name, rehearsal.Refused
}
