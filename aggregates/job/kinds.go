package job

import (
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Traits are what differs between the kinds of jobs. Code that changes jobs asks for a trait, and not for a kind.
type Traits struct {
	Hidden   bool // it only keeps a context: it is not listed, owes nothing, and cannot be decided
	Launches bool // it runs a command, and holds its conversation meanwhile
	Judged   bool // a person approves or denies it, and cannot answer it
	Asks     bool // it begins with a question, whose answer is its result
	// Unattended: it waits for a time or for seats. No person is told of it, and decide_within does not end it.
	Unattended bool

	// Begin returns a new job in its first state. It is nil if no turn can wait for the kind.
	Begin func(Record, Request) Record
	// Repeats reports whether a request with that text is what an open job does already. It is nil if the text cannot tell.
	Repeats func(open, requested Record, text string) bool
	// Result returns what the agent is told besides the outcome. load reads a value of the job.
	Result func(j Record, load Loader) map[string]any
}

// A Request is what a turn gives a new job.
type Request struct {
	Text    string // the brief, question, reason or arguments
	MailEnd uint64 // MAIL's position, for a kind that Asks
}

// A Loader reads a value of a job. Its owner keeps the errors.
type Loader func(events.JobData) json.RawMessage

const returnedNote = "No person has replied, and the conversation is yours again. Tell the customer so, and help as well as you can."

// changedNote tells an agent of a change. A model that overlooked it would tell the customer what it had asked for.
const changedNote = "the approver changed the arguments: args were approved, and requested_args were not"

// TraitsOf returns the traits of a kind. They are zero for one that this build does not know.
func TraitsOf(kind events.JobKind) Traits {
	switch kind {
	case events.JobSandbox:
		return Traits{Launches: true, Begin: beginSandbox, Repeats: sameBrief, Result: sandboxResult}
	case events.JobQuestion:
		return Traits{Asks: true, Begin: beginQuestion, Repeats: sameQuestion, Result: questionResult}
	case events.JobApproval:
		return Traits{Judged: true, Begin: beginApproval, Result: approvalResult}
	case events.JobConversation:
		return Traits{Begin: beginConversation, Result: conversationResult}
	case events.JobTimer:
		return Traits{Unattended: true, Begin: beginTimer, Result: timerResult}
	case events.JobQuestions:
		return Traits{Unattended: true, Begin: beginQuestions, Result: questionsResult}
	case events.JobContinuation:
		return Traits{Hidden: true}
	}

	return Traits{}
}

// WaitsForPerson reports whether a job of that kind, in that state, goes on only when a person acts.
func WaitsForPerson(kind events.JobKind, state events.JobState) bool {
	return state == events.JobWaiting && !TraitsOf(kind).Unattended
}

// GoesOnByItself reports whether a job of that kind, in that state, waits for a time or for seats.
func GoesOnByItself(kind events.JobKind, state events.JobState) bool {
	return state == events.JobWaiting && TraitsOf(kind).Unattended
}

func beginSandbox(j Record, r Request) Record {
	j.Brief = Text(r.Text)
	return Ready(j, j.Created)
}

func sameBrief(open, _ Record, text string) bool { return Equal(open.Brief, text) }

func sandboxResult(j Record, load Loader) map[string]any {
	output, silent := resultToPost(j, string(load(j.Result)))
	if where := whereWorkIs(j, j.Why); where != "" && j.Outcome != events.JobDone {
		output = strings.TrimSpace(where + "\n\n" + output)
	}

	result := map[string]any{"result": output}
	for key, set := range map[string]bool{"silent": silent, "discarded": j.Discarded, "attachments": j.Push.Attachments} {
		if set {
			result[key] = true
		}
	}

	if j.ExitCode != nil {
		result["exit_code"] = *j.ExitCode
	}
	if j.Push.PullRequest != "" {
		result["pull_request"] = j.Push.PullRequest
	}

	return result
}

func beginQuestion(j Record, r Request) Record { return Ask(j, r.Text, r.MailEnd, j.Created) }

func sameQuestion(open, requested Record, text string) bool {
	return open.To == requested.To && Equal(LastExchange(open).Question, text)
}

func questionResult(j Record, load Loader) map[string]any {
	x := LastExchange(j)
	return map[string]any{"question": string(load(x.Question)), "reply": string(load(x.Answer)), "by": j.By}
}

func beginApproval(j Record, r Request) Record {
	j.Args = Text(r.Text)
	return Wait(j, j.Created)
}

func approvalResult(j Record, load Loader) map[string]any {
	result := map[string]any{"tool": j.Tool, "args": load(j.Args), "by": j.By}
	if !j.Requested.IsZero() {
		result["requested_args"] = load(j.Requested)
		result["note"] = changedNote
	}
	if !j.Result.IsZero() {
		result["value"] = load(j.Result)
	}

	return result
}

func beginConversation(j Record, r Request) Record {
	j.Brief = Text(r.Text)
	return Escalate(j, j.Created)
}

func conversationResult(Record, Loader) map[string]any { return map[string]any{"note": returnedNote} }
