// Package alert tells people when something in the fleet needs them, and when that is over. See
// docs/design/channels.md.
//
// Observe reads the conditions, Decide turns their changes into messages, and Duty stores each message before it
// posts it.
package alert

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Kind is a class of conditions. It is stored.
type Kind string

// The kinds. The subject of a condition is a node, a seat, a cap, a job, an allowance or an alarm.
const (
	NodeLost   Kind = "node_lost"
	Unserved   Kind = "unserved"
	Failing    Kind = "failing"
	CapReached Kind = "cap_reached"
	CapLow     Kind = "cap_low" // also holds while the cap is reached
	Parked     Kind = "parked"
	JobStuck   Kind = "job_stuck"
	Allowance  Kind = "allowance" // holds for an hour after the last refusal
	Dependency Kind = "dependency"
)

const (
	seatDelay  = 5 * time.Minute  // how long a seat must be unserved or failing
	clearDelay = time.Minute      // how long a condition must be gone, so that flapping is one alert
	gatherFor  = 30 * time.Second // how long a change waits for others
	steadyFor  = time.Hour        // see Condition.Steady

	// These keep the state within one message of the broker.
	maxTracked = 400 // conditions of one kind; more are taken in as these end
	maxOutbox  = 32
	// The outbox gives up after a day, and its journal forgets a post after seven.
	outboxFor = 3 * 24 * time.Hour
)

// A Finding is a condition that holds, or may hold.
type Finding struct {
	Detail string // for people; may be ""
	Unsure bool   // it leaves the condition as it was last seen
	// Severity tells people of the condition again when it rises.
	Severity int
}

// Findings has the conditions by kind and subject. Of a kind without an entry, nothing is known.
type Findings map[Kind]map[string]Finding

// State is what one holder of the duty leaves to the next.
type State struct {
	Conditions map[Kind]map[string]Condition `json:"conditions,omitempty"`
	Gathering  time.Time                     `json:"gathering,omitzero"` // since when a change waits for its message
	Messages   uint64                        `json:"messages"`           // how many were made
	Outbox     []Digest                      `json:"outbox,omitempty"`   // oldest first
}

// A Condition is what is remembered of a finding.
type Condition struct {
	Since time.Time `json:"since"`
	Gone  time.Time `json:"gone,omitzero"` // since when it has not been found
	Told  bool      `json:"told,omitempty"`
	// Severity is that of which people were told. It follows the finding down only from Steady on, so that flapping is one alert.
	Severity int       `json:"severity,omitempty"`
	Steady   time.Time `json:"steady,omitzero"` // zero for a finding without a severity
}

// A Digest is one message about some changes.
type Digest struct {
	ID      string    `json:"id"`
	At      time.Time `json:"at"`
	Subject string    `json:"subject"`
	Text    string    `json:"text"`
	To      []string  `json:"to"` // the people whom it has not reached yet
}

// changes has subjects by kind, sorted.
type changes map[Kind][]string

// Decide returns the state that follows from the findings, with at most one new message. It does not change s.
func Decide(s State, found Findings, to []string, now time.Time) State {
	conditions := map[Kind]map[string]Condition{}
	maps.Copy(conditions, s.Conditions)
	began, ended := changes{}, changes{}
	for kind, findings := range found {
		conditions[kind] = track(conditions[kind], findings, now)
		for _, subject := range slices.Sorted(maps.Keys(conditions[kind])) {
			c := conditions[kind][subject]
			switch f, holds := findings[subject]; {
			case holds && !f.Unsure && !c.Told && now.Sub(c.Since) >= kind.delay(), c.Told && f.Severity > c.Severity:
				began[kind] = append(began[kind], subject)
			case c.Told && c.over(now):
				ended[kind] = append(ended[kind], subject)
			}
		}
	}
	s.Conditions = conditions
	s.Outbox = slices.DeleteFunc(slices.Clone(s.Outbox), func(m Digest) bool { return now.Sub(m.At) > outboxFor })
	switch {
	case len(began)+len(ended) == 0:
		if now.Sub(s.Gathering) > 4*gatherFor { // not at once, or a source that often fails could put the message off for ever
			s.Gathering = time.Time{}
		}
	case s.Gathering.IsZero():
		s.Gathering = now
	case now.Sub(s.Gathering) >= gatherFor:
		s.settle(began, ended, found, now)
		s.Messages++
		// The time keeps ids apart after a restore has set the count back.
		m := Digest{ID: fmt.Sprintf("alert-%d-%d", s.Messages, now.Unix()), At: now, To: to}
		m.Subject, m.Text = compose(began, ended, found, now)
		s.Outbox = append(s.Outbox[max(0, len(s.Outbox)+1-maxOutbox):], m)
	}
	maps.DeleteFunc(conditions, func(_ Kind, of map[string]Condition) bool { return len(of) == 0 })
	return s
}

func (s *State) settle(began, ended changes, found Findings, now time.Time) {
	for kind, subjects := range began {
		for _, subject := range subjects {
			c := Condition{Since: s.Conditions[kind][subject].Since, Told: true, Severity: found[kind][subject].Severity}
			if c.Severity > 0 {
				c.Steady = now.Add(steadyFor)
			}
			s.Conditions[kind][subject] = c
		}
	}
	for kind, subjects := range ended {
		for _, subject := range subjects {
			delete(s.Conditions[kind], subject)
		}
	}
	s.Gathering = time.Time{}
}

// track returns the conditions of one kind after these findings, in a new map.
func track(before map[string]Condition, findings map[string]Finding, now time.Time) map[string]Condition {
	after := map[string]Condition{}
	for subject, c := range before {
		if !c.Told && c.over(now) { // even if it is back, as after a gap between holders: its delay starts again
			continue
		}
		if f, holds := findings[subject]; holds && !f.Unsure {
			c.Gone = time.Time{}
			if !now.Before(c.Steady) {
				c.Severity = min(c.Severity, f.Severity)
			}
		} else if !holds && c.Gone.IsZero() {
			c.Gone = now
		}
		after[subject] = c
	}
	for _, subject := range slices.Sorted(maps.Keys(findings)) {
		if _, tracked := after[subject]; !tracked && !findings[subject].Unsure && len(after) < maxTracked {
			after[subject] = Condition{Since: now}
		}
	}
	return after
}

func (c Condition) over(now time.Time) bool { return !c.Gone.IsZero() && now.Sub(c.Gone) >= clearDelay }

func (k Kind) delay() time.Duration {
	if k == Unserved || k == Failing {
		return seatDelay
	}
	return 0
}
