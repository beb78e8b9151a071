package cli

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// longCall is how long before a period a call is looked for that may have ended in it.
const longCall = 24 * time.Hour

// pastCall is a recordedCall, or an outsideCall that the record of turns lacks.
type pastCall interface {
	span() steps.CallSpan
	row() []string
}

func (c recordedCall) span() steps.CallSpan {
	return steps.CallSpan{Tool: c.Tool, Outcome: string(c.Outcome), Epoch: uint64(c.Epoch), Mail: c.EventIds, Began: c.Began, Ended: c.Ended}
}

func (c outsideCall) span() steps.CallSpan {
	s := steps.CallSpan{Tool: c.Tool, Outcome: string(c.Outcome), Epoch: uint64(c.Epoch), Mail: c.EventIds}
	if c.Began != nil {
		s.Began = *c.Began
	}
	return s
}

func (c outsideCall) row() []string {
	says := c.brief()
	if says == none { // the seat has dropped the arguments
		says = "for the mail " + list(c.EventIds)
	}
	return []string{utc(c.Began), display.Text(c.Tool), cell(c.Outcome), cell(c.Epoch), unknown, says}
}

// withUnrecorded merges the calls that only the seat's memory has into the recorded ones, newest first.
func withUnrecorded(recorded []recordedCall, remembered []outsideCall) []pastCall {
	all := []pastCall{}
	var spans []steps.CallSpan
	for _, call := range recorded {
		all = append(all, call)
		spans = append(spans, call.span())
	}

	for _, call := range steps.Unrecorded(remembered, outsideCall.span, spans) {
		all = append(all, call)
	}
	slices.SortStableFunc(all, func(a, b pastCall) int { return b.span().Began.Compare(a.span().Began) })

	return all
}

// rememberedCalls asks a seat's holder for the newest calls of a period. It stops once it has more than limit, and
// after an error it returns those that it has.
func (c *cli) rememberedCalls(cmd *cobra.Command, variables map[string]any, when period, limit int) (calls []outsideCall, _ error) {
	variables["first"] = maxCallsAsked
	for len(calls) <= limit {
		got, err := askNode[struct{ Calls memoryPage[outsideCall] }](c, cmd, callsQuery, variables)
		if err != nil {
			return calls, err
		}

		var began time.Time
		for _, call := range got.Calls.Nodes() {
			began = call.span().Began
			at := *cmp.Or(call.Ended, &began) // steps are selected by the time they were stored
			if !when.startsAfter(at) && !when.endsBy(at) {
				calls = append(calls, call)
			}
		}
		if !got.Calls.PageInfo.HasNextPage || when.startsAfter(began.Add(longCall)) {
			break
		}
		variables["after"] = got.Calls.PageInfo.EndCursor
	}

	return calls, nil
}
