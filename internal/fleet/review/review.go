// Package review says what a company file would do to a running fleet, before anybody applies it.
//
// A review is advice for the person who applies. It stores nothing, and nodes never consult it when they load a revision.
// It starts no program of the file and calls only MCP servers that are in use. What it cannot find out, it reports as unchecked,
// and also as a stop if it could stop a running seat.
package review

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// A Report is the result of a review.
type Report struct {
	Changes   []Change
	Undoes    []Edit
	Stops     company.Problems // why seats that run now would or could stop, or fail at their next start, and channels' new secrets that no node has
	Warnings  company.Problems // data that would be deleted, removed seats, others' edits that change, and why other seats could not start
	Unchecked company.Problems // what may or may not work

	passing int  // how many of Stops a later review may take back
	pending bool // a later review may check a seat of the revision in force, whether it runs now or not
}

// Deletions warns of each limit that the file lowers, and beyond which the fleet deletes data.
func Deletions(before, after company.Company) (found company.Problems) {
	if before.Name == "" { // a fleet without a company has stored nothing
		return nil
	}

	warn := func(key, format string, from, to any) {
		found = append(found, company.Problem{Path: "retention." + key, Message: fmt.Sprintf(format, from, to)})
	}
	was := before.Retention()
	is := after.Retention()

	if is.Turns < was.Turns {
		warn("turns", "falls from %v to %v, so older records of turns, sessions and attachments are deleted for good",
			strictyaml.ShortDuration(was.Turns), strictyaml.ShortDuration(is.Turns))
	}
	if is.TurnsSize < was.TurnsSize {
		warn("turns_size", "falls from %d to %d MiB, so the oldest records beyond that are deleted for good", was.TurnsSize>>20, is.TurnsSize>>20)
	}
	if before.Estate != nil && after.Estate != nil && after.Estate.KeepVersions < before.Estate.KeepVersions {
		warn("versions", "falls from %v to %v, so the estate's older versions are deleted for good", before.Estate.KeepVersions, after.Estate.KeepVersions)
	}

	return found
}
