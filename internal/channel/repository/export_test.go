package repository

const (
	MaxText   = maxText
	MaxLogEnd = maxLogEnd
)

var (
	ParseAddress = parseAddress
	LabelDigest  = labelDigest
	CutMarker    = cutMarker
	IsStatus     = isStatus
	CostText     = costText
	CommentText  = commentText
	ChecksText   = checksText
	IsStop       = isStop
)

type RunCost = runCost

// StatusText returns the comment of a seat whose work on team/shop#12 runs.
func StatusText(seat, console string) string {
	m := statusMarker{Seat: seat, State: stateRunning}
	return statusText(m, address{repository: "team/shop", issue: 12}, "", console)
}
