package jobhost

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

// FailedCalls lists the approved calls that went wrong on the seats of this node, oldest first. It reads the jobs, so a
// seat's next holder finds those that a dead node had not reported.
func (h *Host) FailedCalls() (all []alarm.Call) {
	for _, s := range h.all() {
		for _, j := range s.jobs() {
			if job.WentWrong(*j) {
				all = append(all, alarm.Call{
					Job: j.ID(), Seat: j.Handle, Tool: j.Tool, Approver: j.By, Asked: j.To, Unknown: j.Outcome != events.JobFailed, At: j.Since.UTC(),
				})
			}
		}
	}
	slices.SortFunc(all, func(a, b alarm.Call) int { return a.At.Compare(b.At) })

	return all
}
