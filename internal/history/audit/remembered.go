package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// memory is what the auditor knows of a seat's memory: which tenure may change its rows in place.
type memory struct {
	now aggregates.MemoryHolder // Last is 0 when the history lacks its takeover
	// takeovers counts the messages under their subject. The stream keeps the newest
	// events.RowVersions, so an older one may be gone.
	takeovers int
	opened    []aggregates.MemoryHolder // the takeovers that were seen, in order
	doubted   bool                      // the newest could not be read
	unproven  []unproven
	jobs      map[string]*jobHistory // by key
	takings   map[string]*taking     // those that are open, by key
	called    map[string]lastCall    // by mail; the stream has the calls of unfinished work only
}

// unproven are the changes of a tenure whose takeover the history lacks.
type unproven struct {
	tenure    aggregates.MemoryHolder
	first     place
	changes   int
	takeovers int // before the first change
}

// advice says what to do about a row that was written without the right to it.
const advice = "; only nodes may write to MEMORIES, so find out who did, and see with `tenure memory show` whether the row is right"

// memory returns the memory of the seat.
func (a *Auditor) memory(handle string) *memory {
	m := a.memories[handle]
	if m == nil {
		m = &memory{jobs: map[string]*jobHistory{}, takings: map[string]*taking{}, called: map[string]lastCall{}}
		a.memories[handle] = m
	}
	return m
}

// takesOver returns the seat of whose memory a message under that subject is a takeover.
func (a *Auditor) takesOver(subject string) (m *memory, is bool) {
	rest, ours := strings.CutPrefix(subject, a.subjects.Prefix()+".memories.")
	handle, is := strings.CutSuffix(rest, "._tenure")
	if !ours || !is {
		return nil, false
	}
	return a.memory(handle), true
}

// opened judges that a tenure took the memory over: only a later one may
// (docs/design/leases.md).
func (a *Auditor) opened(rec events.Recorded, e events.MemoryOpened) {
	a.rests(RuleMemory, claimOf{e.Handle, e.Epoch, e.Owner, rec.Meta})
	m := a.memory(e.Handle)
	m.doubted = false
	if e.Epoch < m.now.Epoch {
		a.violation(events.SeatLease(e.Handle), RuleMemory, "epoch %d of %s took the memory over, although epoch %d of %s had it", e.Epoch, e.Owner, m.now.Epoch, m.now.Owner)
		return
	}
	m.now = aggregates.EvolveMemory(m.now, rec.Seq, e)
	m.opened = append(m.opened, m.now)
}

// called judges the calls of an episode that reached outside. Each was recorded before it was made, by the
// tenure that had the memory then. The records themselves are dropped with the work.
func (a *Auditor) called(e events.EpisodeRecorded) {
	opened := a.memory(e.Handle).opened
	for _, c := range e.Calls {
		i, _ := slices.BinarySearchFunc(opened, c.Begun, func(m aggregates.MemoryHolder, begun uint64) int { return cmp.Compare(m.Last, begun) })
		if i > 0 && opened[i-1].Epoch != c.Epoch {
			a.violation(events.SeatLease(e.Handle), RuleMemory, "epoch %d called %s, recorded at position %d, although epoch %d of %s had the seat then", c.Epoch, c.Tool, c.Begun, opened[i-1].Epoch, opened[i-1].Owner)
		}
	}
}

// remembered judges a row. Notes and turns are stored by any tenure that there was, also late (W4).
func (a *Auditor) remembered(rec events.Recorded, e events.MemoryEvent) {
	a.rests(RuleMemory, claimOf{e.Row().Handle, rec.Meta.Epoch, rec.Meta.Source, rec.Meta})
	if prev := e.Row().Prev; prev >= rec.Seq {
		a.violation(events.SeatLease(e.Row().Handle), RuleMemory, "%s replaces the version at position %d, which is not before it", events.IDOf(e), prev)
	}
	switch e := e.(type) {
	case events.NoteKept:
		return
	case events.CallReturned:
		a.callRow(e.Handle, e.OutsideCall)
		return
	case events.CallBegun:
		a.callWhileTaken(rec.Seq, e)
		a.callRow(e.Handle, e.OutsideCall)
	case events.EpisodeRecorded:
		a.called(e)
		if e.Summary == nil {
			return
		}
	}
	a.changed(rec, e.Row().Handle, "changed "+string(events.IDOf(e)))
}

// changed judges what only the tenure may do that took the memory over last: the writes of others are
// refused by the broker.
func (a *Auditor) changed(rec events.Recorded, handle, what string) {
	m, epoch, owner := a.memory(handle), rec.Meta.Epoch, rec.Meta.Source
	switch {
	case epoch < m.now.Epoch:
		a.violation(events.SeatLease(handle), RuleMemory, "epoch %d of %s %s, although epoch %d of %s had the memory", epoch, owner, what, m.now.Epoch, m.now.Owner)
	case epoch > m.now.Epoch:
		m.now = aggregates.MemoryHolder{Epoch: epoch, Owner: owner}
		if !m.doubted {
			m.unproven = append(m.unproven, unproven{m.now, a.at, 1, m.takeovers})
		}
	case m.now.Last == 0 && !m.doubted && len(m.unproven) > 0: // a row on no tenure, which is reported, has none
		m.unproven[len(m.unproven)-1].changes++
	}
}

// takeoversThere judges the changes whose takeover was not seen. The stream drops the oldest
// takeovers first, so one that is gone has as many behind it as are kept.
func (a *Auditor) takeoversThere() {
	for _, handle := range slices.Sorted(maps.Keys(a.memories)) {
		m, name := a.memories[handle], events.SeatLease(handle)
		pruned := 0
		for _, u := range m.unproven {
			a.at = u.first
			if m.takeovers-u.takeovers >= events.RowVersions {
				pruned += u.changes
				continue
			}
			a.violation(name, RuleMemory, "epoch %d of %s changed rows, %d of them from here on, and never took the memory over", u.tenure.Epoch, u.tenure.Owner, u.changes)
		}
		if pruned > 0 {
			a.at = m.unproven[0].first
			a.unproven(name, pruned, "%s from here on came after takeovers of the memory that are pruned: whether the tenures had it cannot be proven", display.Count(pruned, "change"))
		}
	}
}
