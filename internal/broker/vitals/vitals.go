// Package vitals decides when an embedded server is sick, from what the servers tell each other once a second. Package
// server measures, and carries the decisions out. See docs/design/event-log.md.
//
// A copy is outvoted only if every other server reports more messages, and still does so seconds later. A healthy copy
// can have too few for a while: a catch-up skips the messages that its source has replaced, and that source may then
// die. A copy that has fewer messages than just one other gives up the lead, and is not copied.
package vitals

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Kind is a way in which a server is sick. It is stored, as the name of an alarm.
type Kind string

// The kinds.
const (
	Damaged  Kind = "damaged"       // it has left the cluster, or is about to
	Shared   Kind = "shared_damage" // all servers have it, so it stays
	Mended   Kind = "mended"        // its store was set aside a moment ago, and is copied anew
	Differs  Kind = "differs"       // from all others, and nobody can tell which copy is right
	SlowDisk Kind = "slow_disk"     // whether or not the others are faster
	Flapping Kind = "flapping"      // it keeps losing the others
)

// Kinds lists them, the worst first.
var Kinds = []Kind{Damaged, Shared, Mended, Differs, SlowDisk, Flapping}

// FirstStep is the Rotation of a server that accepts the next secret. Servers of other releases compare it, so its words must stay.
const FirstStep = "is at step 1 of rotating the secret"

// Status is what a server says of itself. Servers of different releases read it, so fields may only be added.
type Status struct {
	Server string `json:"server"`
	Run    string `json:"run"` // differs after each start
	// Crashed is set for a while after a start that followed no clean stop.
	Crashed bool            `json:"crashed,omitempty"`
	Flush   time.Duration   `json:"flush,omitempty"` // how long its disk takes; 0 if that is not known
	Marks   map[string]Mark `json:"marks,omitempty"` // by stream
	Round   uint64          `json:"round,omitempty"` // grows each time that Marks are taken
	// Lacks names a stream of which some other server has more messages. It may be the other that is wrong.
	Lacks string `json:"lacks,omitempty"`
	// Rotation is a sentence like those of Problems, while the server accepts a second secret. It raises no alarm.
	Rotation string `json:"rotation,omitempty"`
	// Roll is all that it has heard of servers that joined or were removed.
	Roll Roll `json:"roll,omitempty"`
	// Problems have a sentence each, whose subject is the server. They have nothing that a customer wrote.
	Problems map[Kind]string `json:"problems,omitempty"`
}

// With returns the status with a problem, or without it if text is "". Others may hold the old map, so it is not changed.
func (s Status) With(kind Kind, text string) Status {
	problems := map[Kind]string{}
	maps.Copy(problems, s.Problems)
	problems[kind] = text
	if text == "" {
		delete(problems, kind)
	}
	s.Problems = problems

	return s
}

// Has reports whether the server has a problem of that kind.
func (s Status) Has(kind Kind) bool { return s.Problems[kind] != "" }

// Summary returns all its problems in one sentence without a subject, or "".
func (s Status) Summary() string {
	var texts []string
	for _, kind := range Kinds {
		if s.Has(kind) {
			texts = append(texts, s.Problems[kind])
		}
	}
	if s.Rotation != "" {
		texts = append(texts, s.Rotation)
	}

	return strings.Join(texts, ", and ")
}

// freshFor is how long a status counts.
const freshFor = 5 * time.Second

// Heard has the newest status of each other server.
type Heard map[string]Report

// A Report is a status, and when it arrived.
type Report struct {
	Status
	At time.Time
}

// Fresh returns the statuses of the servers that still speak, by name.
func (h Heard) Fresh(now time.Time) []Status {
	return h.where(func(r Report) bool { return now.Sub(r.At) < freshFor })
}

// Known also returns those of the silent servers whose last word was that they are damaged. Such a server cannot store
// an alarm, so the others do.
func (h Heard) Known(now time.Time) []Status {
	return h.where(func(r Report) bool { return now.Sub(r.At) < freshFor || r.Has(Damaged) })
}

func (h Heard) where(keep func(Report) bool) (all []Status) {
	for _, r := range h {
		if keep(r) {
			all = append(all, r.Status)
		}
	}
	slices.SortFunc(all, func(a, b Status) int { return cmp.Compare(a.Server, b.Server) })

	return all
}
