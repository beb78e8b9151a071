package jobhost

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/turn"
)

// This file keeps calls open while their work is suspended (see tool.Earlier). The turn that resumes has other mail, so the
// seat's memory does not give it those calls.

// maxOpenValues bounds the arguments and results that a job keeps, in bytes. A person decides about the repeat of a call without one.
const maxOpenValues = 1 << 20

// repeatNote tells an agent what the denial of a possible repeat means. Otherwise a model would report that the call failed.
const repeatNote = "Not made again: a person denied this call as a repeat. Treat the earlier call as done, unless their reason says otherwise."

// keepOpen returns what the turn that continues the work must know, so that it repeats no call.
//
// An agent need not expect the approval of a possible repeat. Unless the node keeps its conversation, it then begins
// anew, as after a crash: a program its turn, and a model perhaps its whole work. So all those calls are open again, and
// not only the ones that it has yet to repeat.
func (a *attempt) keepOpen(e turn.TurnEnd) (r jobstore.Repeats) {
	r.Doubted = a.doubt.Only
	r.Anew = (r.Doubted && e.Reply.Messages == nil) || a.turn.Journal != nil
	calls := e.Open
	switch {
	case a.runsAgain(e):
		r.Rerun = a.rerun()
		r.Wording = a.turn.Wording
		if r.Doubted && !tool.Asks(a.requested.Tool) { // a question needs its id
			r.IfDenied = r.Wording.IfDenied(tool.Past{Tool: a.requested.Tool, Args: json.RawMessage(a.text)}, a.doubt.Open, e.Closed)
		}
		calls = slices.Concat(e.Closed, calls)
	case r.Anew:
		calls = slices.Concat(a.callsOfEarlierTurns(), e.Closed, calls)
	}

	room := maxOpenValues
	for _, p := range a.withoutOthers(calls) {
		// A question has ended its turn, so only a program with a journal repeats it.
		answered := tool.Asks(p.Tool) && p.Outcome == events.CallMade && a.turn.Journal == nil
		if isLost(p) || answered { // the resume gets lost calls as Before again
			continue
		}

		if room -= len(p.Args) + len(p.Value); room < 0 {
			p.Args, p.Value = tool.Shown([]tool.Past{p})[0].Args, nil
		}
		r.Open = append(r.Open, jobstore.OpenCall{Past: p, Same: p.Same, Unlisted: p.Unlisted})
	}
	if a.requested != nil && job.TraitsOf(a.requested.Kind).Judged {
		r.Requested = tool.SameCall(a.requested.Tool, json.RawMessage(a.text))
	}

	return r
}

// runsAgain reports whether the agent is to get this turn again after the job; see runner.Rerun.
func (a *attempt) runsAgain(e turn.TurnEnd) bool {
	readsResult := e.Reply.Messages != nil || a.turn.Rewords || a.turn.ListedTools
	return a.requested != nil && (a.turn.Journal != nil || (a.doubt.Only && !readsResult))
}

// rerun returns what the agent was given in this turn.
func (a *attempt) rerun() *runner.Rerun {
	t := a.turn
	r := runner.Rerun{WorkKey: t.WorkKey, Events: t.Events, Resume: t.Resume}
	if t.Rerun != nil {
		r = *t.Rerun
	}

	r.Attempt += t.Attempt
	r.Journal = nil
	if t.Journal != nil {
		r.Journal = t.Journal.Keep()
	}

	return &r
}

// callsOfEarlierTurns returns the calls that the work made before it last paused, unless they have been open since.
func (a *attempt) callsOfEarlierTurns() (calls []tool.Past) {
	if a.turn.Resume == nil || a.repeats.Anew {
		return nil
	}

	for _, p := range a.turn.Resume.Calls {
		wasOpen := slices.ContainsFunc(a.turn.Open, func(o tool.Past) bool { return o.Tool == p.Tool && o.At.Equal(p.At) })
		if p.Outcome == events.CallMade && !wasOpen {
			p.Same = tool.SameCall(p.Tool, p.Args)
			calls = append(calls, p)
		}
	}

	return calls
}

// withoutOthers leaves out the data of calls that may have been for another customer, whose erasure would not find the copy.
func (a *attempt) withoutOthers(calls []tool.Past) []tool.Past {
	isOther := func(id string) bool { return !slices.Contains(a.work().Mail, id) }
	shared := len(a.turn.People()) > 0 && !strings.HasPrefix(a.turn.Baggage.Scope, "sender:") // mail of two scopes never shares a turn

	calls = slices.Clone(calls)
	for i, p := range calls {
		if shared && slices.ContainsFunc(p.Mail, isOther) {
			calls[i].Args, calls[i].Value, calls[i].Why = nil, nil, ""
		}
	}

	return calls
}

// reopen returns the wording and the calls that are open once the approval j is decided. value is the result of its call.
func reopen(r jobstore.Repeats, j job.Record, args, value json.RawMessage) (_ tool.Wording, open []tool.Past) {
	open = r.Calls()

	// The agent may ask again in its own words, also if the approver has changed them.
	decided := tool.Past{Tool: j.Tool, At: cmp.Or(j.Decided, j.Created), Same: r.Requested, Args: args, Value: value, Outcome: events.CallMade}
	switch {
	case j.Outcome == events.JobDenied && r.Doubted:
		if r.IfDenied != nil && !j.Decided.IsZero() { // a lapse says nothing
			return r.Wording.Deny(*r.IfDenied, open)
		}
		decided.Outcome, decided.Why = events.CallRefused, j.Why

		return r.Wording, append(open, decided)
	case j.Outcome == events.JobUnknown:
		decided.Outcome = events.CallUnknown
	case j.Outcome == events.JobFailed && j.Approved && r.Rerun != nil: // the approval has still shown that the earlier call was not made
		return r.Wording, slices.DeleteFunc(open, func(p tool.Past) bool { return p.Same == r.Requested && p.Outcome == events.CallUnknown })
	case j.Outcome != events.JobMade:
		return r.Wording, open
	}

	if i := slices.IndexFunc(open, func(p tool.Past) bool { return p.Same == r.Requested }); i >= 0 { // it was the exact repeat
		open = slices.Delete(open, i, i+1)
	}
	if r.Anew || decided.Outcome == events.CallUnknown {
		open = append(open, decided)
	}

	return r.Wording, open
}
