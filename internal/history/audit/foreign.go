package audit

import (
	"fmt"
	"strconv"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// foreign is what an audit keeps of foreign messages.
type foreign struct {
	seen    map[place]bool  // outside FLEET, where a later event may tell of them again
	cursors map[string]bool // subjects of the cursors that they replaced, or that this build cannot read
	listed  int             // how many of the report's notes are about them
}

// mark notes that what a cursor says is not known: what it had before holds no more.
func (f *foreign) mark(cursor string) {
	if f.cursors == nil {
		f.cursors = map[string]bool{}
	}
	f.cursors[cursor] = true
}

// passed says whether m is a foreign message, and notes it. It broke no rule of the
// fleet's: the rest of the history is judged without it.
func (a *Auditor) passed(m events.Message) bool {
	why := "is not an event, and readers pass over it"
	switch {
	case m.Stream == events.StreamMail:
		if m.Header.Get(events.HeaderType) == events.NameStreamMarked {
			return false
		}
		_, err := events.DecodeMail(a.subjects, m)
		if err == nil {
			return false
		}
		why = fmt.Sprintf("is not mail (%v), and starts no turn", err)
	case !m.Foreign():
		return false
	}
	a.named(a.at, "a message of %s under %s %s", display.Count(len(m.Data), "byte"), m.Subject, why)
	if m.Stream == events.StreamCursor {
		a.foreign.mark(m.Subject)
	}
	return true
}

// madeWay notes the foreign message that was removed from the subject of a write-once
// record before that was written.
func (a *Auditor) madeWay(rec events.Recorded, header events.Header) {
	if seq, err := strconv.ParseUint(header.Get(events.HeaderForeign), 10, 64); err == nil {
		a.replaced(rec, seq)
	}
}

// replaced notes a foreign message that is gone and whose place rec took.
func (a *Auditor) replaced(rec events.Recorded, seq uint64) {
	a.named(place{stream: rec.Stream, seq: seq}, "a message under %s was not an event; sequence %d took its place", rec.Subject, rec.Seq)
}

// named notes a foreign message once.
func (a *Auditor) named(at place, format string, args ...any) {
	if at.stream != events.StreamFleet && a.foreign.listed < MaxFindings {
		once := place{stream: at.stream, seq: at.seq}
		if a.foreign.seen[once] {
			return
		}
		if a.foreign.seen == nil {
			a.foreign.seen = map[place]bool{}
		}
		a.foreign.seen[once] = true
	}
	a.report.NoteCount++
	a.report.ForeignCount++
	if a.foreign.listed < MaxFindings {
		a.foreign.listed++
		here := a.at
		a.at = at
		a.report.Notes = append(a.report.Notes, a.finding(nobody, NoteForeign, format, args))
		a.at = here
	}
}
