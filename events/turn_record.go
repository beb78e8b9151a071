package events

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// StreamTurns records what happened within turns. It exists from feature level 3. Nothing's safety rests on it.
const StreamTurns Stream = "TURNS"

const (
	atTurn     = "turns.{Handle}.{Thread}.{Work}.{Part}"
	atExchange = "turns.{Handle}.{Thread}.{Work}.history"
	// atLaunch has one token more, so no filter of Subjects.Turns matches it.
	atLaunch = "turns.{Handle}.{Key}.{Work}.{Launch}.launch"
)

// The last tokens of the subjects of a TurnRecorded. They let a reader ask the broker for failures alone.
const (
	PartSteps  = "steps"  // the attempt goes on
	PartEnded  = "ended"  // its last steps
	PartFailed = "failed" // its last steps, if it failed
	PartJoined = "joined" // no steps: the mail that Work is made from was part of the work WorkKey
	// PartOpening has only a StepOpening, from feature level 7. It may quote other customers, so their erasure removes it alone.
	PartOpening = "opening"
)

// TurnToken returns how a conversation or a work key appears in a subject of TURNS.
func TurnToken(of string) string { return RowKey(of) }

// Turns is a subject or a filter within TURNS. An empty token matches any.
func (s Subjects) Turns(handle, thread, work, part string) string {
	return s.at(atTurn, cmp.Or(handle, "*"), cmp.Or(thread, "*"), cmp.Or(work, "*"), cmp.Or(part, "*"))
}

// Exchanges is the subject of an ExchangeKept, or with an empty work the filter of a whole history.
func (s Subjects) Exchanges(handle, thread, work string) string {
	return s.at(atExchange, handle, thread, cmp.Or(work, "*"))
}

// Launches is the subject of a LaunchRecorded, or a filter of them. An empty token matches any.
func (s Subjects) Launches(handle, key, work, launch string) string {
	return s.at(atLaunch, cmp.Or(handle, "*"), cmp.Or(key, "*"), cmp.Or(work, "*"), cmp.Or(launch, "*"))
}

// TurnAttempt names one attempt at a turn.
type TurnAttempt struct {
	Run          string      `json:"run"`
	Attempt      int         `json:"attempt"`
	Epoch        uint64      `json:"epoch"`
	Owner        Incarnation `json:"owner"`
	Began        time.Time   `json:"began"`
	WorkKey      string      `json:"work_key"`
	EventIDs     []string    `json:"event_ids"`
	Conversation string      `json:"conversation,omitempty"`
	Sender       string      `json:"sender,omitempty"` // of its first mail
	Scope        string      `json:"scope,omitempty"`
	// Others and Chains let an erasure find the record once the completion has expired.
	Others []string `json:"others,omitempty"` // further senders
	Chains []string `json:"chains,omitempty"`
}

// TurnRecorded has consecutive steps of one attempt. It is not fenced: a former holder's steps stay apart by their run.
// It may be stored twice.
type TurnRecorded struct {
	Handle string `json:"-"`
	Thread string `json:"-"` // TurnToken of the conversation
	Work   string `json:"-"` // TurnToken of the work key
	Part   string `json:"-"`
	TurnAttempt
	Steps []TurnStep `json:"steps,omitempty"`
	Kept
}

func (e TurnRecorded) validate() error {
	err := errors.Join(present("run", e.Run), present("work_key", e.WorkKey), tenure(e.Epoch, e.Owner))
	if !slices.Contains([]string{PartSteps, PartEnded, PartFailed, PartJoined, PartOpening}, e.Part) {
		err = errors.Join(err, fmt.Errorf("the part cannot be %q", e.Part))
	}
	return err
}

// LaunchRecorded has consecutive steps of one launch of a job, from feature level 6. Like a TurnRecorded, it is not fenced,
// and its steps may be stored twice.
//
// Its Attempt is the number of the launch, and its WorkKey that of the turn that began the job. Each tenure has a Run of its own.
type LaunchRecorded struct {
	Handle string `json:"-"`
	Key    string `json:"-"` // of the job
	Work   string `json:"-"` // TurnToken of the work key
	Launch string `json:"-"` // a digest of the sandbox and the number, since a restored job can use a number again
	TurnAttempt
	Asker  string       `json:"asker,omitempty"` // the sender of the job's requester
	Copied LaunchCopied `json:"copied,omitzero"`
	Steps  []TurnStep   `json:"steps,omitempty"` // the last field, so that an erasure need not parse them
	Kept
}

// LaunchCopied says how much of a launch's file of steps is stored.
type LaunchCopied struct {
	Bytes  int64 `json:"bytes,omitempty"`
	Number int   `json:"number,omitempty"` // of the last step in those bytes
	Whole  bool  `json:"whole,omitempty"`  // the launch was over, and its file had no more
}

func (e LaunchRecorded) validate() error {
	return errors.Join(present("run", e.Run), present("work_key", e.WorkKey), tenure(e.Epoch, e.Owner))
}

// StepKind says what a TurnStep is.
type StepKind string

// The kinds of steps, with the fields that each has.
const (
	StepStarted      StepKind = "started"      // Revision
	StepMail         StepKind = "mail"         // Input: the event as agents read it
	StepInstructions StepKind = "instructions" // Model or Version, and Text
	StepDocuments    StepKind = "documents"    // Output: the passages that the turn opens with; or Error
	StepResumed      StepKind = "resumed"      // From, Taken
	StepAnswer       StepKind = "answer"       // one request to a model: Model, Usage, and Text and Calls, or Error
	StepReview       StepKind = "review"       // the same, to the reviewer
	StepObjection    StepKind = "objection"    // Text: what the model is told of the reviewer's verdict
	StepCorrection   StepKind = "correction"   // Text: what the model is told of an answer that was none
	StepCall         StepKind = "call"         // of a tool of the seat: Tool, Input, Outcome, and Output or Error
	StepOwnTool      StepKind = "own_tool"     // the same, of a coding agent's own tool
	StepGap          StepKind = "gap"          // Text: why steps of a launch are missing here
	StepEnded        StepKind = "ended"        // Outcome, Usage, and Output, the reply, or Error

	// Of a program with a journal, from feature level 7.
	StepOpening  StepKind = "opening"  // Output: what each attempt is told beside its mail; Input: the rows that it quotes
	StepValue    StepKind = "value"    // Tool, which is step or list_tools, Input and Output
	StepDiverged StepKind = "diverged" // Text: how the attempt has left the record of the earlier ones
)

// TurnStep is one thing that happened in an attempt.
type TurnStep struct {
	Number int       `json:"number"` // from 1 within its attempt; a gap means that steps were lost
	Kind   StepKind  `json:"kind"`
	At     time.Time `json:"at"` // when it began
	Took   Millis    `json:"took_ms,omitempty"`

	Revision uint64          `json:"revision,omitempty"` // of the company
	Model    string          `json:"model,omitempty"`
	Text     string          `json:"text,omitempty"`
	Tool     string          `json:"tool,omitempty"`
	Input    json.RawMessage `json:"input,omitempty"`  // a JSON string if it was cut, or was no JSON
	Output   json.RawMessage `json:"output,omitempty"` // likewise
	Error    string          `json:"error,omitempty"`
	Outcome  string          `json:"outcome,omitempty"` // a CallOutcome, or how the attempt ended
	Usage    Usage           `json:"usage,omitzero"`
	Approved bool            `json:"approved,omitempty"` // the node made the call, which a person had approved
	Cut      bool            `json:"cut,omitempty"`      // a long value was shortened
	Replayed bool            `json:"replayed,omitempty"` // an earlier call had the effect, and this one got its result
	Redacted bool            `json:"redacted,omitempty"` // a secret was removed

	Requester Requester `json:"requester,omitzero"` // of the work, in the first step
	Rule      string    `json:"rule,omitempty"`     // that denied the call, or made it wait for approval
	Approval  Approval  `json:"approval,omitzero"`  // of an approved call, from feature level 5
	Trace     string    `json:"trace,omitempty"`    // the id of the attempt's trace, in its mail steps, from feature level 5

	// From feature level 5.
	Program bool   `json:"program,omitempty"` // in the first step: the agent is a program or a service, which can report its version
	Version string `json:"version,omitempty"` // that it has reported

	// The rest is for the attempt that resumes this one.
	Calls   int             `json:"calls,omitempty"`   // that the answer asks for
	Message json.RawMessage `json:"message,omitempty"` // the answer as its endpoint needs it back, if it has calls
	CallID  string          `json:"call_id,omitempty"`
	Refusal string          `json:"refusal,omitempty"` // the code of a refused call
	Local   bool            `json:"local,omitempty"`   // the call's effect stays on its node
	// Final marks a call whose result the agent did not go on from, and an answer or the end of an attempt that is not to be resumed.
	Final bool   `json:"final,omitempty"`
	From  string `json:"from,omitempty"`  // the run that is resumed
	Taken int    `json:"taken,omitempty"` // how many of the steps that it had, inherited ones too

	// Of a program with a journal, from feature level 7.
	Digest string `json:"digest,omitempty"` // of what the step answers; in the last step, of the one that the next attempt must not use
	Body   []byte `json:"body,omitempty"`   // an answer as the provider sent it, compressed with Zstandard
}

// ExchangeKept has a finished turn of a model as later turns of its conversation read it.
type ExchangeKept struct {
	Handle string `json:"-"`
	Thread string `json:"-"` // TurnToken of the scope and the conversation
	Work   string `json:"-"`

	WorkKey  string          `json:"work_key"`
	EventIDs []string        `json:"event_ids"`
	Began    time.Time       `json:"began"`
	Knew     uint64          `json:"knew,omitempty"` // as in EpisodeRecorded; it orders turns that began at one time
	Since    time.Time       `json:"since,omitzero"` // turns that began earlier have left the history
	Messages json.RawMessage `json:"messages"`
	Kept
}

func (e ExchangeKept) validate() error {
	return errors.Join(present("work_key", e.WorkKey), present("messages", string(e.Messages)))
}
