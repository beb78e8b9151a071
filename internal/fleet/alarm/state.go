// Package alarm knows which of the things that seats depend on keep failing, and which approved calls went wrong. See
// docs/design/channels.md.
//
// Each node counts the failures that it meets (streaks.go), and merges them into one State that the fleet shares
// (state.go). Board does the reading and writing. Every screen, metric and alert shows that State's List.
package alarm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/health"
)

const (
	// forgetAfter ends a failure that nothing has repeated or disproved.
	forgetAfter = 24 * time.Hour
	// movedAfter ends a node's failure sooner if the same thing works on another node, which may have its seats now.
	movedAfter = 10 * time.Minute

	// A call that was seen is remembered for longer than nodes report it, so that it does not come back.
	reportFor   = 7 * 24 * time.Hour
	rememberFor = reportFor + 24*time.Hour

	// These keep the state within one message of the broker. More are taken in as these end.
	maxFailures = 400
	maxCalls    = 1000
)

// Key names a dependency, or one tool of a server. Either Seat or Node is set.
type Key struct {
	Kind health.Kind `json:"kind"`
	Seat string      `json:"seat,omitempty"`
	Node string      `json:"node,omitempty"`
	Name string      `json:"name,omitempty"`
	Tool string      `json:"tool,omitempty"`
}

// ID names the alarm of k. The tools of a server share one.
func (k Key) ID() string {
	id := string(k.Kind) + "/" + cmp.Or(k.Seat, k.Node)
	if k.Name != "" {
		id += "/" + k.Name
	}

	return id
}

// A Failure is something that keeps failing.
type Failure struct {
	Key
	Status string    `json:"status"` // of the newest use
	Count  int       `json:"count"`  // the most uses in a row that one node has seen fail
	Since  time.Time `json:"since"`
	Last   time.Time `json:"last"`

	OfRequests bool `json:"of_requests,omitempty"` // the requests may be at fault, so a stranger can cause it
}

// rank is higher for a fault of the service than for refused requests, and for a whole server than for one tool.
func (f Failure) rank() (n int) {
	if !f.OfRequests {
		n += 2
	}
	if f.Tool == "" {
		n++
	}

	return n
}

// A Call is an approved call that failed, or whose outcome is unknown.
type Call struct {
	Job      string    `json:"job"`
	Seat     string    `json:"seat"`
	Tool     string    `json:"tool"`
	Approver string    `json:"approver"`
	Asked    string    `json:"asked,omitempty"` // the person to whom the request went
	Unknown  bool      `json:"unknown,omitempty"`
	At       time.Time `json:"at"`

	Told bool      `json:"told,omitempty"` // the message to its approver has arrived, or was given up
	Seen time.Time `json:"seen,omitzero"`
}

// State is what the nodes share. No erasure reaches it, so it has nothing of a customer. Its methods do not change it.
type State struct {
	Failures []Failure `json:"failures,omitempty"`
	Calls    []Call    `json:"calls,omitempty"` // in the order of their reports
	// Evicted has for each seat the time of the newest call that was seen, and then dropped to make room. Nodes may still report it.
	Evicted map[string]time.Time `json:"evicted,omitempty"`
}

// News is what one node has to add. A key that is in Worked and in Failing worked first.
type News struct {
	Node    string
	Worked  map[Key]bool
	Failing []Failure
	Calls   []Call
	// Removed reports whether the company no longer has a dependency.
	Removed func(Key) bool
}

// Merge returns the state after some news. Merging them again changes nothing.
func (s State) Merge(n News, now time.Time) State {
	failures := slices.DeleteFunc(slices.Clone(s.Failures), func(f Failure) bool { return n.ends(f, now) })
	for _, f := range n.Failing {
		i := slices.IndexFunc(failures, func(had Failure) bool { return had.Key == f.Key })
		switch {
		case i >= 0 && f.rank() < failures[i].rank():
			failures[i].Last = f.Last
		case i >= 0 && f.rank() > failures[i].rank():
			failures[i] = f
		case i >= 0:
			f.Since = failures[i].Since
			f.Count = max(f.Count, failures[i].Count)
			failures[i] = f
		case len(failures) < maxFailures && !n.Removed(f.Key):
			failures = append(failures, f)
		}
	}

	s.Failures = failures

	return s.mergeCalls(n.Calls, now)
}

func (n News) ends(f Failure, now time.Time) bool {
	quiet := now.Sub(f.Last)
	here := f.Key
	here.Node = n.Node
	worksHere := f.Node != "" && n.Worked[here] && quiet >= movedAfter

	return n.Worked[f.Key] || worksHere || quiet >= forgetAfter || n.Removed(f.Key)
}

func (s State) mergeCalls(reported []Call, now time.Time) State {
	known := map[string]bool{}
	for _, c := range s.Calls {
		known[c.Job] = true
	}

	s.Evicted = maps.Collect(maps.All(s.Evicted)) // unlike a clone, it is not nil
	maps.DeleteFunc(s.Evicted, func(_ string, at time.Time) bool { return now.Sub(at) >= reportFor })

	s.Calls = slices.DeleteFunc(slices.Clone(s.Calls), func(c Call) bool { return c.seen() && now.Sub(c.Seen) >= rememberFor })
	for _, c := range reported {
		if known[c.Job] || now.Sub(c.At) >= reportFor || !c.At.After(s.Evicted[c.Seat]) {
			continue
		}
		if len(s.Calls) >= maxCalls {
			oldest := slices.IndexFunc(s.Calls, Call.seen)
			if oldest < 0 {
				break
			}
			if gone := s.Calls[oldest]; gone.At.After(s.Evicted[gone.Seat]) {
				s.Evicted[gone.Seat] = gone.At
			}
			s.Calls = slices.Delete(s.Calls, oldest, oldest+1)
		}
		s.Calls = append(s.Calls, c)
	}

	return s
}

func (c Call) seen() bool { return !c.Seen.IsZero() }

// MarkSeen returns the state without an alarm.
func (s State) MarkSeen(id string, now time.Time) State {
	s.Failures = slices.DeleteFunc(slices.Clone(s.Failures), func(f Failure) bool { return f.ID() == id })

	return s.withCall(id, func(c *Call) { c.Seen = now })
}

func (s State) withCall(job string, change func(*Call)) State {
	s.Calls = slices.Clone(s.Calls)
	if i := slices.IndexFunc(s.Calls, func(c Call) bool { return c.Job == job }); i >= 0 {
		change(&s.Calls[i])
	}

	return s
}

func (s State) equal(other State) bool {
	return slices.Equal(s.Failures, other.Failures) && slices.Equal(s.Calls, other.Calls)
}
