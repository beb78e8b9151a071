package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// readSequel reads what the archive knows of the time after a backup.
func readSequel(cmd *cobra.Command, r *restoreFlags, f *backup.File) error {
	report, done := progress(cmd.ErrOrStderr(), "archive", "listing its segments")
	defer done()
	reader, err := r.archive.openCounting(cmd, report)
	if err != nil {
		return err
	}
	if err := f.ReadArchive(cmd.Context(), reader); err != nil {
		return fmt.Errorf("--archive: %w", err)
	}
	if damages := f.Sequel.Damages; len(damages) > 0 && !r.acceptDamage {
		return fmt.Errorf("--archive: %w; use another copy, or add --accept-damage to use only the segments that verify", damages[0])
	}

	return nil
}

// warnOfSequel says what the operator should know of the archive before the restore is confirmed.
func warnOfSequel(w io.Writer, f *backup.File) {
	q := f.Sequel
	for _, damage := range q.Damages {
		fmt.Fprintf(w, "warning: calls and erasures may be missing from the archive: %s\n", display.Text(damage.Error()))
	}
	if !q.Recorded {
		fmt.Fprintln(w, "warning: the archive has no record of this backup: either it ends too early, or the fleet did not write this file; "+
			"encryption does not show who wrote a file")
	}

	earlier := countCallsBefore(q.Calls, f.Header.Backup.TakenAt)
	if q.Through.Before(f.Header.Backup.TakenAt) {
		fmt.Fprintf(w, "warning: the archive ends at %s, before the backup, so all calls since the backup are unknown\n", utc(&q.Through))
	} else {
		fmt.Fprintf(w, "note: the archive has %s between the backup and %s; later calls are unknown, as are any made while it was off\n",
			display.Count(len(q.Calls)-earlier, "call"), utc(&q.Through))
	}
	if earlier > 0 {
		fmt.Fprintf(w, "note: the list also has %s from before the backup whose outcome was not known at the backup\n", display.Count(earlier, "call"))
	}

	if len(q.Blocks) > 0 {
		fmt.Fprintf(w, "warning: the restore undoes the blocking or unblocking of %s; check `tenure sender ls` afterwards\n", display.Count(len(q.Blocks), "sender"))
	}
	if len(q.Cancelled) > 0 && !q.Recancels {
		fmt.Fprintf(w, "warning: the restore undoes the cancellation of %s; run `tenure work cancel` again for those that come back\n", display.Count(len(q.Cancelled), "request"))
	}
	for _, call := range q.Used {
		fmt.Fprintf(w, "warning: %s of %s waits again: %s\n", display.Text(call.Approval.Job), call.Handle, display.Text(call.Warning()))
	}
}

func countCallsBefore(calls []*backup.Call, at time.Time) (n int) {
	for _, call := range calls {
		if call.At.Before(at) {
			n++
		}
	}
	return n
}

// warnOfErasures says which erased customers a restore brings back, and which the nodes erase again.
func warnOfErasures(w io.Writer, f *backup.File) {
	since := "the backup"
	q := cmp.Or(f.Sequel, new(backup.Sequel))
	if q.Through.After(f.Header.Backup.TakenAt) {
		since = "the archive's end at " + utc(&q.Through)
	}
	fmt.Fprintf(w, "warning: customers who were erased after %s return; run `tenure erase` for each of them again\n", since)

	told := map[string]bool{}
	for _, e := range q.Repeated {
		told[e.ID] = true
		fmt.Fprintf(w, "note: the nodes will repeat %s\n", describeErasure(e))
	}

	if len(q.Unrepeated) > 0 {
		fmt.Fprintln(w, "warning: the nodes will not repeat erasures that are older than the backup, or whose key it lacks; "+
			"before you repeat one, check whether the customer has come back")
	}
	for _, e := range slices.Concat(f.ErasedSince, q.Unrepeated) {
		if !told[e.ID] {
			told[e.ID] = true
			fmt.Fprintf(w, "warning: repeat %s: %s\n", describeErasure(e), display.Text(e.Reason))
		}
	}
}

func describeErasure(e erasure.State) string {
	return fmt.Sprintf("the erasure of a %s that %s asked for at %s", display.Text(string(e.Kind)), display.Text(e.By), utc(&e.Requested))
}

// sequelReport is the part of a restore's output that comes from the archive.
type sequelReport struct {
	Through  time.Time   `json:"through"`
	Recorded bool        `json:"recorded"`
	Damaged  bool        `json:"damaged"`
	Erasures []string    `json:"erasures"` // the ids of those that are repeated
	Calls    []laterCall `json:"calls"`
}

type laterCall struct {
	At         time.Time       `json:"at"`
	Seat       string          `json:"seat"`
	Tool       string          `json:"tool"`
	Outcome    string          `json:"outcome"`
	WorkKey    string          `json:"workKey,omitempty"`
	Job        string          `json:"job,omitempty"`
	ApprovedBy string          `json:"approvedBy,omitempty"`
	Arguments  json.RawMessage `json:"arguments,omitempty"`
}

// reportSequel returns nil if no archive was read.
func reportSequel(plan *backup.Plan) *sequelReport {
	if plan == nil || plan.Sequel() == nil {
		return nil
	}
	q := plan.Sequel()
	report := &sequelReport{Through: q.Through.UTC(), Recorded: q.Recorded, Damaged: len(q.Damages) > 0, Erasures: []string{}, Calls: []laterCall{}}
	for _, e := range q.Repeated {
		report.Erasures = append(report.Erasures, e.ID)
	}
	for _, c := range q.Calls {
		report.Calls = append(report.Calls, laterCall{
			At: c.At.UTC(), Seat: c.Handle, Tool: c.Tool, Outcome: cmp.Or(string(c.Outcome), "unknown"),
			WorkKey: c.WorkKey, Job: c.Approval.Job, ApprovedBy: c.Approval.By, Arguments: c.Arguments,
		})
	}

	return report
}

// printCalls writes the calls as a table, if there are any. r may be nil.
func (r *sequelReport) printCalls(out output) error {
	if r == nil || len(r.Calls) == 0 {
		return nil
	}
	var rows [][]string
	for _, c := range r.Calls {
		rows = append(rows, []string{utc(&c.At), c.Seat, c.Tool, c.Outcome, cmp.Or(c.ApprovedBy, "-"), cmp.Or(string(c.Arguments), "-")})
	}
	fmt.Fprintln(out.w, "\ncalls since the backup, and those of the hour before it that had no outcome yet:")
	return out.table([]string{"AT", "SEAT", "TOOL", "OUTCOME", "APPROVED BY", "ARGUMENTS"}, rows)
}
