// Package lostcalls tells a restored fleet of the calls that were made after its backup (docs/design/history.md).
//
// A restore takes them from the archive and stores them for each seat. A turn on the same work then gets them as the calls
// of an earlier attempt. They never change after the restore. Of arguments and ids of mail they have only keyed digests, so an
// erasure has nothing to remove from them.
package lostcalls

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/broker"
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
	// Names are those of the arguments that the archive has kept, and Digest is that of their values.
	Names  []string `json:"names,omitempty"`
	Digest string   `json:"digest,omitempty"`

	restored time.Time // see Page
}

// CallOf returns what a restored fleet keeps of an attested call. key is the one that KeyName names, or nil if the backup lacks it.
func CallOf(e events.CallAttested, at time.Time, outcome events.CallOutcome, key []byte) Call {
	c := Call{
		ID: e.Run + "/" + strconv.Itoa(e.Number), Tool: e.Tool, At: at.UTC(), Outcome: outcome,
		Origins: slices.Clone(e.Origins), Untied: len(e.Origins) == 0 || len(key) == 0,
	}
	if outcome == "" {
		c.Outcome = events.CallUnknown
	}
	if work := short(e.WorkKey); work != "" && !slices.Contains(c.Origins, work) {
		c.Origins = append(c.Origins, work)
	}

	// Arguments that an approver has changed do not show what the agent had asked for.
	usable := len(key) > 0 && !e.Approval.Changed
	if kept, err := approval.DecodeArgs(e.Arguments); err == nil && len(kept) > 0 && usable {
		c.Names = slices.Sorted(maps.Keys(kept))
		c.Digest = c.digestOf(e.Arguments, key)
	}

	return c
}

// digestOf returns a digest of the kept arguments, which is the same whether they come from a call or from its attestation.
func (c Call) digestOf(args json.RawMessage, key []byte) string {
	return short(Keyed(key, tool.SameCall(c.Tool, approval.KeptArgs(args, c.Names, nil))))
}

// resembles reports whether the call may have had these arguments.
func (c Call) resembles(args json.RawMessage, key []byte) bool {
	return c.Digest == "" || c.Digest == c.digestOf(args, key)
}

// countsFor reports whether work that began then can be the call's. As in the ledger, an id names new work after a week.
func (c Call) countsFor(began time.Time) bool { return began.Sub(c.restored) < broker.CompletionsStay }

// past returns one record for calls of one tool, as an agent is told of it.
func past(outcome events.CallOutcome, key []byte, calls ...Call) tool.Past {
	last := calls[len(calls)-1]
	resembles := func(args json.RawMessage) bool {
		return slices.ContainsFunc(calls, func(c Call) bool { return c.resembles(args, key) })
	}

	return tool.Past{Tool: last.Tool, At: last.At, Outcome: outcome, Resembles: resembles}
}

// Calls are the lost calls of one seat. They are only read, and the zero value has none.
type Calls struct {
	all      []Call           // oldest first
	byOrigin map[string][]int // indexes into all
	untied   []Call
}

// NewCalls indexes calls. Of those that several restores have stored, the last copy counts.
func NewCalls(pages ...Page) Calls {
	newest := map[string]Call{}
	for _, page := range pages {
		for _, c := range page.Calls {
			c.restored = page.Restored
			c.Untied = c.Untied || newest[c.ID].Untied // a later backup may have a key, but not that of the call's origins
			newest[c.ID] = c
		}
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

// with returns the calls that have any of the origins, oldest first.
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

// Before returns the calls that count as those of earlier attempts at the work. key is the one that KeyName names.
func (s Calls) Before(w Work, key []byte) (before []tool.Past) {
	own := map[string]bool{}
	for _, c := range s.with(append(w.mailOrigins(key), short(w.Key))) {
		if c.countsFor(w.Began) {
			own[c.ID] = true
			before = append(before, past(c.Outcome, key, c))
		}
	}

	// These may be of other work, and there may be thousands. So those of one tool share a record.
	doubtful := map[string][]Call{}
	wasOpen := func(c Call) bool { return !w.Began.After(c.restored) } // no restore is dated before its backup
	untied := slices.DeleteFunc(slices.Clone(s.untied), func(c Call) bool { return !wasOpen(c) })
	for _, c := range slices.Concat(untied, s.with(w.chainOrigins(key))) {
		if !own[c.ID] && c.countsFor(w.Began) && c.Outcome != events.CallFailed {
			doubtful[c.Tool] = append(doubtful[c.Tool], c)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(doubtful)) {
		before = append(before, past(events.CallUnknown, key, doubtful[name]...))
	}

	return before
}

// Similar returns the last call of the tool, for whatever work, that may have had these arguments. A request that comes again
// under a new id, from its customer or through a colleague, has nothing else in common with the first.
func (s Calls) Similar(name string, args json.RawMessage, began time.Time, key []byte) (Call, bool) {
	for _, c := range slices.Backward(s.all) {
		if c.Tool == name && c.Outcome != events.CallFailed && c.countsFor(began) && c.resembles(args, key) {
			return c, true
		}
	}

	return Call{}, false
}
