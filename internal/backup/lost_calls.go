package backup

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/fleetstate"
	"github.com/seat-tenure/tenure/internal/job/lost"
)

// toolPush is the name under which a job's push to a repository is attested. No agent calls it.
const toolPush = "git_push"

// noteState takes in a value of package fleetstate.
func (f *File) noteState(name string, data []byte) {
	f.states[name] = true
	if name == lost.KeyName {
		_ = json.Unmarshal(data, &f.attestationKey) // a key that cannot be read is none
	}
}

// tieCalls works out which work the calls of q were for, and counts them in f.Open.
//
// A call stays untied if its origins cannot be read, because it has none or the backup lacks their key, unless its work key
// is that of one open mail or job.
func (f *File) tieCalls(q *Sequel) {
	q.lost = map[string][]lost.Call{}
	named := map[string]bool{} // by the ids of calls: their origins can be read
	for _, c := range q.Calls {
		call := lost.CallOf(c.CallAttested, c.At, c.Outcome)
		named[call.ID] = c.Tool == toolPush || (len(c.Origins) > 0 && len(f.attestationKey) > 0)
		q.lost[c.Handle] = append(q.lost[c.Handle], call)
	}

	bySeat := map[string]lost.Calls{}
	for seat, calls := range q.lost {
		bySeat[seat] = lost.NewCalls(calls)
	}

	for _, w := range f.Open {
		own := bySeat[w.Seat].Of(w.work, f.attestationKey)
		w.Calls = len(own)
		for _, c := range own {
			named[c.ID] = true
		}
	}

	for _, calls := range q.lost {
		for i := range calls {
			if !named[calls[i].ID] {
				calls[i].Untied = true
				q.Untied++
			}
		}
	}
}

// addLostCalls stores the calls since the backup for the turns of their seats. Those of earlier restores stay, because their
// work may still be open.
func (p *Plan) addLostCalls(add func(events.Message) error) error {
	q := p.file.Sequel
	if q == nil {
		return nil
	}

	for _, seat := range slices.Sorted(maps.Keys(q.lost)) {
		calls := slices.Clone(q.lost[seat])
		for i := range calls {
			calls[i].Restored = p.now
		}
		pages, err := lost.Pages(calls)
		if err != nil {
			return err
		}

		first := 0
		for p.file.states[lost.PageName(seat, first)] {
			first++
		}
		for i, page := range pages {
			m := events.Message{Subject: fleetstate.Subject(p.file.subjects, lost.PageName(seat, first+i)), Header: events.Header{}, Data: page}
			m.Header.Set(events.HeaderCommand, rand.Text()) // as a Cell does
			if err := add(m); err != nil {
				return err
			}
		}
	}

	return nil
}
