// Package erasure decides what belongs to a customer who is to be erased (ADR 0099). Package eraser carries it out.
//
// A search works on traces and their links, which trace.go defines.
//
// This area owns the erasure of a customer from everything that the fleet stores. Start reading at search.go, then
// erasure/eraser.
package erasure

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Request asks for an erasure.
type Request struct {
	Kind   events.ErasureKind
	Name   string // of the sender or conversation
	By     string
	Reason string
	DryRun bool // only count
}

// State is the fold of one erasure's events. That of a dry run has no ID.
type State struct {
	ID        string
	Kind      events.ErasureKind
	Subject   string // a keyed digest
	By        string
	Reason    string
	Requested time.Time
	Completed time.Time // zero while it runs
	Seats     []string  // on which something was found; sorted
	Counts    map[string]int
	Shared    []string // see events.ErasureCompleted
	Copies    *Copies  `json:"-"` // no event has them; nil if they are not known

	Last   uint64             // the position of its newest event
	Driver events.Incarnation // which wrote that event
}

// Done reports whether the erasure is complete.
func (s State) Done() bool { return !s.Completed.IsZero() }

// IDOf returns the erasure that an event belongs to, or "".
func IDOf(e events.Event) string {
	switch e := e.(type) {
	case events.ErasureRequested:
		return e.ID
	case events.ErasureFound:
		return e.ID
	case events.ErasureCompleted:
		return e.ID
	default:
		return ""
	}
}

// Evolve returns the state after an event of the erasure.
func Evolve(s State, r events.Recorded) State {
	switch e := r.Event.(type) {
	case events.ErasureRequested:
		s = State{ID: e.ID, Kind: e.Kind, Subject: e.Subject, By: e.By, Reason: e.Reason, Requested: r.At}
	case events.ErasureFound:
		s.Seats = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Seats, e.Seats))))
		if len(e.Counts) > 0 {
			s.Counts = maps.Clone(e.Counts)
		}
	case events.ErasureCompleted:
		s.Completed, s.Shared = r.At, e.Shared
	default:
		return s
	}
	s.Last, s.Driver = r.Seq, r.Meta.Source
	return s
}
