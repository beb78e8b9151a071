package finder

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

// opening reads what a program was told beside its mail. That belongs to the work, and also to whom it quotes: the rows of the
// memory, and those who wrote in the thread. It names no work, so another customer loses only this step.
func (t *Trace) opening(work string, data []byte) error {
	var e struct {
		Conversation string
		Steps        []struct{ Input []events.RowID }
	}
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}

	t.linkWork(work)
	if e.Conversation != "" {
		t.links = append(t.links, threadLink(t.Seat, e.Conversation))
	}
	for _, s := range e.Steps {
		for _, id := range s.Input {
			_, key, _ := id.Split()
			t.linkWork(key)
		}
	}

	return nil
}
