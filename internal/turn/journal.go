package turn

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// openJournal gives a program's turn its journal, and makes the turn what it was in the first attempt.
func (w *Worker) openJournal(ctx context.Context, a *attempt) {
	t, r := a.turn, a.turn.recording
	earlier := slices.DeleteFunc(w.earlierAttempts(ctx, a), lacksMail)
	t.keepFirstCopy(earlier)
	recorded := journal.Fold(earlier, a.box.m.Tenure.Owner.NodeID())
	if len(recorded) > 0 {
		r.Add(events.TurnStep{Kind: events.StepResumed, From: earlier[len(earlier)-1].Run, Taken: len(recorded)})
	}

	t.Journal = journal.New(recorded, r.Recorder)
	if t.Rerun != nil && t.Rerun.Journal != nil {
		t.Journal.Inherit(t.Rerun.Journal)
	}
	t.fixOpening()
	t.Journal.Trust() // a program that fails at once has not failed on its opening
}

// lacksMail reports whether a record cannot prove which mail its attempt was at.
func lacksMail(e steps.Attempt) bool {
	_, has := e.Step(events.StepMail)
	return !has
}

// keepFirstCopy makes the mail what it was in its first attempt. A sender who repeats it stores a copy, which can run in its
// place. That has a later time, and may have come with another token, by another route or with renamed files.
// It keeps its own type, which says whether it is a stranger's.
func (t *Turn) keepFirstCopy(earlier []steps.Attempt) {
	if len(earlier) == 0 {
		return
	}

	var had runner.TriggerEvent
	s, _ := earlier[0].Step(events.StepMail)
	e := &t.Events[0]
	if json.Unmarshal(s.Input, &had) != nil || len(had.Attachments) != len(e.Attachments) {
		return
	}

	e.Time, e.Actor, e.SenderName = had.Time, had.Actor, had.SenderName
	e.Source, e.Subject = had.Source, had.Subject
	e.Attachments = slices.Clone(e.Attachments)
	for i, file := range had.Attachments {
		copied := &e.Attachments[i]
		copied.Name, copied.Type, copied.Charset = file.Name, file.Type, file.Charset
	}
}

// fixOpening replaces the turn's opening by the recorded one, or else records it.
func (t *Turn) fixOpening() {
	const question = "opening"
	var opening runner.Opening
	s, found := t.Journal.Replay(question)
	if found && json.Unmarshal(s.Output, &opening) == nil && json.Unmarshal(s.Input, &t.Quoted) == nil {
		t.SetOpening(opening)
		t.Shown = slices.DeleteFunc(slices.Clone(t.Quoted), func(id events.RowID) bool {
			kind, _, _ := id.Split()
			return kind == events.KindSkill
		})

		return
	}

	s = events.TurnStep{Kind: events.StepOpening}
	s.Output, _ = json.Marshal(t.Opening()) // the turn's line has the same values, and reports one that is not JSON
	s.Input, _ = json.Marshal(t.Quoted)     // texts always encode
	t.Journal.Record(question, s)
}

// replay answers a call from the journal. It is not made, recorded or counted against a limit again.
func (a *asking) replay(question string) (_ events.TurnStep, found bool) {
	if a.journal == nil || a.over.Load() {
		return events.TurnStep{}, false
	}
	s, found := a.journal.Replay(question)
	if !found {
		return s, false
	}

	countCalls(a.tools, []events.TurnStep{s})
	if s.Outcome == string(events.CallMade) {
		t, _ := a.tools.Find(s.Tool)
		a.fenced.earlier.Repeated(t, s.Input, s.Output)
	}
	a.noteEffect(s)

	return s, true
}

// resultOf returns what the call of a step has returned.
func resultOf(s events.TurnStep) (json.RawMessage, error) {
	if s.Outcome != string(events.CallMade) {
		return nil, errors.New(s.Error)
	}

	return s.Output, nil
}

// record adds a call's step to the record, and to the journal if the agent goes on from its result.
func (a *asking) record(question string, s events.TurnStep) {
	if a.journal != nil && a.AwaitsJob() {
		a.journal.Suspend(question, s)
	}
	if a.journal == nil || s.Final {
		a.recorder.Add(s)
		return
	}

	a.journal.Record(question, s)
	a.noteEffect(s)
}

// astray is the error of a program that would wait for ever; see journal.Journal.Astray. It makes the job stuck at once.
func astray(j *journal.Journal) error {
	const why = "the program has twice gone on to a new wait without repeating the call that it had waited for"
	j.Diverge(why)

	return &runner.WaitError{
		Why:   why + ". Its requests and calls must be the same in each run: get a time or a random value with turn.step",
		Limit: 1, Alone: true,
	}
}

// noteEffect tells the journal if a step's call has acted.
func (a *asking) noteEffect(s events.TurnStep) {
	if t, _ := a.tools.Find(s.Tool); t.Recorded() && s.Outcome == string(events.CallMade) {
		a.journal.Trust()
	}
}

// noteDoubt tells the journal if a call is held up because the attempt has not repeated another call of its tool.
func (a *asking) noteDoubt(t tool.Tool, args json.RawMessage, open []tool.Past) {
	same := tool.SameCall(t.Name, args)
	if !slices.ContainsFunc(open, func(p tool.Past) bool { return p.Same == same }) {
		a.journal.Diverge("the program called " + t.Name + " with other arguments than an earlier attempt did, so a person decides whether that is a repeat")
	}
}
