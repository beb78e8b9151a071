package budget

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// JobRef names a job of a seat.
type JobRef struct{ Seat, ID string }

// JobUse is what the launches of one or more jobs have used. Its zero value stands for no launch.
type JobUse struct {
	Used     events.Usage
	Launches int  // how many are on record
	Known    bool // at least one of them has figures
	Inexact  bool // one of them has none, or only provisional ones
}

// Plus returns the sum of two uses.
func (u JobUse) Plus(v JobUse) JobUse {
	return JobUse{add(u.Used, v.Used), u.Launches + v.Launches, u.Known || v.Known, u.Inexact || v.Inexact}
}

// jobCharges are the charges of one job. A ledger keeps them for CountDays after the last.
type jobCharges struct {
	Day      date
	Launches []launchCharges
}

type launchCharges struct {
	Name    string // its number, and its sandbox if it has a model proxy
	Number  int    // of the record that Used is from; 0 if there is none
	Used    events.Usage
	Unknown bool // its last figures could not be read
}

// chargeJob notes a charge if it is that of a launch. Those are named JOB.NUMBER[.SANDBOX], followed by .usage for the
// figures, or by .unknown if they could not be read.
func (l *Ledger) chargeJob(e events.UsageCharged) {
	id, name, _ := strings.Cut(e.Attempt, ".")
	if _, isJob := events.JobKey(id); !isJob {
		return
	}
	name, figures := strings.CutSuffix(name, ".usage")
	name, unknown := strings.CutSuffix(name, ".unknown")

	ref := JobRef{e.Handle, id}
	launches := l.jobs[ref].Launches
	i := slices.IndexFunc(launches, func(c launchCharges) bool { return c.Name == name })
	if i < 0 {
		i = len(launches)
		launches = append(launches, launchCharges{Name: name})
	}

	c := &launches[i]
	c.Unknown = c.Unknown || unknown
	if figures && e.Number > c.Number {
		c.Number, c.Used = e.Number, e.Total
	}
	l.jobs[ref] = jobCharges{l.today, launches}
}

// Job returns what the launches of a job have used.
func (l *Ledger) Job(ref JobRef) (sum JobUse) {
	for _, c := range l.jobs[ref].Launches {
		running := strings.Contains(c.Name, ".") && c.Number%2 == 1 // see Count.Running
		final := c.Number > 0 && c.Used.Unreported == 0 && !running
		sum = sum.Plus(JobUse{Used: c.Used, Launches: 1, Known: final || c.Used.Tokens()+c.Used.MicroUSD > 0, Inexact: !final || c.Unknown})
	}

	return sum
}
