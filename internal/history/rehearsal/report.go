package rehearsal

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// State says how far a rehearsal is. The values are those of RehearsalState in the API.
type State string

// The states of a rehearsal.
const (
	Running    State = "RUNNING"
	Done       State = "DONE"
	Unfinished State = "UNFINISHED" // a call had no result
	Skipped    State = "SKIPPED"
	Stopped    State = "STOPPED" // at a cap
	Failed     State = "FAILED"
)

// Fate says what became of a call. The values are those of CallFate in the API.
type Fate string

// The fates of calls.
const (
	Made           Fate = "MADE" // in the turn as it ran
	Recorded       Fate = "RECORDED"
	OtherArguments Fate = "OTHER_ARGUMENTS"
	Simulated      Fate = "SIMULATED"
	Live           Fate = "LIVE"
	Denied         Fate = "DENIED"
	NeedsApproval  Fate = "NEEDS_APPROVAL"
	Refused        Fate = "REFUSED"
	NoResult       Fate = "NO_RESULT"
)

// ByRule reports whether the seat's rules kept the call from its tool.
func (f Fate) ByRule() bool { return f == Denied || f == NeedsApproval }

// A Report is what came of rehearsing one turn. Nodes pass it to each other as JSON.
type Report struct {
	State       State    `json:"state"`
	Why         string   `json:"why,omitempty"`
	Message     string   `json:"message,omitempty"`
	Before      *Run     `json:"before,omitempty"` // nil for a message that was never sent
	After       *Run     `json:"after,omitempty"`
	SameCalls   *bool    `json:"same_calls,omitempty"`
	Approximate []string `json:"approximate,omitempty"`
	// User repeats that of the Work. Without it, release 0.6.0 warns that a visitor was answered instead.
	User string `json:"user,omitempty"`
}

// A Run is what a turn did.
type Run struct {
	Reply string       `json:"reply,omitempty"`
	Calls []Call       `json:"calls,omitempty"`
	Usage events.Usage `json:"usage"`
}

// A Call is one call of a tool.
type Call struct {
	Tool string `json:"tool"`
	Args string `json:"args"` // as the model wrote them, with the bound ones
	Fate Fate   `json:"fate"`
	Rule string `json:"rule,omitempty"`
}

// note adds something that could not be rebuilt exactly.
func (r *Report) note(whys ...string) {
	for _, why := range whys {
		if !slices.Contains(r.Approximate, why) {
			r.Approximate = append(r.Approximate, why)
		}
	}
}

// reportOf sums up a rehearsed turn. fate says how a call was answered that has reached its tool.
func reportOf(done turn.Rehearsed, fate func(events.TurnStep) Fate) Report {
	r := Report{State: Done, After: &Run{Reply: replyOf(done.Reply.JSON), Calls: callsOf(done.Steps, fate), Usage: usageOf(done.Steps)}}
	if done.Err == nil {
		return r
	}
	r.State, r.Why = Failed, done.Err.Error()
	if missing, is := errors.AsType[*noResultError](done.Err); is {
		r.State, r.Why = Unfinished, missing.Error()
	} else if noRoom, is := errors.AsType[*meter.NoRoomError](done.Err); is && noRoom.Exhausted {
		r.State, r.Why = Stopped, noRoom.Why
	}
	return r
}

// replyOf returns the text of a model's reply; "" for silence, and for a turn that waits.
func replyOf(reply json.RawMessage) string {
	text, _ := outcome.Text(reply)
	return text
}

func messageOf(mail []runner.TriggerEvent) string {
	texts := make([]string, len(mail))
	for i, e := range mail {
		texts[i] = outcome.Words(e.Data, "question")
		if e.Type == events.JobFinished {
			texts[i] = cmp.Or(jobResultInWords(e.Data), texts[i])
		}
	}
	return strings.Join(texts, "\n")
}

// jobResultInWords says how the job ended after which a turn goes on. It returns "" for data that it does not know.
func jobResultInWords(data json.RawMessage) string {
	var j struct {
		Kind                 events.JobKind
		Outcome              events.JobOutcome
		Tool, By, Why, Reply string
	}
	if json.Unmarshal(data, &j) != nil {
		return ""
	}

	var by, why string
	if j.By != "" {
		by = " by " + j.By
	}
	if j.Why != "" {
		why = ": " + j.Why
	}

	switch {
	case j.Kind == events.JobApproval && j.Outcome == events.JobMade:
		return "(The call of " + j.Tool + " was approved" + by + ", and made" + why + ")"
	case j.Kind == events.JobApproval && j.Outcome == events.JobDenied:
		return "(The call of " + j.Tool + " was denied" + by + why + ")"
	case j.Kind == events.JobApproval:
		return "(The call of " + j.Tool + " has the outcome " + string(j.Outcome) + why + ")"
	case j.Kind == events.JobConversation:
		return "(The conversation is back with the agent" + why + ")"
	case j.Outcome == events.JobAnswered:
		return "(The agent's question was answered" + by + ": " + j.Reply + ")"
	case j.Kind != "":
		return "(The agent's " + string(j.Kind) + " has the outcome " + string(j.Outcome) + why + ")"
	}

	return ""
}

// callsOf lists the calls that the model has made.
func callsOf(all []events.TurnStep, fate func(events.TurnStep) Fate) (calls []Call) {
	for _, s := range all {
		if s.Kind != events.StepCall || s.Approved {
			continue
		}
		c := Call{Tool: s.Tool, Args: string(unescaped(s.Input)), Fate: stoppedFate(s), Rule: s.Rule}
		if c.Fate == "" {
			c.Fate = fate(s)
		}
		calls = append(calls, c)
	}
	return calls
}

// stoppedFate returns the fate of a call that had no effect, or "".
func stoppedFate(call events.TurnStep) Fate {
	switch {
	case call.Refusal == string(errcode.Denied):
		return Denied
	case call.Refusal == string(errcode.OnRecord) && strings.HasPrefix(call.Error, jobhost.ApprovalRequired):
		return NeedsApproval
	case call.Outcome == string(events.CallRefused):
		return Refused
	}
	return ""
}

// usageOf adds up the requests among some steps.
func usageOf(all []events.TurnStep) (used events.Usage) {
	for _, s := range all {
		if s.Kind != events.StepAnswer && s.Kind != events.StepReview {
			continue
		}
		if s.Usage.MicroUSD == 0 {
			s.Usage.Unpriced = s.Usage.Tokens()
		}
		used = budget.Sum(used, s.Usage)
	}
	return used
}

// sameCalls reports whether two runs made equal calls, and the rules treated them alike. Their order does not count, since
// reads run at once.
func sameCalls(before, after []Call) bool {
	keys := func(calls []Call) []string {
		all := make([]string, len(calls))
		for i, c := range calls {
			all[i] = callKey(c.Tool, json.RawMessage(c.Args))
			if c.Fate.ByRule() {
				all[i] += string(c.Fate)
			}
		}
		slices.Sort(all)
		return all
	}
	return slices.Equal(keys(before), keys(after))
}

// Limits of a report that leaves its node. With six bytes of JSON for each, it stays within a reply on the bus.
const (
	maxShownText  = 12 << 10
	maxShownArgs  = 16 << 10 // of all calls of a run
	maxShownCalls = 64
	maxShownName  = 128
)

// shortened returns the report within those limits.
func (r Report) shortened() Report {
	r.Why, r.Message = steps.Shorten(r.Why, maxShownText/8), steps.Shorten(r.Message, maxShownText)
	for _, run := range []**Run{&r.Before, &r.After} {
		if *run == nil {
			continue
		}
		short := Run{Reply: steps.Shorten((*run).Reply, maxShownText), Usage: (*run).Usage}
		calls := (*run).Calls
		if len(calls) > maxShownCalls {
			calls = calls[:maxShownCalls]
			r.note("the report leaves out the calls after the 64th")
		}
		for _, c := range calls {
			c.Tool, c.Args = steps.Shorten(c.Tool, maxShownName), steps.Shorten(c.Args, maxShownArgs/len(calls))
			short.Calls = append(short.Calls, c)
		}
		*run = &short
	}
	return r
}

// unescaped returns a value of the record as turns read it.
func unescaped(value json.RawMessage) json.RawMessage {
	return json.RawMessage(plainjson.Unescape(string(value)))
}
