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

// warnOfRepeats says how much work runs again, and what keeps it from repeating its calls.
func warnOfRepeats(w io.Writer, f *backup.File) {
	jobs := 0
	for _, work := range f.Open {
		if work.Job != "" {
			jobs++
		}
	}
	fmt.Fprintf(w, "note: the backup has %s and %s open, which will run again; so will mail that came since and is delivered again\n",
		display.Count(len(f.Open)-jobs, "mail"), display.Count(jobs, "job"))

	switch q := f.Sequel; {
	case q == nil:
		fmt.Fprintln(w, "warning: without an archive, the restore cannot know which calls were made since the backup, so that work may repeat them; "+
			"if the fleet had an archive, name it with --archive")
	case f.Header.Backup.Level < level.Three:
		fmt.Fprintln(w, "warning: a fleet at this backup's feature level cannot be told of the archive's calls, so that work may repeat them")
	case len(q.Calls) > 0:
		fmt.Fprintln(w, "note: the archive's calls count as earlier attempts of their work: an agent's repeat is refused until it asks again, "+
			"and whoever is asked to approve one is warned; nodes of an earlier release do not know them")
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
		rows = append(rows, []string{w.Seat, display.Text(cmp.Or(w.Job, "mail "+w.Mail))})
	}

	title := "work that will run again"
	if len(open) > len(rows) {
		title += fmt.Sprintf(" (%d of %d; -o json lists all)", len(rows), len(open))
	}
	fmt.Fprintf(out.w, "\n%s:\n", title)

	return out.table([]string{"SEAT", "WORK"}, rows)
}
