package sim

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// serverCall is an outside call that a server works on, whatever becomes of the caller.
type serverCall struct {
	Deed  // of the turn, at the time of the call
	until time.Time
}

// Serving takes in that a server works for that long on a call of the deed's turn. It returns a function that says that
// the server has stopped early, because the caller cancelled.
func (j *Judge) Serving(d Deed, takes time.Duration) (cancelled func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	c := &serverCall{d, d.At.Add(takes)}
	j.serving = append(j.serving, c)
	return func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.serving = slices.DeleteFunc(j.serving, func(other *serverCall) bool { return other == c })
	}
}

// Short reports whether the tenure of that deed has a shorter TTL than the fleet.
func (j *Judge) Short(d Deed) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.short(d)
}

func (j *Judge) short(d Deed) bool {
	t := j.tenureOf(events.SeatLease(d.Seat), d.Epoch)
	return t != nil && t.ttl < j.ttl
}

// checkServerCalls checks that a turn does not begin while a server works on a call that a short tenure made in the
// same conversation.
func (j *Judge) checkServerCalls(d Deed) {
	j.serving = slices.DeleteFunc(j.serving, func(c *serverCall) bool { return !d.At.Before(c.until) })
	for _, c := range j.serving {
		if c.Seat != d.Seat || c.Epoch >= d.Epoch || !j.short(c.Deed) || !sameConversation(c.Deed, d) {
			continue
		}
		// A process that slept unawares may have begun the call after its successor looked for calls.
		if renewed := j.tenureOf(events.SeatLease(c.Seat), c.Epoch).proven(c.At); !j.slept(c.Owner, renewed, d.At) {
			j.fault("%v, while a server works until %s on this call: %v", d, clockOf(c.until), c.Deed)
		}
	}
}
