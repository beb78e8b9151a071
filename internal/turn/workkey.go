package turn

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// WorkKey names the work of a turn by its constituent event ids: the same ids
// give the same key in any order and however often each is named, so a re-run
// carries the key of the run it repeats. No ids, no key: "" is never used to
// find a duplicate (spec W1, W2).
//
// The key is unique per agent, not globally: one event sent to two seats gives
// both the same key.
func WorkKey(eventIDs []string) string {
	if len(eventIDs) == 0 {
		return ""
	}
	ids := slices.Clone(eventIDs)
	slices.Sort(ids)
	return events.DigestAll(slices.Compact(ids)...)
}
