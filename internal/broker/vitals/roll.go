package vitals

import (
	"maps"
	"time"
)

// A Roll says of each server, by its ServerID, whether it has last joined or was last removed. NATS forgets a removal after
// five minutes or a restart, and then gives the server a vote again. So each server keeps a Roll, and tells it to the others.
//
// Others may hold a Roll, so it is never changed.
type Roll map[string]Entry

// An Entry is when a server joined with an empty store, or was removed, by the clock of the server that noted it.
type Entry struct {
	At      time.Time `json:"at"`
	Removed bool      `json:"removed,omitempty"`
}

// Merge returns the later entry of each server. The order of merges does not matter.
func (r Roll) Merge(other Roll) Roll {
	merged := Roll{}
	maps.Copy(merged, r)
	for id, e := range other {
		if known := merged[id]; e.At.After(known.At) || (e.At.Equal(known.At) && e.Removed) {
			merged[id] = e
		}
	}

	return merged
}

// Remove returns the roll with a server removed, even if that has joined by a clock that is ahead.
func (r Roll) Remove(id string, now time.Time) Roll {
	if known := r[id]; known.Removed || known.At.After(now) {
		now = known.At
	}

	return r.Merge(Roll{id: {At: now, Removed: true}})
}
