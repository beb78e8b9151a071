package node

import "time"

// oneRequest is how close two signals are that make one request. Some programs, such as timeout(1), signal
// a process and then its group.
const oneRequest = 100 * time.Millisecond

// StopRequests counts how often a process was asked to stop.
type StopRequests struct {
	count int
	last  time.Time
}

// Signal returns the number of the request that a signal makes, or 0 if it repeats the one before.
func (r *StopRequests) Signal(at time.Time) int {
	if at.Sub(r.last) < oneRequest {
		return 0
	}
	r.count, r.last = r.count+1, at
	return r.count
}
