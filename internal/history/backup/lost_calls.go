package backup

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
)

// stateKey returns the key of that name among the values of package fleetstate, or nil if the backup has none.
func (f *File) stateKey(name string) (key []byte) {
	_ = json.Unmarshal(f.states[name], &key) // a key that cannot be read is none
	return key
}

// sortCalls divides the calls of q among their seats.
func (q *Sequel) sortCalls(key []byte) {
	q.lost = map[string][]lostcalls.Call{}
	for _, c := range q.Calls {
		if c.Tool == job.PushTool {
			continue
		}

		call := lostcalls.CallOf(c.CallAttested, c.At, c.Outcome, key)
		q.lost[c.Handle] = append(q.lost[c.Handle], call)
		if call.Untied {
			q.Untied++
		}
	}
}

// addLostCalls stores the calls since the backup for the turns of their seats. Those of earlier restores stay, because their
// work may still be open. A backup below feature level 3 has no BLOBS, and so never gets here.
func (p *Plan) addLostCalls(add func(events.Message) error) error {
	q := p.file.Sequel
	if q == nil {
		return nil
	}

	for _, seat := range slices.Sorted(maps.Keys(q.lost)) {
		first := 0
		for p.file.states[lostcalls.PageName(seat, first)] != nil {
			first++
		}

		for i, page := range lostcalls.Pages(q.lost[seat], p.now) {
			data, err := json.Marshal(page)
			if err != nil {
				return err
			}

			m := events.Message{Subject: fleetstate.Subject(p.file.subjects, lostcalls.PageName(seat, first+i)), Header: events.Header{}, Data: data}
			m.Header.Set(events.HeaderCommand, rand.Text()) // as a Cell does
			if err := add(m); err != nil {
				return err
			}
		}
	}

	return nil
}
