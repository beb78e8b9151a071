package cli

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// The headers of the lists from the record of turns and from an archive.
var (
	pastCallsHeader     = []string{"BEGAN", "TOOL", "OUTCOME", "EPOCH", "APPROVED BY", "SAYS"}
	archivedCallsHeader = []string{"BEGAN", "TOOL", "OUTCOME", "EPOCH", "APPROVED BY", "VERSION", "SAYS"}
)

const callsBetweenQuery = `query($handle: ID!, $since: Time, $until: Time, $outcomes: [CallOutcome!], $first: Int, $after: String) {
  calls: callsBetween(handle: $handle, since: $since, until: $until, outcomes: $outcomes, first: $first, after: $after) {
    edges { node { ` + recordedCallFields + ` } } pageInfo { hasNextPage endCursor } recordsBegin
  }
}`

const recordedCallFields = `run step tool outcome why arguments result began ended epoch owner workKey eventIds approved ` +
	`approval { job by at revision access changed }`

// recordedCall is a call as the record of turns has it.
type recordedCall model.RecordedCall

func (c recordedCall) row() []string {
	approver := none
	if c.Approval != nil {
		approver = display.Text(c.Approval.By)
	} else if c.Approved {
		approver = unknown
	}
	return []string{utc(&c.Began), display.Text(c.Tool), cell(c.Outcome), cell(c.Epoch), approver, briefCall(c.Arguments, c.Why)}
}

func (c *cli) listPastCalls(cmd *cobra.Command, variables map[string]any, when period, limit int) error {
	// The two lists have slightly different orders, so the step of a call within the limit may be beyond it.
	recorded, more, err := c.recordedCalls(cmd, maps.Clone(variables), when, limit+maxCallsAsked)
	if err != nil {
		return err
	}
	remembered, memoryErr := c.rememberedCalls(cmd, variables, when, limit)
	if memoryErr != nil {
		warn(cmd, "calls that still run or whose node died may be missing: "+display.Line(memoryErr.Error()))
	}

	calls := withUnrecorded(recorded, remembered)
	if more || len(calls) > limit {
		warn(cmd, moreToShow)
	}
	calls = calls[:min(len(calls), limit)]
	if slices.ContainsFunc(calls, func(call pastCall) bool { return call.span().Outcome == string(model.CallOutcomeUnknown) }) {
		warn(cmd, meansUnknown)
	}
	warn(cmd, "the list lacks calls that an erasure or a restore removed; an archive has those too (--archive)")

	whole := map[string]any{"calls": calls, "memoryRead": memoryErr == nil}

	return listing[pastCall]{whole: whole, items: calls, header: pastCallsHeader, row: pastCall.row}.write(c.output(cmd))
}

func (c *cli) recordedCalls(cmd *cobra.Command, variables map[string]any, when period, limit int) (calls []recordedCall, more bool, _ error) {
	type page struct {
		client.Page[recordedCall]
		RecordsBegin *time.Time
	}
	when.into(variables)

	more = true
	for more && len(calls) < limit {
		variables["first"] = min(maxCallsAsked, limit-len(calls))
		got, err := askNode[struct{ Calls page }](c, cmd, callsBetweenQuery, variables)
		if err != nil {
			return nil, false, err
		}
		for _, call := range got.Calls.Nodes() {
			// A step may have been stored twice.
			if !slices.ContainsFunc(calls, func(other recordedCall) bool { return other.Run == call.Run && other.Step == call.Step }) {
				calls = append(calls, call)
			}
		}
		more = got.Calls.PageInfo.HasNextPage
		variables["after"] = got.Calls.PageInfo.EndCursor
		if !more {
			warnOfExpiry(cmd, got.Calls.RecordsBegin)
		}
	}

	return calls, more, nil
}

// listArchivedCalls also lists what a damaged archive still proves, and then fails.
func (c *cli) listArchivedCalls(cmd *cobra.Command, from *archiveFlags, q evidence.CallQuery) error {
	if err := cmp.Or(validName(q.Seat), checkLimit(q.Limit, maxArchivedCalls)); err != nil {
		return err
	}
	l, err := readArchive(cmd, from, func(r *archive.Reader) (evidence.CallList, error) { return evidence.Calls(cmd.Context(), r, q) })
	if err != nil {
		return err
	}

	for _, gap := range l.Gaps {
		warn(cmd, "the archive does not cover the time "+gap.String()+", so calls of that time may be missing")
	}
	if l.More {
		warn(cmd, moreToShow)
	}
	if slices.ContainsFunc(l.Calls, func(call evidence.Call) bool { return call.Outcome == evidence.Unknown }) {
		warn(cmd, "UNKNOWN: the call may have been made, and the archive does not have its outcome")
	}
	err = listing[evidence.Call]{whole: l, items: l.Calls, header: archivedCallsHeader, row: archivedCallRow}.write(c.output(cmd))
	if l.Damage != "" {
		return errors.New(l.Damage)
	}

	return err
}

func archivedCallRow(c evidence.Call) []string {
	approver := none
	if c.Approval != nil {
		approver = display.Text(c.Approval.By)
	}
	version := none
	if c.Version != nil {
		version = display.Text(*c.Version)
	}

	return []string{utc(&c.Began), display.Text(c.Tool), c.Outcome, cell(c.Epoch), approver, version, briefCall(c.Arguments, nil)}
}
