// Package cases plays a file of conversations against a model seat, and judges what the seat does. The format is in
// docs/reference/cases.md. Read it in this order:
//
//   - cases.go: what a file holds.
//   - parse.go and parse_calls.go: how it is read.
//   - seat.go: its tools are given to a seat, and checked against it.
//   - script.go: which result a call gets.
//   - judge.go: whether a conversation has met its expectations.
//   - play.go: the loop that plays a case.
//   - export.go: a past turn is written as a file.
//
// A case may instead be the record of a program's turn. record.go reads it, record_play.go plays it, and record_export.go writes it.
package cases

import (
	"encoding/json"
	"regexp"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
)

// A File is a cases file. What it says of all cases is copied into each. Nothing changes it after Fit, so its cases can be
// played at the same time.
type File struct {
	Tools []Tool
	Cases []Case

	report   *strictyaml.ProblemReport
	mentions []mention
}

// A Tool describes a tool of an MCP server.
type Tool struct {
	Name        string // server__tool
	Description string
	Args        json.RawMessage // a JSON schema of the type object
	Reads       bool

	at strictyaml.Place
}

// A Case is one conversation.
type Case struct {
	Name     string
	Customer rehearsal.Customer
	Time     time.Time // zero: when it is played
	Earlier  []Exchange
	Turns    []Turn          // at least one
	Results  [][]Result      // its own, and then the file's
	Expect   Expect          // of all its turns together
	Notes    json.RawMessage // for people and other programs
	Record   *Record         // if not nil, the case is a program's past turn, and the rest only names it and its message

	at strictyaml.Place
}

// An Exchange is a message that was answered before the case begins.
type Exchange struct{ Say, Reply string }

// A Turn is a message that the model answers.
type Turn struct {
	Say       string
	Results   []Result
	Documents []records.Passage // its own, else its case's, else the file's
	Person    Person            // likewise, for each of its fields
	Expect    Expect
}

// Person is what the people of the company do about the jobs that wait for them. A job whose decision has no Verb keeps waiting.
type Person struct{ Approval, Answer job.Decision }

// Calls chooses the calls of a tool that have at least these arguments.
type Calls struct {
	Tool string
	Args json.RawMessage // an object; nil for any
}

// A Result is what some calls return. It has either a Value or an Error.
type Result struct {
	Calls
	Value json.RawMessage
	Error string
	Once  bool // it answers only one call
}

// Expect is what must hold of some turns.
type Expect struct {
	Calls, NoCalls       []ExpectedCall
	ReplyHas, ReplyLacks []Phrase
}

// An ExpectedCall describes calls that the model makes.
type ExpectedCall struct {
	Calls
	Verdict Verdict // "" for any
	Made    *bool   // whether it has reached its tool; nil for either
	Times   int     // 0 for at least once
}

// A Verdict is what the seat's rules make of a call.
type Verdict string

// The verdicts, as a file spells them.
const (
	Allowed       Verdict = "allowed"
	NeedsApproval Verdict = "needs_approval"
	Denied        Verdict = "denied"
)

// A Phrase is looked for in replies, in any case.
type Phrase struct {
	Text      string // as the file has it
	IsPattern bool

	pattern *regexp.Regexp
}

// A mention is a place where a file names a tool, which only a seat can confirm. Without a tool, it gives documents.
type mention struct {
	Calls
	at       strictyaml.Place
	isResult bool
	isMade   bool // it asks whether the call was made
}
