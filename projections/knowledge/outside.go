package knowledge

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// CallRunning is the outcome of a call that the current turn waits for. The log never has it.
const CallRunning events.CallOutcome = "running"

// SeenCall is a call that reached outside, as people see it. Args, Value, Why and Node are kept until its work is done.
type SeenCall struct {
	events.CallDone
	EventIDs []string        `json:"event_ids,omitempty"`
	Thread   string          `json:"thread,omitempty"` // as in events.OutsideCall
	Scope    string          `json:"scope,omitempty"`  // of its episode, once it has one
	Args     json.RawMessage `json:"args,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"`
	Why      string          `json:"why,omitempty"`
	Node     string          `json:"node,omitempty"` // set if what the call changed stays on that node
}

// AsShown turns a repeat that had no effect into a refusal, so that one send does not read as two.
func (c SeenCall) AsShown() SeenCall {
	if c.Replayed {
		c.Outcome = events.CallRefused
		c.Why = events.WhyReplayed
	}
	return c
}

// Outside lists the calls that reached outside, the newest first: those of open work, and those that the
// episodes of finished work have. running are the rows of calls that a turn waits for.
func (s *Seat) Outside(running map[events.RowID]bool) []SeenCall {
	all := map[uint64]SeenCall{}
	for _, rows := range []map[events.RowID]Row{s.merged, s.rows} {
		for _, r := range rows {
			e, _ := r.Event.(events.EpisodeRecorded)
			for _, c := range e.Calls {
				all[c.Begun] = SeenCall{CallDone: c, EventIDs: e.EventIDs, Thread: threadOf(e.Conversation), Scope: e.Origin.Scope}.AsShown()
			}
		}
	}
	for _, c := range s.Calls() { // some are in an episode already, which says less
		call := SeenCall{CallDone: c.Done(), EventIDs: c.EventIDs, Args: c.Args, Value: c.Value, Why: c.Why, Node: c.Node}
		call.Thread = cmp.Or(c.Thread, all[call.Begun].Thread)
		call.Scope = all[call.Begun].Scope
		if c.Outcome == events.CallUnknown && running[c.ID()] {
			call.Outcome = CallRunning
		}
		all[call.Begun] = call.AsShown()
	}
	return slices.SortedFunc(maps.Values(all), func(a, b SeenCall) int { return cmp.Compare(b.Begun, a.Begun) })
}

func threadOf(conversation string) string {
	if conversation == "" {
		return ""
	}
	return events.TurnToken(conversation)
}

// outside answers an inquiry for calls. Below feature level 5 an open call may not name its conversation, so a
// conversation's list includes such calls.
func (s *Seat) outside(q Inquiry) Answer {
	open := map[uint64]bool{}
	for _, c := range s.Calls() {
		open[c.begun()] = true
	}

	thread := threadOf(q.Conversation)
	all := slices.DeleteFunc(s.Outside(q.Running), func(c SeenCall) bool {
		inDoubt := c.Thread == "" && open[c.Begun]
		elsewhere := thread != "" && c.Thread != thread && !inDoubt
		return elsewhere || len(q.Outcomes) > 0 && !slices.Contains(q.Outcomes, c.Outcome)
	})
	some, a := page(q, all, func(c SeenCall) uint64 { return c.Begun })
	a.UpTo, a.Calls = s.upTo, append([]SeenCall{}, some...) // calls keep their places when they return

	return a
}
