package tool

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Recognize prepares Answer for a call that may repeat one whose arguments a restore has lost: each record that may be of this
// call gets a copy that is. Its outcome is unknown, since nothing shows that the two calls are the same. The record itself is
// never used up, because it may as well be of the agent's next call.
func (e *Earlier) Recognize(t Tool, args json.RawMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()

	var copies []Past
	for _, p := range e.left {
		lost := p.Resembles != nil && p.Tool == t.Name && p.Outcome != events.CallFailed
		if lost && (e.rewords || p.Resembles(args)) {
			copies = append(copies, Past{Tool: p.Tool, At: p.At, Outcome: events.CallUnknown})
		}
	}
	if len(copies) == 0 {
		return
	}

	same := SameCall(t.Name, args)
	if slices.Contains(e.recognized, same) {
		return
	}
	e.recognized = append(e.recognized, same)

	// A model reads its refusal. A program may not, and its next equal call may be the next one that it had made.
	if e.rewords {
		copies = copies[len(copies)-1:]
	}
	for _, p := range copies {
		p.Same = same
		e.left = append(e.left, p)
	}
}
