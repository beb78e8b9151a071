package alarm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

const (
	minFaults = 3 // failures in a row that are not the request's
	minCases  = 5 // customers in a row whose requests were refused

	maxStreaks = 100_000
)

// A streak is the failures of one key since it last worked on this node.
type streak struct {
	// These are counted apart, so that a stranger's bad requests cannot disguise a fault of the service.
	faults, refusals Failure
	certain          bool
	cases            []string // digests; at most minCases

	// The numbers of the newest uses that worked and that failed; 0 for none.
	worked, failed uint64
}

// failure returns what to show of the streak, and whether it is worth an alarm.
func (s *streak) failure() (_ Failure, alarming bool) {
	if s.certain || s.faults.Count >= minFaults {
		return s.faults, true
	}

	return s.refusals, len(s.cases) >= minCases
}

// streaks has what one node has seen. Uses are numbered, and those up to saved are in the shared state. A node reports
// only later ones, so that a former holder does not raise an alarm again that its successor has ended.
type streaks struct {
	byKey       map[Key]*streak
	uses, saved uint64
}

// add counts a call both for its server and for its tool. So a broken tool is noticed among others that work.
func (t *streaks) add(u health.Use, node string, now time.Time) {
	k := Key{Kind: u.Kind, Seat: u.Seat, Name: u.Name}
	if u.Seat == "" {
		k.Node = cmp.Or(u.Node, node)
	}

	t.uses++
	t.count(k, u, now)
	if u.Tool != "" {
		k.Tool = u.Tool
		t.count(k, u, now)
	}
}

func (t *streaks) count(k Key, u health.Use, now time.Time) {
	if t.byKey[k] == nil && len(t.byKey) < maxStreaks {
		t.byKey[k] = &streak{}
	}
	s := t.byKey[k]
	if s == nil {
		return
	}
	if u.Status == "" {
		*s = streak{worked: t.uses}
		return
	}

	f := &s.faults
	if u.Case != "" {
		f = &s.refusals
		if digest := events.RowKey(u.Case); len(s.cases) < minCases && !slices.Contains(s.cases, digest) {
			s.cases = append(s.cases, digest)
		}
	}

	*f = Failure{Key: k, Status: u.Status, Count: f.Count + 1, Since: cmp.Or(f.Since, now), Last: now, OfRequests: u.Case != ""}
	s.faults.Last = now // a refusal does not show that a fault is over
	s.certain = s.certain || u.Certain
	s.failed = t.uses
}

// news returns what is not saved yet.
func (t *streaks) news() News {
	n := News{Worked: map[Key]bool{}}
	for k, s := range t.byKey {
		if s.worked > t.saved {
			n.Worked[k] = true
		}
		if f, alarming := s.failure(); alarming && s.failed > t.saved {
			n.Failing = append(n.Failing, f)
		}
	}
	slices.SortFunc(n.Failing, func(a, b Failure) int { return cmp.Or(cmp.Compare(a.ID(), b.ID()), cmp.Compare(a.Tool, b.Tool)) })

	return n
}

// settle notes that a state has the uses up to one, and drops the streaks that are over.
func (t *streaks) settle(upTo uint64, state State, now time.Time) {
	raised := map[Key]bool{}
	for _, f := range state.Failures {
		raised[f.Key] = true
	}

	t.saved = upTo
	maps.DeleteFunc(t.byKey, func(k Key, s *streak) bool {
		_, alarming := s.failure()
		over := now.Sub(s.faults.Last) >= forgetAfter || alarming && !raised[k]
		return over && max(s.worked, s.failed) <= upTo
	})
}
