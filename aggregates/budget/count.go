package budget

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// CountDays is how long after its last record a ledger remembers the charge of a Count. It is longer than any cap's window,
// because a launch can be idle, or its node away, for days.
const CountDays = 35

// A Count is what the model proxy of a launch has counted so far. The waiter, the holder and the host all charge it. The
// numbers of their records follow from Version, so the newest count stands in whichever order they arrive.
type Count struct {
	events.Usage // with the requests under way, at their estimates

	Settled events.Usage `json:"settled,omitzero"` // without those
	Version int          `json:"version"`          // grows with each change
}

// Running returns the number and the total to charge while the launch runs. It leaves out the requests under way, whose
// high estimates would stop other work at a cap that is not reached.
func (c Count) Running() (int, events.Usage) { return 2*c.Version + 1, c.Settled }

// Ended returns the number and the total to charge for a launch that has ended.
func (c Count) Ended() (int, events.Usage) { return 2*c.Version + 2, c.Usage }

// days returns how long a ledger remembers the attempt.
func (k attemptKey) days() date {
	if strings.HasSuffix(k.ID, ".usage") && strings.Contains(k.ID, ".sb-") { // only the charge of a Count names a sandbox
		return CountDays
	}
	return attemptDays
}
