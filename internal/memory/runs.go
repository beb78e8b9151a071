package memory

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// run is what the memory keeps of a turn from its opening until it is recorded or its mail runs again.
type run struct {
	id     string
	number int // by when it began
	mail   []string
	told   *knowledge.Job // nil: the seat had been told its place before
	skills []string       // that the agent has read
	calls  []events.RowID // that it or an earlier run on its mail has begun
}

// maxRuns bounds the runs of a seat. The memory does not hear of a turn that failed, and its mail may never run again.
const maxRuns = 4 * company.MaxConcurrency

// runs are the turns of a seat that are not recorded yet. The zero value has none.
type runs struct {
	byID    map[string]*run
	byMail  map[string]*run
	calling map[events.RowID]bool // rows of calls that a turn waits for
	began   int
	peak    int // the most that there were
}

// begin adds a run in place of earlier ones on the same mail.
func (all *runs) begin(id string, mail []string) *run {
	if all.byID == nil {
		all.byID, all.byMail = map[string]*run{}, map[string]*run{}
	}
	all.began++
	r := &run{id: id, number: all.began, mail: mail}
	all.end(all.byID[id])
	for _, m := range mail {
		if earlier := all.byMail[m]; earlier != nil {
			r.calls, earlier.calls = append(r.calls, earlier.calls...), nil
			all.end(earlier)
		}
	}
	if len(all.byID) >= maxRuns {
		oldest := slices.SortedFunc(maps.Values(all.byID), func(a, b *run) int { return cmp.Compare(a.number, b.number) })
		for _, old := range oldest[:maxRuns/4] {
			all.end(old)
		}
	}
	all.byID[id] = r
	for _, m := range mail {
		all.byMail[m] = r
	}
	all.peak = max(all.peak, len(all.byID))
	return r
}

// of returns the run with that id, or nil. A turn that was opened without an id is taken for the only one.
func (all *runs) of(id string) *run { return cmp.Or(all.byID[id], all.byID[""]) }

// end takes out a run, which may be nil.
func (all *runs) end(r *run) {
	if r == nil {
		return
	}
	delete(all.byID, r.id)
	for _, m := range r.mail {
		delete(all.byMail, m)
	}
	for _, id := range r.calls { // one is left if it panicked
		delete(all.calling, id)
	}
}

// perTurn scales a bound that suits one turn at a time by the turns that the seat has run beside it.
func (all *runs) perTurn(alone, each int) int { return alone + each*max(0, all.peak-1) }
