package repository

import "github.com/seat-tenure/tenure/internal/budget"

var (
	IsStatus = isStatus
	CostText = costText
)

// StatusText returns the comment of a seat whose work on team/shop#12 runs.
func StatusText(seat, console string) string {
	m := statusMarker{Seat: seat, State: stateRunning}
	return statusText(m, address{repository: "team/shop", issue: 12}, "", []budget.JobUse{{}}, console)
}
