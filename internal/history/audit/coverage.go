package audit

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// Checked says what an audit checked in one stream.
type Checked struct {
	Stream events.Stream `json:"stream"`
	Events uint64        `json:"events"`
	What   string        `json:"what"`
}

// checks says what the rules prove of each exported stream.
var checks = map[events.Stream]string{
	events.StreamFleet:    "tenures never overlap; handoffs, retirements and erasures keep their steps; revisions rise; a due time fires once",
	events.StreamCursor:   "each mailbox has a cursor, written by a holder",
	events.StreamWork:     "a holder completed each mail, once; a post ends once",
	events.StreamDead:     "a holder parked each mail",
	events.StreamMemories: "the holder wrote memory, totals and jobs; an approval has one decision, by somebody entitled",
	events.StreamUsage:    "a holder wrote each charge, except a sandbox's final count",
	events.StreamEstate:   "versions rise; an owned task is not claimed again",
	events.StreamTurns:    "steps come from a tenure; an approval allows one call, and no call lacks one that it needs or breaks a rule",
}

// unruled lists the events that no rule is about, with the reason. A test requires a forgery for every other one.
var unruled = map[string]string{
	"seat-paused":           "an operator may pause any seat at any time",
	"seat-resumed":          "an operator may resume any seat at any time",
	"node-removed":          "an operator may remove a node at any time, and it writes on until it has read that",
	"backup-taken":          "it describes a file that is not in the history",
	"record-embedded":       "it is derived from a record, and only ranks search results",
	events.NameStreamMarked: "it is a random id; nodes and an export's header compare it",
}

// limits are what no audit can tell.
var limits = []string{
	"who really wrote an event: events are not signed, so limit who may publish, and keep the chain value elsewhere",
	"whether texts, amounts and names of operators are true, and what has expired, was pruned or was erased",
}

// cover says in the report what was checked and what was not.
func (a *Auditor) cover() {
	r := &a.report
	r.Checked, r.Unchecked = []Checked{}, slices.Clone(limits)
	var absent []string
	for _, stream := range streams.Exported(level.Max) {
		if a.covers[stream] {
			r.Checked = append(r.Checked, Checked{stream, a.tally.count(stream), a.checksOf(stream)})
		} else if streams.Of(stream).Level <= max(a.company.newest().level, level.Base) {
			absent = append(absent, string(stream))
		}
	}
	if len(absent) > 0 {
		r.Unchecked = append(r.Unchecked, strings.Join(absent, ", ")+": not in this history")
	}
	if len(r.TokenDecisions) > 0 {
		var names []string
		for _, name := range slices.Sorted(maps.Keys(r.TokenDecisions)) {
			names = append(names, fmt.Sprintf("%q (%s)", name, display.Count(r.TokenDecisions[name], "job")))
		}
		r.Unchecked = append(r.Unchecked, "the roles of tokens, which alone entitled these to decide: "+strings.Join(names, ", "))
	}
	for _, name := range slices.Sorted(maps.Keys(a.unruled)) {
		r.Unchecked = append(r.Unchecked, name+": "+unruled[name])
	}
}

func (a *Auditor) checksOf(stream events.Stream) string {
	if stream == events.StreamFleet && a.report.Calls > 0 {
		return checks[stream] + "; an attested call has a tenure, a revision and, where approve asks for it, its own decision by somebody entitled"
	}
	return checks[stream]
}

func (r Report) writeCoverage(w io.Writer) error {
	var b strings.Builder
	for _, c := range r.Checked {
		fmt.Fprintf(&b, "checked %s, %s: %s\n", c.Stream, display.Count(c.Events, "event"), c.What)
	}
	for _, what := range r.Unchecked {
		fmt.Fprintf(&b, "not checked: %s\n", what)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
