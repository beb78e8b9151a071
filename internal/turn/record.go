package turn

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Records is where a Worker records the steps of its turns, and reads them for a model's history and resume.
type Records struct {
	Writer *steps.Writer
	Reader steps.Reader
	// Revision returns that of the company; enabled is false while no record is to be kept.
	Revision func() (revision uint64, enabled bool)
	// PersonExchange returns the mail of a PersonTurn, and the note that stands for its answer, as the messages of a
	// model's history. Transcribe needs it.
	PersonExchange func(req runner.Request, note string) json.RawMessage

	failing atomic.Bool // the last read got no answer
}

// How long a turn waits for its records: a re-run long enough for an election, since it has paid for its steps.
const (
	readFor        = 2 * time.Second
	readFailingFor = 500 * time.Millisecond
)

// read repeats a read while the stream does not answer, but not if it had already failed to.
func (r *Records) read(ctx context.Context, rerun bool, read func(context.Context) error) error {
	patience, failing := readFor, r.failing.Load()
	if failing {
		patience = readFailingFor
	} else if rerun {
		patience = electionFor
	}
	reading, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err := read(reading)
	for !failing && silent(err) && retry.Sleep(reading, readAgain) {
		err = read(reading)
	}
	if ctx.Err() == nil {
		r.failing.Store(err != nil && (silent(err) || reading.Err() != nil))
	}
	return err
}

// Exchanges implements runner.History.
func (r *Records) Exchanges(ctx context.Context, seat, scope, conversation string, recent []string) (kept map[string]events.ExchangeKept, err error) {
	err = r.read(ctx, false, func(ctx context.Context) (err error) {
		kept, err = r.Reader.Exchanges(ctx, seat, scope, conversation, recent)
		return err
	})
	return kept, err
}

// DropExchanges implements runner.History.
func (r *Records) DropExchanges(ctx context.Context, seat, scope, conversation, before string) error {
	ctx, cancel := context.WithTimeout(ctx, readFailingFor)
	defer cancel()
	return r.Reader.DropExchanges(ctx, seat, scope, conversation, before)
}

// recording is the record of an attempt. It is nil if there is none.
type recording struct {
	*steps.Recorder
	runner.Recording
	records *Records // nil in a rehearsal, which reads and purges nothing
}

// record gives the turn its record.
func (t *Turn) record(recorder *steps.Recorder, records *Records, history runner.History) {
	t.recording = &recording{Recorder: recorder, Recording: runner.Recording{History: history}, records: records}
	t.Recording = &t.recording.Recording
}

// stored reports whether there is a record, and it goes to the stream.
func (r *recording) stored() bool { return r != nil && r.records != nil }

// startRecord begins the attempt's record, and returns a context that carries it.
func (w *Worker) startRecord(ctx context.Context, t *Turn, owner events.Incarnation) context.Context {
	if w.Records == nil {
		return ctx
	}
	revision, enabled := w.Records.Revision()
	if !enabled {
		return ctx
	}
	ids := t.mail()
	var alone []string
	if len(ids) > 1 {
		for _, id := range ids {
			alone = append(alone, WorkKey([]string{id}))
		}
	}
	recorder := w.Records.Writer.Begin(t.Seat, events.TurnAttempt{
		Run: t.Run, Attempt: t.Attempt, Epoch: t.Epoch, Owner: owner, Began: t.Began, WorkKey: t.WorkKey,
		EventIDs: ids, Conversation: t.Events[0].Conversation, Sender: t.Events[0].Sender, Scope: t.Baggage.Scope,
		Others: slices.DeleteFunc(t.People(), func(p string) bool { return p == t.Events[0].Sender }), Chains: t.chains(),
	}, alone)
	recorder.Add(events.TurnStep{Kind: events.StepStarted, At: t.Began, Revision: revision, Requester: t.Baggage.Requester, Program: t.About != nil})
	if !t.UnderWayUntil.IsZero() { // the next attempt may act, so it must not go on from what this one reads
		recorder.BarResume()
	}
	if t.About != nil {
		t.About.Recorder = recorder
	}

	t.record(recorder, w.Records, w.Records)
	return steps.With(ctx, recorder)
}

// recordInput records the mail, which for a job is complete only once the turn is prepared, and the agent's instructions.
func (a *attempt) recordInput(traceID string) {
	r := a.turn.recording
	if r == nil {
		return
	}
	// Unlike agents, readers of the record need a file's digest, to ask for its bytes.
	for _, e := range a.turn.EditFiles(func(f *events.Attachment) { f.Scope, f.Mail = "", "" }).Events {
		mail, _ := json.Marshal(e) // its data was checked when the mail was read
		r.Add(events.TurnStep{Kind: events.StepMail, Input: mail, Trace: traceID})
	}
	if a.agent.Runner == nil { // a person had the turn
		return
	}
	if instructions := a.agent.Runner.Traits().Instructions; instructions != nil {
		model, text := instructions(a.turn.Request)
		r.Add(events.TurnStep{Kind: events.StepInstructions, Model: model, Text: text})
	}
}

// endRecord records how the attempt ended. A model's steps are stored before its completion, so that the next turn of
// the conversation finds them on any node.
func (w *Worker) endRecord(ctx context.Context, a *attempt, o outcome) {
	t, r := a.turn, a.turn.recording
	if r == nil {
		return
	}
	end := events.TurnStep{Took: events.MillisOf(time.Since(t.Began)), Outcome: string(o.Ending), Output: a.final, Usage: t.Usage, Final: r.Restart}
	if a.next != "" {
		end.Outcome = "suspended"
	}
	switch run := a.runEnd(); {
	case run.Failed:
		end.Text = job.RunFailed
	case run.Stopped:
		end.Text = job.RunStopped
	}
	if a.err != nil {
		end.Error = a.err.Error()
	}
	// A former holder's version must not replace its successor's.
	if r.Exchange != nil && o.Recorded != "" {
		if err := w.fence(t); err == nil || errors.Is(err, runner.ErrStoppedByPerson) {
			r.Exchange.Knew = t.Knew
			r.Keep(t.Recollection.Scope(), t.Events[0].Conversation, *r.Exchange)
		}
	}
	failed := o.Ending == EndFailed || o.Ending == EndBroke || o.Ending == EndPanicked
	if a.ran && !a.suspended && (failed || o.Ending == EndCompleted) {
		t.Journal.Finish()
	}
	if failed {
		end.Digest = t.Journal.Suspects()
	}
	r.End(end, failed)
	if a.agent.Runner.Traits().Resumes {
		r.Sync(ctx)
	}
}

// replayedKey leads from a call's context to the Replayed of its step.
type replayedKey struct{}

// Call implements runner.Calls, and adds the call to the record.
func (a *asking) Call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	var question string
	if a.journal != nil {
		question = tool.SameCall(name, args)
	}
	if s, found := a.replay(question); found {
		return resultOf(s)
	}

	t, _ := a.tools.Find(name)
	began := time.Now()
	var holdsMove, tooLate, replayed bool
	verdict, value, err := underRules(context.WithValue(ctx, replayedKey{}, &replayed), a.jobs, t, args, false, func(ctx context.Context, v rules.Verdict) (json.RawMessage, error) {
		if !holdsMove && recorded(t, v) {
			if err := a.flight.beginCall(); err != nil {
				tooLate = true
				return nil, err
			}
			holdsMove = true
			a.journal.Sync(ctx)
		}
		return a.call(ctx, id, name, v.Args)
	})
	if tooLate {
		return nil, err
	}
	if holdsMove {
		defer func() { a.flight.endCall(a.over.Load()) }() // after the step, which the next holder goes on from
	}
	if errors.Is(err, errAwaitsCall) { // no step: a later attempt makes the call
		return nil, err
	}

	s := runner.CallStep(began, id, name, verdict.Args, value, err)
	s.Local, s.Final = t.Here, a.over.Load() || errors.Is(err, runner.ErrFenced) || ctx.Err() != nil
	s.Replayed = replayed
	if err != nil { // else the result of an earlier attempt's call may have answered it
		s.Rule = verdict.Rule
	}
	a.record(question, s)
	return value, err
}

// newAbout returns nil unless the runner's agent can report.
func (w *Worker) newAbout(r runner.Runner) *runner.About {
	if !r.Traits().Reports {
		return nil
	}

	return &runner.About{Hider: w.Hooks.Hider}
}
