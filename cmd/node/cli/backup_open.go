package cli

import (
	"cmp"
	"fmt"
	"io"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// maxOpenRows is how much open work a restore lists as text.
const maxOpenRows = 50

// noteOpenWork says how much work is parked, and what keeps the rest from repeating its calls.
func noteOpenWork(w io.Writer, f *backup.File, open []backup.OpenWork) {
	var mail, jobs int
	for _, work := range open {
		switch {
		case !work.Parked:
		case work.Job != "":
			jobs++
		default:
			mail++
		}
	}
	if mail+jobs > 0 {
		fmt.Fprintf(w, "note: %s will be parked and %s stuck, because the old fleet may have finished them; "+
			"`tenure inbox replay` and `tenure job retry` run those that it has not\n", display.Count(mail, "mail"), display.Count(jobs, "job"))
	}

	switch q := f.Sequel; {
	case q == nil:
		fmt.Fprintln(w, "note: if the fleet had an archive, name it with --archive: it knows the calls and the erasures since the backup")
	case f.Header.Backup.Level < level.Three:
		fmt.Fprintln(w, "note: a fleet at this backup's feature level cannot be told of the archive's calls")
	case len(q.Calls) > 0:
		fmt.Fprintln(w, "note: the archive's calls count as earlier attempts of their work: an agent's repeat waits for a person, "+
			"who is warned; nodes of an earlier release do not know them")
		if q.Untied > 0 {
			fmt.Fprintf(w, "warning: an earlier release wrote the backup or the archive, so the work of %s is not known; each counts for all open work "+
				"of its seat, and mail that is delivered again may repeat it\n", display.Count(q.Untied, "call"))
		}
	}
}

// printOpen writes the open work as a table, if there is any.
func printOpen(out output, open []backup.OpenWork) error {
	if len(open) == 0 {
		return nil
	}

	var rows [][]string
	for _, w := range open[:min(len(open), maxOpenRows)] {
		then := "goes on"
		if w.Parked {
			then = "waits for you"
		}
		rows = append(rows, []string{w.Seat, display.Text(cmp.Or(w.Job, "mail "+w.Mail)), then})
	}

	title := "open work"
	if len(open) > len(rows) {
		title += fmt.Sprintf(" (%d of %d; -o json lists all)", len(rows), len(open))
	}
	fmt.Fprintf(out.w, "\n%s:\n", title)

	return out.table([]string{"SEAT", "WORK", "THEN"}, rows)
}
