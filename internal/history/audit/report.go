package audit

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// MaxFindings bounds how many violations, and how many notes, a report lists.
// All are counted.
const MaxFindings = 1000

// Rule names what a finding is about.
type Rule string

// Rules of violations.
const (
	RuleLine       Rule = "line"       // the line is not one of an export
	RuleChain      Rule = "chain"      // a line was removed, added or altered here
	RuleHeader     Rule = "header"     // header and lines disagree
	RuleOrder      Rule = "order"      // not by stream and sequence
	RuleDecode     Rule = "decode"     // this build cannot read the event
	RuleEpoch      Rule = "epoch"      // an epoch did not rise (L2)
	RuleClaim      Rule = "claim"      // a tenure was taken without the right to it (L3, L6)
	RuleReserved   Rule = "reserved"   // what a handoff had reserved was taken or given up by another (docs/design/leases.md)
	RuleHandoff    Rule = "handoff"    // a handoff took a step that it may not, or half a step (docs/design/leases.md)
	RuleRetirement Rule = "retirement" // a mailbox was retired without the right to it, or by half a step (R1, R5, R8)
	RuleEnded      Rule = "ended"      // something names a tenure that had ended, or never was (L8)
	RuleFence      Rule = "fence"      // a tenure was fenced twice
	RuleCursor     Rule = "cursor"     // a cursor went back, is lost, or rests on no tenure (D4)
	RuleCompletion Rule = "completion" // a completion rests on no tenure of its writer, or is a second one
	RuleDead       Rule = "dead"       // parked mail rests on no tenure of its writer, or was decided twice
	RuleMemory     Rule = "memory"     // a row of memory rests on no tenure of its writer, or on one that did not have the memory (W4)
	RuleCompany    Rule = "company"    // revisions do not rise, or something names what no revision has
	RuleSchedule   Rule = "schedule"   // a due time fired twice, or for no schedule
	RuleRecord     Rule = "record"     // the versions of a task, page, file or copy, or the estate's generations, do not rise
	RuleTask       Rule = "task"       // a task was claimed or changed although it was another's, or closed
	RulePost       Rule = "post"       // a reply was posted again, or without an attempt
	RuleUsage      Rule = "usage"      // a charge comes from no holder of the seat, or contradicts another
	RuleSteps      Rule = "steps"      // a turn's steps come from no tenure, or contradict each other
	RuleApproval   Rule = "approval"   // a call lacks its one decision by somebody who was entitled
	RuleTaken      Rule = "taken"      // the agent began a call in a conversation that a person had
	RuleErasure    Rule = "erasure"    // an erasure went on without its request, or after its end
	RuleBlock      Rule = "block"      // a sender was blocked twice, or unblocked without a block
	RuleCancel     Rule = "cancel"     // a chain was cancelled twice
	RuleCall       Rule = "call"       // an attested call names a tenure or a revision that it cannot have had, or contradicts itself
	RuleArchive    Rule = "archive"    // the archive is damaged or empty, or its seals are out of order
)

// Rules of notes: what a reader should know and what breaks no rule.
const (
	NoteEpochGap Rule = "epoch_gap"       // harmless (L2)
	NoteEvidence Rule = "pruned_evidence" // rests on a renewal or a takeover that is pruned
	NoteLate     Rule = "late"            // stamped after the tenure it names had ended
	NoteUnseen   Rule = "unseen_tenure"   // names a tenure that this history cannot show
	NoteCursor   Rule = "unseen_cursor"   // of a mailbox that may have been registered while the history was read
	NoteCut      Rule = "cut"             // the history ends inside a batch
	NoteForeign  Rule = "foreign"         // somebody wrote what is not an event; readers pass over it
	NoteClock    Rule = "clock"           // only the broker's clock speaks against it

	NoteRestore    Rule = "restore"     // the time between a backup and its restore is unknown
	NoteUnarchived Rule = "archive_off" // the calls of some time are not attested
)

// lackOfProof lists the notes on events that could not be judged in full.
var lackOfProof = []Rule{NoteEvidence, NoteUnseen, NoteCursor, NoteCut}

// Finding is one violation or note, with its place.
type Finding struct {
	Stream  events.Stream `json:"stream,omitempty"`
	Seq     uint64        `json:"seq,omitempty"`
	Line    int           `json:"line,omitempty"` // of the export; 0: not from a file
	Seat    string        `json:"seat,omitempty"` // the lease it is about, as seat:dev
	Rule    Rule          `json:"rule"`
	Message string        `json:"message"`
}

func (f Finding) String() string {
	place := ""
	if f.Line > 0 {
		place = fmt.Sprintf("line %d: ", f.Line)
	}
	if f.Stream != "" {
		place += fmt.Sprintf("%s sequence %d: ", f.Stream, f.Seq)
	}
	if f.Seat != "" {
		place += f.Seat + ": "
	}
	return fmt.Sprintf("%s[%s] %s", place, f.Rule, f.Message)
}

// Report is what an audit found.
type Report struct {
	Events         uint64    `json:"events"` // messages read, of every stream
	Seats          int       `json:"seats"`  // seats that were ever claimed
	Tenures        int       `json:"tenures"`
	Chain          string    `json:"chain,omitempty"` // of the last line: note it elsewhere
	ViolationCount uint64    `json:"violation_count"`
	NoteCount      uint64    `json:"note_count"`
	ForeignCount   uint64    `json:"foreign_count"` // of the notes, those about foreign messages
	Violations     []Finding `json:"violations"`    // the first MaxFindings
	Notes          []Finding `json:"notes"`         // the first MaxFindings, and as many about foreign messages

	Checked   []Checked `json:"checked"`   // by stream
	Unchecked []string  `json:"unchecked"` // what this audit cannot tell, in words
	// TokenDecisions counts, by name, the decisions about calls to which only the role of a token entitled.
	TokenDecisions map[string]int `json:"token_decisions,omitempty"`

	Calls uint64 `json:"calls,omitempty"` // that were attested
	// Unjudged counts the events that could not be judged in full, because their proof is not in the history. Notes name them.
	Unjudged uint64 `json:"unjudged,omitempty"`
}

// OK says whether the history broke no rule.
func (r Report) OK() bool { return r.ViolationCount == 0 }

// WriteJSON writes the report as one JSON object and a line break.
func (r Report) WriteJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }

// summary returns the verdict, the counts, and how much could not be judged.
func (r Report) summary() string {
	verdict := "the history is legal: "
	if !r.OK() {
		verdict = "the history is NOT legal: "
	}

	counts := []string{display.Count(r.Events, "event"), display.Count(r.Seats, "seat"), display.Count(r.Tenures, "tenure")}
	if r.Calls > 0 {
		counts = append(counts, display.Count(r.Calls, "attested call"))
	}
	counts = append(counts, display.Count(r.ViolationCount, "violation"), display.Count(r.NoteCount, "note"))

	line := verdict + strings.Join(counts, ", ")
	if r.Unjudged > 0 {
		line += "; " + display.Count(r.Unjudged, "event") + " could not be judged in full"
	}
	if slices.ContainsFunc(r.Notes, func(f Finding) bool { return f.Rule == NoteRestore }) {
		line += "; a restore left a gap"
	}
	if slices.ContainsFunc(r.Notes, func(f Finding) bool { return f.Rule == NoteUnarchived }) {
		line += "; the archive was off for some time"
	}

	return line
}

// WriteText writes the report for people: the sum, a line per finding, and what was checked.
func (r Report) WriteText(w io.Writer) error {
	if _, err := fmt.Fprintln(w, r.summary()); err != nil {
		return err
	}

	for _, list := range []struct {
		name     string
		count    uint64
		findings []Finding
	}{{"note", r.NoteCount, r.Notes}, {"violation", r.ViolationCount, r.Violations}} {
		for _, f := range list.findings {
			if _, err := fmt.Fprintf(w, "%s: %s\n", list.name, f); err != nil {
				return err
			}
		}
		if more := list.count - uint64(len(list.findings)); more > 0 {
			if _, err := fmt.Fprintf(w, "%s: %d more not listed\n", list.name, more); err != nil {
				return err
			}
		}
	}

	var err error
	if r.ForeignCount > 0 {
		_, err = fmt.Fprintf(w, "foreign messages: %d; find out who may publish there\n", r.ForeignCount)
	}
	broken := slices.ContainsFunc(r.Violations, func(f Finding) bool { return f.Rule == RuleChain })
	if err == nil && r.Chain != "" && !broken { // of a broken chain the last value proves nothing
		_, err = fmt.Fprintf(w, "chain %s\n", r.Chain)
	}
	if err != nil {
		return err
	}
	return r.writeCoverage(w)
}
