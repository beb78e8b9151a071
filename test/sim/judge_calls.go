package sim

import "github.com/seat-tenure/tenure/events"

// Short reports whether the tenure of that deed has a shorter TTL than the fleet.
func (j *Judge) Short(d Deed) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.tenureOf(events.SeatLease(d.Seat), d.Epoch)
	return t != nil && t.ttl < j.ttl
}
