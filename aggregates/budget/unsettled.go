package budget

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// RunPrefix begins the id of an attempt at a turn. The rest is the Run in the turn's record.
const RunPrefix = "run-"

// WorkRef names the work of a turn.
type WorkRef struct{ Seat, WorkKey string }

// unsettled has what those attempts at some work have charged that have no final figures. If such an attempt runs or was killed,
// the turn's record lacks that. A ledger keeps them for CountDays after the last.
type unsettled struct {
	Day  date
	Runs map[string]events.Usage
}

// chargeRun notes the newest record of an attempt.
func (l *Ledger) chargeRun(e events.UsageCharged) {
	run, ofTurn := strings.CutPrefix(e.Attempt, RunPrefix)
	ref := WorkRef{e.Handle, e.WorkKey}
	runs := l.unsettled[ref].Runs

	switch {
	case ofTurn && e.Total.Unreported > 0 && CostOf(e.Total) != Cost{}:
		if runs == nil {
			runs = map[string]events.Usage{}
		}
		runs[run] = e.Total
		l.unsettled[ref] = unsettled{l.today, runs}
	case ofTurn:
		delete(runs, run)
		if len(runs) == 0 {
			delete(l.unsettled, ref)
		}
	}
}
