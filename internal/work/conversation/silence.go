package conversation

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// stillAsks reports whether the question of a job is the last that a conversation's agent has said. last is its newest turn.
//
// People discuss a question among themselves, and the runs that they so start choose silence. Each of those has two turns.
func stillAsks(v View, id ID, last projections.Completion, jobID string) (bool, error) {
	if !events.IsSilent(last.Reply) {
		return isOfJob(last, jobID), nil
	}

	earlier, err := v.Turns(projections.TurnFilter{Handle: id.Handle, Conversation: id.Key}, last.Position, 2*lookBack)
	if err != nil {
		return false, err
	}

	silent := map[string]bool{last.EventID: true}
	for _, c := range earlier.Items {
		if events.IsSilent(c.Reply) {
			silent[c.EventID] = true
		} else if !silent[c.Next] {
			return isOfJob(c, jobID), nil
		}
	}

	return false, nil
}
