package broker

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// A pacing spaces the attempts at something that may be undone again. So its pauses grow even after a success, and
// start anew only after a long time without an attempt.
type pacing struct {
	least, most time.Duration

	pause time.Duration
	last  time.Time
}

// next returns the pause that goes with an attempt.
func (p *pacing) next(now time.Time) time.Duration {
	if now.Sub(p.last) > p.pause+p.most {
		p.pause = 0
	}

	p.last = now
	p.pause = timing.Double(p.pause, p.least, p.most)

	return p.pause
}
