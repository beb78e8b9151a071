package sim

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// takeover names what a tenure of a seat takes over.
type takeover struct {
	seat  string
	epoch uint64
	what  string
}

func (j *Judge) tookOver(t takeover, at time.Time) {
	if _, again := j.takeovers[t]; !again {
		j.takeovers[t] = at
	}
}

// established takes in that a tenure serves its seat, or that it has woken. A tenure may not sleep while a former holder can
// still write: until one that took over a lapsed lease, or a later one, has been awake.
func (j *Judge) established(e events.SeatEstablished, at time.Time) {
	t := j.tenureOf(events.SeatLease(e.Handle), e.Epoch)
	if t == nil {
		return
	}

	takenOver, unfenced := j.unfenced[e.Handle]
	switch {
	case !e.Asleep:
		if e.Epoch >= takenOver {
			delete(j.unfenced, e.Handle)
		}
		if t.slept && !t.woke {
			j.tally.Woken++
		}
		t.woke = true
	case unfenced:
		j.fault("at %s %s let %s sleep, and the holder whose lease had lapsed is not fenced", clockOf(at), e.Owner, e.Handle)
	default:
		t.slept = true
	}
}

// beganAwake judges that a turn of a tenure that slept began after that had taken the seat's cursors and memory over.
func (j *Judge) beganAwake(d Deed) {
	if t := j.tenureOf(events.SeatLease(d.Seat), d.Epoch); t == nil || !t.slept {
		return
	}

	for _, what := range []string{"cursors", "memory"} {
		if at, taken := j.takeovers[takeover{d.Seat, d.Epoch, what}]; !taken || at.After(d.At) {
			j.fault("%v before its tenure had taken the %s over", d, what)
		}
	}
}
