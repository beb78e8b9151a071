package jobinfo

import (
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/internal/work/steps"
	"github.com/seat-tenure/tenure/knowledge"
)

const (
	maxEarlierCalls    = 10
	maxRememberedCalls = 100 // of all tools of a conversation
)

// callReader is a Records that can list calls.
type callReader interface {
	Calls(ctx context.Context, q steps.CallQuery) ([]steps.Call, steps.Place, error)
}

// Memories asks the holder of a seat.
type Memories interface {
	Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error)
}

// earlierCalls returns the newest calls of an approval's tool in its conversation, oldest first, or nil if they are not known.
func (r *Reader) earlierCalls(ctx context.Context, j job.Record) (all []job.EarlierCall, more bool) {
	records, readable := r.Records.(callReader)
	if !readable || r.Memories == nil || r.Company.Retention().Turns == 0 {
		return nil, false
	}

	// Mail without a conversation gets a job's id as one, but its calls until then are not recorded under that id.
	_, ofJob := events.JobKey(j.Conversation)
	matchesOthers := j.Conversation == "" || j.Baggage.Scope == events.MixedScope
	if ofJob || matchesOthers {
		return nil, false
	}

	recorded, next, err := records.Calls(ctx, steps.CallQuery{
		Handle: j.Handle, Conversation: j.Conversation, Tool: j.Tool,
		Outcomes: []string{string(events.CallMade), string(events.CallFailed), string(events.CallUnknown)},
	})
	if err != nil {
		return nil, false
	}

	remembered, err := r.Memories.Ask(ctx, j.Handle, knowledge.Inquiry{Want: knowledge.WantCalls, Conversation: j.Conversation, Limit: maxRememberedCalls})
	thread := events.TurnToken(j.Conversation)
	olderHolder := slices.ContainsFunc(remembered.Calls, func(c knowledge.SeenCall) bool { return c.Thread != thread }) // it does not filter
	if err != nil || olderHolder {
		return nil, false
	}

	all = mergeCalls(j, recorded, remembered.Calls, r.Who.Has(identity.Read))
	more = next != steps.Place{} || remembered.More || len(all) > maxEarlierCalls

	return all[max(0, len(all)-maxEarlierCalls):], more
}

// mergeCalls lists the recorded calls of the memory scope of j, whose arguments are withheld as in lookupsIn. It adds the
// remembered calls that have no step. Nothing says which scope those had, so it leaves their arguments out.
func mergeCalls(j job.Record, recorded []steps.Call, remembered []knowledge.SeenCall, readsSeat bool) []job.EarlierCall {
	all := []job.EarlierCall{}
	var spans []steps.CallSpan
	for _, c := range slices.Backward(recorded) {
		spans = append(spans, c.Span())
		if c.Scope != j.Baggage.Scope {
			continue
		}

		earlier := job.EarlierCall{At: c.Step.At, Outcome: c.Step.Outcome}
		if readsSeat || j.Tool == "ask" || strings.Contains(j.Tool, "__") {
			earlier.Arguments = events.Shorten(string(c.Step.Input), maxLookupText)
		}
		all = append(all, earlier)
	}

	for _, c := range steps.Unrecorded(remembered, spanOf, spans) {
		if c.Tool == j.Tool && c.Outcome != events.CallRefused {
			all = append(all, job.EarlierCall{At: c.Began, Outcome: string(c.Outcome)})
		}
	}
	slices.SortStableFunc(all, func(a, b job.EarlierCall) int { return a.At.Compare(b.At) })

	return all
}

func spanOf(c knowledge.SeenCall) steps.CallSpan {
	return steps.CallSpan{Tool: c.Tool, Outcome: string(c.Outcome), Epoch: c.Epoch, Began: c.Began}
}
