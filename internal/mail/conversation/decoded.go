package conversation

import (
	"slices"
	"sort"
	"sync"

	"github.com/seat-tenure/tenure/events"
)

// maxDecoded is more completions than a node's view reads between two updates of the index, unless it rebuilds.
const maxDecoded = 16_384

// decoded has completions that the node's view has read, so that the index need not fetch and decode them again.
//
// It is only a shortcut: the index reads from the stream whatever is not here. Its one invariant is that completions has
// every completion with a position from first to last, in order. The zero value covers no position.
type decoded struct {
	mu          sync.Mutex
	first, last uint64
	completions []events.Recorded
}

// add takes in the next event of WORK. After a gap or a repeat, it begins again.
func (d *decoded) add(r events.Recorded) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == 0 || r.Seq != d.last+1 || len(d.completions) == maxDecoded {
		d.first, d.completions = r.Seq, nil
	}

	d.last = r.Seq
	if e, is := r.Event.(events.TurnCompleted); is {
		e.Reply = nil // it may be large, and no entry has it
		d.completions = append(d.completions, events.Recorded{Seq: r.Seq, At: r.At, Event: e})
	}
}

// take returns all completions from a position on, up to upTo, which is at most until. upTo is 0 if it does not know those
// at from. Either way it drops all up to until, since the caller reads the rest of them.
func (d *decoded) take(from, until uint64) (found []events.Recorded, upTo uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == 0 {
		return nil, 0
	}

	if end := min(d.last, until); d.first <= from && from <= end {
		found, upTo = d.completions[d.index(from):d.index(end+1)], end
	}
	d.first = max(d.first, until+1)
	d.completions = slices.Clone(d.completions[d.index(until+1):])
	return found, upTo
}

// index returns how many completions lie before a position.
func (d *decoded) index(position uint64) int {
	return sort.Search(len(d.completions), func(i int) bool { return d.completions[i].Seq >= position })
}

// forget drops everything.
func (d *decoded) forget() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.first, d.completions = 0, nil
}
