// Package explain says what became of a message, from the records of its work. Each kind of record is kept for
// another time, and any may have been erased, so it takes each fact from the best record that is left.
package explain

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// MailRef names a seat's mail.
type MailRef struct{ Handle, ID string }

// WorkFacts are the records of one piece of work.
type WorkFacts struct {
	Turns   []TurnFacts                     // not empty; the first began the work, as far as that is on record
	More    bool                            // the work has further turns
	Asked   MailRef                         // its turn is listed, however late it comes
	Tenures map[string][]projections.Tenure // the newest of each seat in NeedTenures
	Post    events.Event                    // the newest step of the post of Last's reply; nil for none
	Jobs    map[string]JobUse               // what the turns' jobs have used, by their ids
}

// JobUse is a budget.JobUse.
type JobUse struct {
	Used           events.Usage
	Launches       int
	Known, Inexact bool
}

// TurnFacts are the records of the turn on one mail. Any may be missing.
type TurnFacts struct {
	MailRef
	Completion *projections.Completion
	Origin     events.MailOrigin // from the completion's event
	Parked     *projections.Parked
	Attempts   []steps.Attempt
	Job        *job.Record  // that JobID names, or that keeps the mail
	Kept       *events.Mail // the mail, while Job keeps it for a person
	Running    bool         // the tenure of its Unfinished attempt is alive
	// Unsettled has, by run, what its attempts without final figures have charged. Their steps may have less, or be lost.
	Unsettled map[string]events.Usage

	// These count only unless Whole.
	Remembered []RememberedCall // the outside calls that the seat remembers, oldest first
	Forgotten  bool             // the seat's memory cannot be read, or no longer has the turn
}

// RememberedCall is an outside call in a seat's memory. Only one of open work has Args and Why.
type RememberedCall struct {
	events.CallDone
	Args json.RawMessage
	Why  string
}

// OnRecord reports whether anything is known of the turn. After a crash, that may be only the calls in the seat's memory.
func (t TurnFacts) OnRecord() bool {
	return t.Completion != nil || t.Parked != nil || t.Kept != nil || len(t.Attempts) > 0 || len(t.Remembered) > 0
}

// Erased reports whether an erasure has masked the turn's completion.
func (t TurnFacts) Erased() bool { return t.Completion != nil && t.Completion.Erased }

// Mail lists the ids of all mail that the turn worked on.
func (t TurnFacts) Mail() []string {
	switch {
	case t.Completion != nil:
		return t.Completion.EventIDs
	case len(t.Attempts) > 0:
		return t.Attempts[len(t.Attempts)-1].EventIDs
	}
	return []string{t.ID}
}

// WorkKeys lists the keys under which attempts at the turn may have been charged. Its batch may have changed between them.
func (t TurnFacts) WorkKeys() []string {
	keys := []string{events.DigestAll(t.ID)}
	for _, a := range t.Attempts {
		keys = append(keys, a.WorkKey)
	}
	if t.Completion != nil {
		keys = append(keys, t.Completion.WorkKey)
	}

	return keys
}

// Chain returns the chain that the turn continues, "" if that is not on record, and whether its mail is known to have
// begun the chain.
func (t TurnFacts) Chain() (id string, root bool) {
	switch c := t.Completion; {
	case c != nil && c.Detail != nil && len(c.Detail.Chains) > 0:
		return c.Detail.Chains[0], c.Detail.Root
	case c == nil && t.Parked != nil:
		return t.Parked.Chain, false // it has none if the mail began one
	case len(t.Attempts) > 0 && len(t.Attempts[0].Chains) > 0:
		return t.Attempts[0].Chains[0], false
	}
	return "", false
}

// Whole reports whether every step of every attempt is on record.
func (t TurnFacts) Whole() bool {
	if t.neverRan() {
		return true
	}
	return len(t.Attempts) >= max(1, t.attempted()) && !slices.ContainsFunc(t.Attempts, func(a steps.Attempt) bool {
		_, over := a.End()
		return !over || a.Missing() > 0 || a.Attempt > len(t.Attempts) // a killed node may have stored no step
	})
}

// attempted returns how many attempts the ledger or DEAD counted.
func (t TurnFacts) attempted() int {
	switch {
	case t.Completion != nil:
		return t.Completion.Attempts
	case t.Parked != nil:
		return t.Parked.Attempts
	}
	return 0
}

// neverRan reports whether the mail was settled without an agent, as when a job is cancelled.
func (t TurnFacts) neverRan() bool {
	return len(t.Attempts) == 0 && t.attempted() == 0 && t.OnRecord() && len(t.Remembered) == 0
}

// end returns the last step of the newest attempt, or the zero step.
func (t TurnFacts) end() (end events.TurnStep) {
	if n := len(t.Attempts); n > 0 {
		end, _ = t.Attempts[n-1].End()
	}
	return end
}

// Unfinished returns the newest attempt, and whether neither it nor the turn has an end on record.
func (t TurnFacts) Unfinished() (_ steps.Attempt, is bool) {
	if state, _ := t.state(); state != "" || len(t.Attempts) == 0 {
		return steps.Attempt{}, false
	}
	newest := t.Attempts[len(t.Attempts)-1]
	_, over := newest.End()

	return newest, !over
}

// Next returns the mail that continues the turn's work on its seat; its ID is "" if there is none.
func (t TurnFacts) Next() MailRef {
	next := MailRef{Handle: t.Handle}
	var reply struct{ Job string }
	end, sent := t.end(), t.Sent()
	switch {
	case t.Completion != nil:
		next.ID = t.Completion.Next
	case outcome.OfAttempt(end) != outcome.Suspended:
	case json.Unmarshal(end.Output, &reply) == nil && reply.Job != "":
		next.ID = job.FinishedID(reply.Job)
	case len(sent) > 0: // a question is a turn's last call
		asked := sent[len(sent)-1]
		next.ID = events.OpenQuestion{ID: asked.ID}.Answer(asked.Handle, 0, nil, "").ID
	}
	return next
}

// JobID returns the job on which the turn suspended, or that keeps its mail, or "".
func (t TurnFacts) JobID() string {
	if t.Kept != nil {
		return t.Job.ID()
	}
	return outcome.JobResumedBy(t.Next().ID)
}

// Sent lists the mail that the turn's steps sent to other seats, questions included.
func (t TurnFacts) Sent() (sent []MailRef) {
	for _, a := range t.Attempts {
		for _, s := range a.Steps {
			if s.Kind != events.StepCall {
				continue
			}
			var result struct{ ID string }
			to := events.OutsideCall{Tool: s.Tool, Args: s.Input}.Recipient()
			if to == "" || json.Unmarshal(s.Output, &result) != nil || result.ID == "" {
				continue
			}
			if _, toPerson := events.JobKey(result.ID); !toPerson {
				sent = append(sent, MailRef{to, result.ID})
			}
		}
	}
	return sent
}

// mail returns the turn's own mail as its steps or a taking have it.
func (t TurnFacts) mail() (_ events.Mail, found bool) {
	if t.Kept != nil {
		return *t.Kept, true
	}
	for _, a := range slices.Backward(t.Attempts) {
		mail, _ := outcome.MailOf(a)
		if i := slices.IndexFunc(mail, func(m events.Mail) bool { return m.ID == t.ID }); i >= 0 {
			return mail[i], true
		}
	}
	return events.Mail{}, false
}

// index returns the place of the turn that worked on some mail, or -1.
func (f WorkFacts) index(m MailRef) int {
	return slices.IndexFunc(f.Turns, func(t TurnFacts) bool {
		return t.Handle == m.Handle && (t.ID == m.ID || slices.Contains(t.Mail(), m.ID))
	})
}

// Last returns the newest turn that continues the first one.
func (f WorkFacts) Last() TurnFacts {
	last := f.Turns[0]
	for range f.Turns { // a forged history may have a cycle
		next := f.index(last.Next())
		if next < 0 {
			break
		}
		last = f.Turns[next]
	}
	return last
}

// NeedTenures lists the seats that moved during the work, or whose node no other record names.
func (f WorkFacts) NeedTenures() (handles []string) {
	epochs := map[string]uint{}
	for _, t := range f.Turns {
		for _, a := range attemptsOf(f, t) {
			if first, ran := epochs[t.Handle]; !slices.Contains(handles, t.Handle) && (a.Node == nil || ran && first != a.Epoch) {
				handles = append(handles, t.Handle)
			}
			epochs[t.Handle] = a.Epoch
		}
	}
	return handles
}

// began returns when the turn began, or else when it ended; the zero time if neither is known.
func (t TurnFacts) began() time.Time {
	switch c := t.Completion; {
	case len(t.Attempts) > 0:
		return t.Attempts[0].Began
	case c != nil && c.Detail != nil && !c.Detail.Began.IsZero():
		return c.Detail.Began
	case c != nil:
		return c.At
	}
	return time.Time{}
}

// Insert places turns that no known turn led to among those that began about then.
func (f *WorkFacts) Insert(turns ...TurnFacts) {
	if len(turns) == 0 {
		return
	}
	at := 1
	for at < len(f.Turns) && f.Turns[at].began().Before(turns[0].began()) {
		at++
	}
	f.Turns = slices.Insert(f.Turns, at, turns...)
}
