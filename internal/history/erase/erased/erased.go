// Package erased tells a node's own copy of turns which of them erasures have named, also while the node was down.
package erased

import (
	"context"
	"math"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Turns has what all erasures have named, which are digests. It is for one goroutine at a time.
type Turns struct {
	Store broker.Store
	// Key returns the fleet's key. It is nil in a replay, whose export lacks the records that were erased.
	Key func(context.Context) ([]byte, error)

	position uint64 // in FLEET, of the newest event that was read
	due      uint64
	marks    erasure.Marks
	found    []events.ErasureFound
	set      finder.Set // of found
}

// Read reads the events that are new, from the leader. It returns the position in FLEET of the newest one that may
// remove something, or 0.
func (t *Turns) Read(ctx context.Context) (due uint64, err error) {
	var added []events.Recorded
	for r, err := range broker.FactsOf(t.Store, events.StreamFleet).After(ctx, t.Store.Subjects().Erasure("*"), t.position) {
		if err != nil {
			return 0, err
		}
		added = append(added, r)
	}
	if len(added) == 0 {
		return t.due, nil
	}
	var key finder.Key
	if t.Key != nil {
		key, err = t.Key(ctx)
		if err != nil {
			return 0, err
		}
	}
	if t.marks == nil {
		t.marks = erasure.Marks{}
	}
	for _, r := range added {
		t.position = r.Seq
		t.marks.Add(r)
		switch e := r.Event.(type) {
		case events.ErasureFound:
			if len(e.Seats)+len(e.Chains)+len(e.Mail)+len(e.Work) > 0 { // a search for late writes ends with an empty one
				t.found = append(t.found, e)
				t.due = r.Seq
			}
		case events.ErasureRequested: // it cannot find a record that has expired, of which a copy may be left
			t.due = r.Seq
		default:
		}
	}
	t.set = finder.NewSet(key, t.found)
	return t.due, nil
}

// Completion reports whether the completion at that position of WORK is an erased customer's.
func (t *Turns) Completion(handle string, position uint64, mail, chains []string) bool {
	if len(t.found) == 0 {
		return false
	}
	_, masked := t.marks.Mask().Completion(events.TurnCompleted{Handle: handle, EventIDs: mail, Detail: &events.TurnDetail{Chains: chains}}, position)
	return masked
}

// Record reports whether the record of some work is an erased customer's. work is its events.TurnToken. A record is not
// told from a later one of mail that has the same id.
func (t *Turns) Record(handle, work string, mail, chains []string) bool {
	if len(t.found) == 0 {
		return false
	}
	named := func(id string) bool { return t.set.HasMail(handle, id) }
	return t.set.Keys(handle)(work) || slices.ContainsFunc(mail, named) || t.Completion(handle, math.MaxUint64, nil, chains)
}
