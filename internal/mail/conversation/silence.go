package conversation

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// stillAsks reports whether a job's question is the last thing that the agent has said. last is the conversation's newest turn.
//
// While people discuss a question, each of their comments starts a run that may choose silence. Both turns of such a run are skipped.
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
