package rehearsal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A record has the attempts at one past turn.
type record struct {
	steps.Attempt                 // the last
	all           []steps.Attempt // oldest first
	mail          []runner.TriggerEvent
	end           events.TurnStep
}

// A skipError says why a turn cannot be rehearsed.
type skipError string

func (e skipError) Error() string { return string(e) }

const (
	errErased  skipError = "its customer was erased"
	errGone    skipError = "its record was erased, has expired, or was never written"
	errCut     skipError = "its record was cut, because a value was too long"
	errGaps    skipError = "its record lacks steps"
	errNoModel skipError = "it ended before the model was asked"
	errUnended skipError = "it has not ended"
)

// recordOf returns the newest turn among the attempts at a mail, or a skipError.
func recordOf(attempts []steps.Attempt) (record, error) {
	attempts = slices.DeleteFunc(attempts, func(a steps.Attempt) bool { return len(a.Steps) == 0 })
	if len(attempts) == 0 {
		return record{}, errGone
	}
	r := record{Attempt: attempts[len(attempts)-1]}
	r.all = slices.DeleteFunc(attempts, func(a steps.Attempt) bool { return a.WorkKey != r.WorkKey })
	end, ended := r.End()
	_, asked := r.Step(events.StepAnswer)
	_, resumed := r.Step(events.StepResumed)
	switch {
	case !ended:
		return r, errUnended
	case r.Missing() > 0:
		return r, errGaps
	case slices.ContainsFunc(r.Steps, func(s events.TurnStep) bool { return s.Cut && s.Kind != events.StepInstructions }):
		return r, errCut
	case !asked && !resumed:
		return r, errNoModel
	}
	r.end = end
	for _, s := range r.Steps {
		if s.Kind != events.StepMail {
			continue
		}
		var e runner.TriggerEvent
		if json.Unmarshal(unescaped(s.Input), &e) != nil {
			return r, errCut
		}
		for i := range e.Attachments { // the record leaves out where they are
			e.Attachments[i].Mail = e.ID
		}
		r.mail = append(r.mail, e)
	}
	if len(r.mail) == 0 {
		return r, errGaps
	}
	return r, nil
}

// conversed returns the answers and the calls on which the turn's end rests.
func (r record) conversed() []events.TurnStep {
	if _, resumed := r.Step(events.StepResumed); resumed {
		return steps.Rounds(r.all)
	}
	return r.Steps
}

// run returns what the turn did.
func (r record) run() *Run {
	run := &Run{Reply: replyOf(r.end.Output), Calls: callsOf(r.conversed(), func(events.TurnStep) Fate { return Made })}
	for _, a := range r.all {
		run.Usage = budget.Sum(run.Usage, usageOf(a.Steps))
	}
	return run
}

// doubts lists what the record cannot tell exactly.
func (r record) doubts() (whys []string) {
	if len(r.all) > 1 || r.Attempt.Attempt > 1 {
		whys = append(whys, "it took several attempts, and is rehearsed as one")
	}
	if slices.ContainsFunc(r.Steps, func(s events.TurnStep) bool { return s.Redacted }) {
		whys = append(whys, "a secret was removed from its record")
	}
	return whys
}

// results answers calls from the record. The nth call with certain arguments gets the nth result for them. A call with new
// arguments gets a result of the same tool, in their order. Where the results run out, the last one is repeated.
func (r record) results() Results {
	same, ofTool := map[string][]events.TurnStep{}, map[string][]events.TurnStep{}
	for _, s := range r.conversed() {
		fate := stoppedFate(s)
		if s.Kind != events.StepCall || s.Approved || fate.ByRule() || !reachedTool(s) {
			continue
		}
		key := callKey(s.Tool, s.Input)
		same[key] = append(same[key], s)
		if fate != Refused { // a refusal is about its own arguments
			ofTool[s.Tool] = append(ofTool[s.Tool], s)
		}
	}
	take := func(from map[string][]events.TurnStep, key string, fate Fate) (Result, bool) {
		left := from[key]
		if len(left) == 0 {
			return Result{}, false
		}
		from[key] = left[min(1, len(left)-1):]
		return resultOf(left[0], fate), true
	}
	return func(name string, args json.RawMessage) (Result, bool) {
		if result, ok := take(same, callKey(name, args), Recorded); ok {
			return result, true
		}
		return take(ofTool, name, OtherArguments)
	}
}

// reachedTool is false for a call that the seat refused because it lacked the tool. A draft may have it.
func reachedTool(call events.TurnStep) bool {
	return call.Refusal == "" || !strings.HasPrefix(call.Error, model.NoSuchTool)
}

// resultOf returns what a recorded call returned, so that the model reads the same.
func resultOf(call events.TurnStep, fate Fate) Result {
	r := Result{Fate: fate}
	switch {
	case call.Error == "":
		r.Value = call.Output
	case call.Refusal != "":
		r.Err = errcode.New(errcode.Code(call.Refusal), "%s", call.Error)
	case len(call.Output) > 0:
		r.Err = &tool.ResultError{Text: call.Error, Result: call.Output}
	case call.Outcome == string(events.CallUnknown):
		r.Err = &tool.UnheardError{Err: errors.New(call.Error)}
	default:
		r.Err = errors.New(call.Error)
	}
	return r
}

// stoppedBy reports whether the turn made that call, and the verdict's rule stopped it. A rule's number may have changed.
func (r record) stoppedBy(name string, v rules.Verdict) bool {
	_, rule, _ := strings.Cut(v.Rule, ": ")
	return rule != "" && slices.ContainsFunc(r.conversed(), func(s events.TurnStep) bool {
		return strings.HasSuffix(s.Rule, ": "+rule) && callKey(s.Tool, s.Input) == callKey(name, v.Args)
	})
}

// passages returns what gives a turn the passages of the record, or nil if it has none.
func (r record) passages() turn.DocumentsFunc {
	s, has := r.Step(events.StepDocuments)
	if !has {
		return nil
	}
	return func(context.Context, string, []json.RawMessage) (json.RawMessage, error) {
		if s.Error != "" {
			return nil, errors.New(s.Error)
		}
		return unescaped(s.Output), nil
	}
}

// awaits reports whether the turn ended by asking a seat, and the mail with that id is the answer.
func (r record) awaits(mailID string) bool {
	return slices.ContainsFunc(r.conversed(), func(s events.TurnStep) bool {
		var question struct{ ID, To string }
		return s.Tool == tool.NameAsk && json.Unmarshal(s.Output, &question) == nil && json.Unmarshal(s.Input, &question) == nil &&
			events.OpenQuestion{ID: question.ID}.Answer(question.To, 0, nil, "").ID == mailID
	})
}

// questions returns those of other seats that the turn answers, as far as its own mail tells.
func (r record) questions() (q events.Questions) {
	for _, e := range r.mail {
		if e.Actor == "" {
			q = q.And(events.Mail{ID: e.ID, Type: e.Type, Source: cmp.Or(e.Source, e.Sender), Conversation: e.Conversation, Data: e.Data}.Answers())
		}
	}
	return q
}
