package tool

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/refusal"
)

// Recognize prepares Answer for a call that may repeat one whose arguments a restore has lost: each record that may be of this
// call gets a copy that is. The record itself is never used up, because it may as well be of the agent's next call.
func (e *Earlier) Recognize(t Tool, args json.RawMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()

	isLost := func(p Past) bool {
		return p.Resembles != nil && p.Same == "" && p.Tool == t.Name && p.Outcome != events.CallFailed
	}
	last := -1
	for i, p := range e.left {
		if isLost(p) {
			last = i
		}
	}
	if last < 0 {
		return
	}

	same := SameCall(t.Name, args)
	if slices.Contains(e.recognized, same) {
		return
	}
	e.recognized = append(e.recognized, same)

	copies := slices.DeleteFunc(slices.Clone(e.left), func(p Past) bool { return !isLost(p) || !p.Resembles(args) })
	if len(copies) == 0 && e.rewords { // it may be that call in other words, and a list of the calls would show no arguments
		copies = []Past{e.left[last]}
		copies[0].Outcome = events.CallUnknown
	}
	for _, p := range copies {
		p.Same = same
		e.left = append(e.left, p)
	}
}

// lostCall refuses a call that may repeat p, which was made before a restore.
func lostCall(p Past, proceed string) error {
	return refusal.New(refusal.OnRecord, "an earlier attempt at this work made a call of %s at %s, and its arguments and result were lost in a restore; "+
		"treat this call as done, because repeating it would do the same thing twice. Only if you are sure that it is for something else, %s", p.Tool, when(p), proceed)
}
