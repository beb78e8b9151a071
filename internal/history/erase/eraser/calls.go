package eraser

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// blankCalls replaces the records of calls that other customers' mail still needs by copies without anybody's data.
// Every holder must have such a call at all times. So blankCalls returns, and the originals go, only after the present
// holder has the copy: one that is still reading the seat's memory could miss both.
func (e *Eraser) blankCalls(ctx context.Context, id string, traces []finder.Trace, unrecorded []string) error {
	seats := map[string]bool{}
	for _, t := range traces {
		if t.Call == "" {
			continue
		}
		kept, err := e.blankCall(ctx, t.Seat, t.Call)
		if err != nil {
			return fmt.Errorf("blank %s of %s: %w", t.Call, t.Seat, err)
		}
		if kept {
			seats[t.Seat] = true
		}
	}
	for seat := range seats {
		if err := e.reread(ctx, id, seat, unrecorded); err != nil {
			return err
		}
	}
	return nil
}

// blankCall reports whether the row has a blank version afterwards. Only mail without a completion can run again, and
// the customer's own has one by now. The holder drops the copy once the rest has one too.
func (e *Eraser) blankCall(ctx context.Context, seat string, id events.RowID) (kept bool, _ error) {
	row, _, err := e.Shell.Row(ctx, seat, id)
	blank, ok := erasure.Blank(row.Event, row.Seq)
	if !ok {
		return erasure.IsBlank(row.Event), err
	}
	var open []string
	for _, mail := range blank.EventIDs {
		_, done, err := e.Shell.Completed(ctx, seat, mail)
		if err != nil {
			return false, err
		}
		if !done {
			open = append(open, mail)
		}
	}
	if len(open) == 0 {
		return false, nil
	}
	blank.EventIDs = open
	blank.Thread = threadOf(row.Event) // so a person who steps in learns of the call; the open mail names the conversation anyway

	return true, e.Shell.RedactRow(ctx, row, blank)
}

func threadOf(call events.Event) string {
	switch c := call.(type) {
	case events.CallBegun:
		return c.Thread
	case events.CallReturned:
		return c.Thread
	default:
		return ""
	}
}
