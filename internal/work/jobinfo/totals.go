package jobinfo

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/rules"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/internal/work/steps"
)

const maxEarlierCalls = 10

// totalReader is a Jobs that can read a call's arguments, and the totals of a seat's rules.
type totalReader interface {
	Load(ctx context.Context, j job.Record, v events.JobData) ([]byte, error)
	Total(ctx context.Context, handle, key string) (events.TotalCounted, error)
}

// callReader is a Records that can list calls.
type callReader interface {
	Calls(ctx context.Context, q steps.CallQuery) ([]steps.Call, steps.Place, error)
}

var periods = map[string]string{"day": "today", "week": "this week", "month": "this month"}

// totals returns those that an approval's call would count for if it were made now, or nil if they are not known.
func (r *Reader) totals(ctx context.Context, j job.Record) []job.Total {
	stored, readable := r.Jobs.(totalReader)
	role, known := r.Company.Role(j.Handle)
	if !readable || !known || r.Now == nil {
		return nil
	}
	args, err := stored.Load(ctx, j, j.Args)
	if err != nil {
		return nil
	}

	all := []job.Total{}
	call := rules.Call{Tool: j.Tool, Args: args, Requester: j.Baggage.Requester, At: r.Now()}
	for _, l := range rules.Limits(r.Company, role, call) {
		t := job.Total{Of: cmp.Or(l.Total.Of, "calls"), Period: periods[l.Window.String()], Whose: whose(l.Total, call.Requester), Adds: l.Adds, Limit: l.Max}
		if counted, err := stored.Total(ctx, j.Handle, l.Charge.Key); err == nil {
			t.Used = new(l.Used(counted))
		}
		all = append(all, t)
	}

	return all
}

// whose says whose calls a total adds up.
func whose(t company.Total, who events.Requester) string {
	switch {
	case !t.PerUser:
		return "the seat"
	case who.User == "":
		return "all who are not verified"
	}
	return "this user"
}

// earlierCalls returns the newest calls of an approval's tool in its conversation, oldest first, or nil if the record
// cannot be read. Their arguments are withheld as in lookupsIn.
func (r *Reader) earlierCalls(ctx context.Context, j job.Record) (all []job.EarlierCall, more bool) {
	records, readable := r.Records.(callReader)
	if !readable || r.Company.Retention().Turns == 0 || j.Conversation == "" { // "" would match every customer's calls
		return nil, false
	}
	calls, next, err := records.Calls(ctx, steps.CallQuery{
		Handle: j.Handle, Conversation: j.Conversation, Tool: j.Tool, Limit: maxEarlierCalls,
		Outcomes: []string{string(events.CallMade), string(events.CallFailed), string(events.CallUnknown)},
	})
	if err != nil {
		return nil, false
	}

	all = []job.EarlierCall{}
	slices.Reverse(calls)
	for _, c := range withoutRepeats(calls) {
		earlier := job.EarlierCall{At: c.Step.At, Outcome: c.Step.Outcome}
		if r.Who.Has(identity.Read) || j.Tool == "ask" || strings.Contains(j.Tool, "__") {
			earlier.Arguments = events.Shorten(string(c.Step.Input), maxLookupText)
		}
		all = append(all, earlier)
	}

	return all, next != steps.Place{}
}

// withoutRepeats leaves out the calls for which a later attempt only got the result of an earlier attempt at the same
// work. Equal calls within one attempt were each made, so they stay.
func withoutRepeats(calls []steps.Call) (distinct []steps.Call) {
	type key struct{ within, args, outcome string }
	inRun := map[key]int{}
	inWork := map[key]int{}

	for _, c := range calls {
		run := key{c.Run, string(c.Step.Input), c.Step.Outcome}
		work := key{c.WorkKey, run.args, run.outcome}
		inRun[run]++
		if inRun[run] > inWork[work] {
			inWork[work]++
			distinct = append(distinct, c)
		}
	}

	return distinct
}
