package jobinfo

import (
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	maxEarlierCalls    = 10
	maxRememberedCalls = 100 // of all tools of a conversation
	holderTimeout      = soFarTimeout / 2
)

// Memories asks the holder of a seat.
type Memories interface {
	Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error)
}

// earlierCalls returns the newest calls of an approval's tool in its conversation, oldest first, or nil if they are not known.
// more says that the list may be incomplete.
func (r *Reader) earlierCalls(ctx context.Context, j job.Record) (all []job.EarlierCall, more bool) {
	if r.Records == nil || r.Memories == nil || r.Company.Retention().Turns == 0 {
		return nil, false
	}

	// Mail without a conversation gets a job's id as one, but its calls until then are not recorded under that id.
	_, ofJob := events.JobKey(j.Conversation)
	matchesOthers := j.Conversation == "" || j.Baggage.Scope == events.MixedScope
	if ofJob || matchesOthers {
		return nil, false
	}

	recorded, next, err := r.Records.Calls(ctx, steps.CallQuery{
		Handle: j.Handle, Conversation: j.Conversation, Tool: j.Tool,
		Outcomes: []string{string(events.CallMade), string(events.CallFailed), string(events.CallUnknown)},
	})
	if err != nil {
		return nil, false
	}

	remembered, whole := r.rememberedCalls(ctx, j)
	all, inDoubt := unrecordedCalls(j, recorded, remembered)
	all = append(all, recordedCalls(j, recorded, r.Who.Has(identity.Read))...)
	slices.SortStableFunc(all, func(a, b job.EarlierCall) int { return a.At.Compare(b.At) })
	more = next != steps.Place{} || !whole || inDoubt || len(all) > maxEarlierCalls

	return shortlist(all), more
}

// shortlist drops the oldest calls beyond maxEarlierCalls. It begins with the failed ones, which anybody can cause.
func shortlist(all []job.EarlierCall) []job.EarlierCall {
	for len(all) > maxEarlierCalls {
		i := max(0, slices.IndexFunc(all, func(c job.EarlierCall) bool { return c.Outcome == string(events.CallFailed) }))
		all = slices.Delete(all, i, i+1)
	}
	return all
}

// rememberedCalls asks a silent holder only once, so that it leaves time for the request's other jobs.
func (r *Reader) rememberedCalls(ctx context.Context, j job.Record) (_ []knowledge.SeenCall, whole bool) {
	if slices.Contains(r.silent, j.Handle) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()

	answer, err := r.Memories.Ask(ctx, j.Handle, knowledge.Inquiry{Want: knowledge.WantCalls, Conversation: j.Conversation, Limit: maxRememberedCalls})
	if err != nil {
		r.silent = append(r.silent, j.Handle)
		return nil, false
	}

	return answer.Calls, !answer.More
}

// otherScope reports whether a call in that memory scope is known to be for somebody else than j.
func otherScope(j job.Record, scope string) bool {
	return !slices.Contains([]string{"", events.MixedScope, j.Baggage.Scope}, scope)
}

// recordedCalls lists calls oldest first. It withholds arguments as lookupsIn does, and those that may be another customer's.
func recordedCalls(j job.Record, recorded []steps.Call, readsSeat bool) (all []job.EarlierCall) {
	for _, c := range slices.Backward(recorded) {
		if otherScope(j, c.Scope) {
			continue
		}

		earlier := job.EarlierCall{At: c.Step.At, Outcome: c.Step.Outcome}
		readable := readsSeat || tool.Asks(j.Tool) || strings.Contains(j.Tool, "__")
		if readable && c.Scope == j.Baggage.Scope {
			earlier.Arguments = events.Shorten(string(c.Step.Input), maxLookupText)
		}
		all = append(all, earlier)
	}

	return all
}

// unrecordedCalls lists the remembered calls that have no step. Their scope may be unknown, so it leaves their arguments out.
// inDoubt says that there is one whose conversation is unknown. Most calls that were stored below feature level 5 name none.
func unrecordedCalls(j job.Record, recorded []steps.Call, remembered []knowledge.SeenCall) (all []job.EarlierCall, inDoubt bool) {
	var spans []steps.CallSpan
	for _, c := range recorded {
		spans = append(spans, c.Span())
	}

	all = []job.EarlierCall{}
	for _, c := range steps.Unrecorded(remembered, spanOf, spans) {
		switch {
		case c.Tool != j.Tool, c.Outcome == events.CallRefused, j.Baggage.Scope != "" && otherScope(j, c.Scope): // an episode may have a scope that its mail lacks
		case c.Thread == "":
			inDoubt = true
		default:
			all = append(all, job.EarlierCall{At: c.Began, Outcome: string(c.Outcome)})
		}
	}

	return all, inDoubt
}

func spanOf(c knowledge.SeenCall) steps.CallSpan {
	return steps.CallSpan{Tool: c.Tool, Outcome: string(c.Outcome), Epoch: c.Epoch, Mail: c.EventIDs, Began: c.Began}
}
