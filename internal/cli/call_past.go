package cli

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/archive"
	"github.com/seat-tenure/tenure/internal/archive/evidence"
	"github.com/seat-tenure/tenure/plain"
)

// pastCallsHeader is that of the lists from the record of turns and from an archive.
var pastCallsHeader = []string{"BEGAN", "TOOL", "OUTCOME", "EPOCH", "APPROVED BY", "SAYS"}

const callsBetweenQuery = `query($handle: ID!, $since: Time, $until: Time, $outcomes: [CallOutcome!], $first: Int, $after: String) {
  calls: callsBetween(handle: $handle, since: $since, until: $until, outcomes: $outcomes, first: $first, after: $after) {
    edges { node { ` + recordedCallFields + ` } } pageInfo { hasNextPage endCursor } recordsBegin
  }
}`

const recordedCallFields = `run step tool outcome why arguments result began ended epoch owner workKey eventIds approved ` +
	`approval { job by at revision access changed }`

// recordedCall is a call as the record of turns has it.
type recordedCall model.RecordedCall

func (c *recordedCall) UnmarshalJSON(b []byte) error { return unmarshalModel(b, c) }
func (c recordedCall) MarshalJSON() ([]byte, error)  { return marshalModel(c, recordedCallFields) }

func (c recordedCall) row() []string {
	approver := none
	if c.Approval != nil {
		approver = plain.Text(c.Approval.By)
	} else if c.Approved {
		approver = unknown
	}
	return []string{utc(&c.Began), plain.Text(c.Tool), cell(c.Outcome), cell(c.Epoch), approver, briefCall(c.Arguments, c.Why)}
}

func (c *cli) listRecordedCalls(cmd *cobra.Command, variables map[string]any, limit int) error {
	type page struct {
		client.Page[recordedCall]
		RecordsBegin *time.Time
	}
	calls := []recordedCall{}
	more := true
	for more && len(calls) < limit {
		variables["first"] = min(maxCallsAsked, limit-len(calls))
		got, err := askNode[struct{ Calls page }](c, cmd, callsBetweenQuery, variables)
		if err != nil {
			return err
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

	if more {
		warn(cmd, moreToShow)
	}
	warn(cmd, "the record of turns lacks calls that still run, whose node died, or that an erasure or a restore removed; an archive has those too (--archive)")

	return listing[recordedCall]{whole: map[string]any{"calls": calls}, items: calls, header: pastCallsHeader, row: recordedCall.row}.write(c.output(cmd))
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
	err = listing[evidence.Call]{whole: l, items: l.Calls, header: pastCallsHeader, row: archivedCallRow}.write(c.output(cmd))
	if l.Damage != "" {
		return errors.New(l.Damage)
	}

	return err
}

func archivedCallRow(c evidence.Call) []string {
	approver := none
	if c.Approval != nil {
		approver = plain.Text(c.Approval.By)
	}
	return []string{utc(&c.Began), plain.Text(c.Tool), c.Outcome, cell(c.Epoch), approver, briefCall(c.Arguments, nil)}
}
