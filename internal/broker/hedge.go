package broker

import (
	"sync/atomic"
	"time"
)

// Bounds of the time that one server has to begin its answer to a direct get.
const (
	askAnotherMin = 100 * time.Millisecond
	askAnother    = time.Second
)

// Answers can be large, so only a few requests are repeated early, and only those of at most so many bytes.
const (
	maxHedged     = 7
	maxHedgedSize = 4 << 10
)

// A hedge decides when a direct get is sent again. The broker hands it to any server that has the stream, also to one
// that has just stopped. A broker that is only busy must not get each request many times, so the delay follows
// the recent answers. It is safe for concurrent use.
type hedge struct {
	slowest atomic.Int64 // a decaying maximum of the latency
}

// delay returns how long to wait for an answer, after so many requests for the same thing got none.
func (h *hedge) delay(missed int) time.Duration {
	if missed >= maxHedged {
		return askAnother
	}
	return min(max(3*time.Duration(h.slowest.Load()), askAnotherMin), askAnother)
}

// busy reports whether recent answers were slow.
func (h *hedge) busy() bool { return 3*time.Duration(h.slowest.Load()) > askAnother }

// observe notes the latency of an answer. Of two calls at once one may be lost, which only costs a request.
func (h *hedge) observe(latency time.Duration) {
	if latency < askAnotherMin/4 { // nothing queues, so the slow answers are no guide any more
		h.reset()
	}
	h.slowest.Store(max(int64(min(latency, askAnother)), h.slowest.Load()/4*3))
}

// reset forgets the slow answers, such as those of a server that the connection has left.
func (h *hedge) reset() { h.slowest.Store(0) }
