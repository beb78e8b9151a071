// Package erasure has the state of a customer's erasure, and the masks that hide what it cannot remove
// (docs/design/history.md). The views import it, so it imports only package events.
//
// The packages in internal/history/erase find the customer's data and remove it.
package erasure

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Restorer is the source of the events that a restore adds. No process has that name, so a node takes over the erasures
// that it requests.
const Restorer events.Incarnation = events.RestoreActor + ":00000000"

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

// Copies says where the work of others may repeat what an erasure removes. The name of a conversation can identify a
// customer, so it is never stored or logged.
type Copies struct {
	Conversations []Copy // those with open jobs first
	More          int    // conversations that are not listed
}

// A Copy is a conversation that an erasure leaves.
type Copy struct {
	Seat, Conversation string
	Shared             bool     // the customer took part in it; otherwise its agent has read rows of hers
	Jobs               []string // the ids of its open jobs, which go on from what the agent had read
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

// maxListed bounds each list of an event, which must fit one message.
const maxListed = 4096

// Split divides what was found into events that each fit a message.
func Split(e events.ErasureFound) (parts []events.ErasureFound) {
	for i := 0; i == 0 || i*maxListed < max(len(e.Chains), len(e.Mail), len(e.Work), len(e.Waiting), len(e.Parked)); i++ {
		p := e
		p.Chains, p.Mail, p.Work = page(e.Chains, i), page(e.Mail, i), page(e.Work, i)
		p.Waiting, p.Parked = page(e.Waiting, i), page(e.Parked, i)
		parts = append(parts, p)
	}
	return parts
}

func page[T any](all []T, i int) []T {
	return slices.Clip(all[min(len(all), i*maxListed):min(len(all), (i+1)*maxListed)])
}

// Completion returns the event that ends an erasure.
func Completion(id string, shared []string) events.ErasureCompleted {
	return events.ErasureCompleted{ID: id, Shared: append([]string{}, page(shared, 0)...)}
}
