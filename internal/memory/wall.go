package memory

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// maxAhead is how far the wall clock may have moved ahead of the machine's other clocks.
const maxAhead = time.Hour

// moment is one reading of the wall clock and of the clocks that cannot be set.
type moment struct {
	wall time.Time
	read clock.Instant
}

func (d Deps) moment() moment { return moment{time.Now().Round(0), d.Now()} }

// ahead returns how much more time has passed since then on the wall clock than on the others. It is
// large after somebody has set the date wrong, or has corrected it.
func (then moment) ahead(now moment) time.Duration {
	return now.wall.Sub(then.wall) - clock.HolderElapsed(then.read, now.read)
}
