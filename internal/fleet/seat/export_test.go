package seat

import (
	"strings"
	"time"
)

// Live takes a seat through those phases and says what came of it: "established",
// "refused", or nothing of both.
func Live(through []string) (came string) {
	defer func() {
		if recover() != nil {
			came = "refused"
		}
	}()
	s := &holding{established: make(chan struct{})}
	for _, name := range through {
		s.enter(phase(strings.TrimPrefix(name, "absent")))
	}
	select {
	case <-s.established:
		return "established"
	default:
		return ""
	}
}

// StopsWithin is how long a shutdown may take.
const StopsWithin = leaveTimeout + partingTimeout

func Backpressure() func(time.Duration, int, time.Time) bool { return new(backpressure).yields }

var Rests = rests

// SwapPulse changes the epoch of the node's pulse and nothing else, and returns the former one. With 0, the host is as endPulse
// leaves it before it ends the quick tenures. No test can hold endPulse there, because it does not call out.
func (h *Host) SwapPulse(epoch uint64) uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	former := h.pulse.tenure.Epoch
	h.pulse.tenure.Epoch = epoch

	return former
}
