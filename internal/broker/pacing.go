package broker

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// A Pacing spaces the attempts at something that may be undone again. So its pauses grow even after a success, and
// start anew only after a long time without an attempt.
type Pacing struct {
	Least, Most time.Duration

	pause time.Duration
	last  time.Time
}

// Next returns the pause that goes with an attempt.
func (p *Pacing) Next(now time.Time) time.Duration {
	if now.Sub(p.last) > p.pause+p.Most {
		p.pause = 0
	}

	p.last = now
	p.pause = timing.Double(p.pause, p.Least, p.Most)

	return p.pause
}
