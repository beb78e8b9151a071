// Package lost tells a restored fleet of the calls that were made after its backup (ADR 0139).
//
// A restore takes them from the archive and stores them for each seat. A turn on the same work then gets them as the calls
// of an earlier attempt. They never change after the restore, and have neither arguments nor ids of mail, so an erasure has
// nothing to remove from them.
package lost

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/approval"
	"github.com/seat-tenure/tenure/tool"
)

// Call is a call that the archive attests, and whose record in the seat's memory was lost with the fleet.
type Call struct {
	ID      string             `json:"id"` // its run and number
	Tool    string             `json:"tool"`
	At      time.Time          `json:"at"`
	Outcome events.CallOutcome `json:"outcome"` // made, failed or unknown
	// Origins name the work that it was for; see Work.Origins.
	Origins []string `json:"origins,omitempty"`
	// Untied: it may also have been for any other work that began before the restore.
	Untied bool `json:"untied,omitempty"`
	// Approved: a person may have changed its arguments, so the agent may ask for it with others.
	Approved bool `json:"approved,omitempty"`
	// Names are those of the arguments that the archive has kept, and Digest is that of their values.
	Names  []string `json:"names,omitempty"`
	Digest string   `json:"digest,omitempty"`
	// Restored is the time of the restore.
	Restored time.Time `json:"restored"`
}

// CallOf returns what a restored fleet keeps of an attested call.
func CallOf(e events.CallAttested, at time.Time, outcome events.CallOutcome) Call {
	c := Call{
		ID: e.Run + "/" + strconv.Itoa(e.Number), Tool: e.Tool, At: at.UTC(), Outcome: outcome,
		Origins: slices.Clone(e.Origins), Approved: e.Approval.Job != "",
	}
	if outcome == "" {
		c.Outcome = events.CallUnknown
	}
	if key := short(e.WorkKey); key != "" && !slices.Contains(c.Origins, key) {
		c.Origins = append(c.Origins, key)
	}

	if kept, err := approval.DecodeArgs(e.Arguments); err == nil && len(kept) > 0 {
		c.Names = slices.Sorted(maps.Keys(kept))
		c.Digest = digestOf(e.Arguments, c.Names)
	}

	return c
}

// digestOf returns a digest of the named arguments, which is the same whether they come from a call or from its attestation.
func digestOf(args json.RawMessage, names []string) string {
	return short(tool.SameCall("", approval.KeptArgs(args, names, nil)))
}

// agreeing returns the last of the calls whose kept arguments, if it has any, are among args.
func agreeing(calls []Call, args json.RawMessage) (Call, bool) {
	digests := map[string]string{} // by names, of which a tool has few sets
	for _, c := range slices.Backward(calls) {
		names := strings.Join(c.Names, "\x00")
		if _, known := digests[names]; !known {
			digests[names] = digestOf(args, c.Names)
		}
		if c.Digest == "" || c.Digest == digests[names] {
			return c, true
		}
	}

	return Call{}, false
}

// countsFor reports whether work that began then can be the call's. As in the ledger, an id names new work after a week.
func (c Call) countsFor(began time.Time) bool { return began.Sub(c.Restored) < broker.CompletionsStay }

// past returns the call as an agent is told of it.
func (c Call) past() tool.Past {
	resembles := func(args json.RawMessage) bool {
		_, agrees := agreeing([]Call{c}, args)
		return agrees || c.Approved
	}
	return tool.Past{Tool: c.Tool, At: c.At, Outcome: c.Outcome, Resembles: resembles}
}

// Calls are the lost calls of one seat. They are only read, and the zero value has none.
type Calls struct {
	all      []Call           // oldest first
	byOrigin map[string][]int // indexes into all
	untied   []Call
}

// NewCalls indexes calls. Of those that several restores have stored, the last copy counts.
func NewCalls(stored []Call) Calls {
	newest := map[string]Call{}
	for _, c := range stored {
		c.Untied = c.Untied || newest[c.ID].Untied // a later backup may have a key, but not that of the call's origins
		newest[c.ID] = c
	}

	calls := Calls{all: slices.Collect(maps.Values(newest)), byOrigin: map[string][]int{}}
	slices.SortFunc(calls.all, func(a, b Call) int { return a.At.Compare(b.At) })
	for i, c := range calls.all {
		for _, origin := range c.Origins {
			calls.byOrigin[origin] = append(calls.byOrigin[origin], i)
		}
		if c.Untied {
			calls.untied = append(calls.untied, c)
		}
	}

	return calls
}

// Empty reports whether there are none.
func (s Calls) Empty() bool { return len(s.all) == 0 }

// Of returns the calls that were made for any of the work's mail, oldest first. key is the one that KeyName names.
func (s Calls) Of(w Work, key []byte) []Call { return s.with(append(w.mailOrigins(key), short(w.Key))) }

func (s Calls) with(origins []string) (calls []Call) {
	var indexes []int
	for _, origin := range origins {
		indexes = append(indexes, s.byOrigin[origin]...)
	}
	slices.Sort(indexes)

	for _, i := range slices.Compact(indexes) {
		calls = append(calls, s.all[i])
	}

	return calls
}

// Before returns the calls that count as those of earlier attempts at the work.
func (s Calls) Before(w Work, key []byte) (before []tool.Past) {
	own := map[string]bool{}
	for _, c := range s.Of(w, key) {
		if c.countsFor(w.Began) {
			own[c.ID] = true
			before = append(before, c.past())
		}
	}

	var doubtful []Call
	for _, c := range s.untied {
		if !own[c.ID] && !w.Began.After(c.Restored) {
			doubtful = append(doubtful, c)
		}
	}
	for _, c := range s.with(w.chainOrigins(key)) {
		sentAgain := w.Began.After(c.Restored) && c.countsFor(w.Began)
		if sentAgain && len(own) == 0 { // so perhaps in other words, and under another id
			doubtful = append(doubtful, c)
		}
	}

	return append(before, inDoubt(doubtful)...)
}

// inDoubt returns one call with an unknown outcome for each tool of these calls, which may all have been for other work.
func inDoubt(calls []Call) (before []tool.Past) {
	byTool := map[string][]Call{}
	for _, c := range calls {
		if c.Outcome != events.CallFailed {
			byTool[c.Tool] = append(byTool[c.Tool], c)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byTool)) {
		calls := byTool[name]
		resembles := func(args json.RawMessage) bool {
			_, agrees := agreeing(calls, args)
			return agrees
		}
		before = append(before, tool.Past{Tool: name, At: calls[len(calls)-1].At, Outcome: events.CallUnknown, Resembles: resembles})
	}

	return before
}

// Similar returns the last call of the tool, for whatever work, that has kept arguments and shares them all with args. A customer
// whose answer was lost asks again in a new mail, and only the arguments can show that.
func (s Calls) Similar(name string, args json.RawMessage, began time.Time) (Call, bool) {
	var candidates []Call
	for _, c := range s.all {
		if c.Tool == name && c.Digest != "" && c.countsFor(began) {
			candidates = append(candidates, c)
		}
	}

	return agreeing(candidates, args)
}
