package jobhost

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	maxMessages = 8 << 20 // bytes of a model's conversation; beyond that it resumes as a program does
	maxRecords  = 5000    // of a seat; beyond that a question to a seat keeps no context
)

func (a *attempt) Suspended() string {
	if a.requested == nil {
		return ""
	}
	return a.requested.ID()
}

func (a *attempt) Commit(ctx context.Context, e turn.TurnEnd) error {
	c := e.Completion
	switch {
	case c.Next != "" && a.joins:
		return a.join(ctx, e)
	case c.Next != "" && a.requested != nil:
		return a.suspend(ctx, e)
	}
	if c.Next != "" {
		if err := a.keepContext(ctx, e); err != nil {
			return err
		}
	}
	if a.due == nil {
		return nil
	}
	_, err := a.due.change(ctx, func(j job.Record) job.Record { return job.Resumed(j, c, utcNow()) })
	return err
}

// suspend creates the job that the agent asked for.
func (a *attempt) suspend(ctx context.Context, e turn.TurnEnd) error {
	j, err := a.record(*a.requested, e)
	if err != nil {
		return err
	}
	j.Questions = a.turn.Questions
	if a.due != nil {
		j.Previous = a.due.ID()
	}
	if j, err = a.begin(ctx, j, e); err != nil {
		return err
	}

	a.releases = append(a.releases, a.occupy(j.Key))
	if err := a.createInTurn(ctx, j); err != nil {
		return err
	}
	return a.endPrevious(ctx, j)
}

// begin puts a new job into its first state.
func (a *attempt) begin(ctx context.Context, j job.Record, e turn.TurnEnd) (_ job.Record, err error) {
	kind := job.TraitsOf(j.Kind)
	request := job.Request{Text: a.text}

	switch {
	case kind.Begin == nil:
		return j, unknownKind(j)
	case kind.Launches && e.MayLaunch(): // which saves the control mail that a ready job needs
		j.Brief = job.Text(a.text)
		return a.launcher.LaunchOrQueue(j), nil
	case kind.Asks:
		request.MailEnd, err = a.reader().MailEnd(ctx)
	case kind.Judged:
		j.Why = a.madeBefore(j.Tool, e)
		j.ApproveAfter = a.turn.UnderWayUntil
		if a.doubt.Only && j.Why != "" && !tool.Asks(j.Tool) {
			j.Why += ". " + approval.RepeatAdvice
		}
		j.Version = a.turn.About.Version()
	}

	return kind.Begin(j, request), err
}

func unknownKind(j job.Record) error {
	return fmt.Errorf("%s is of the kind %q, for which no turn of this build can wait", j.ID(), j.Kind)
}

// createInTurn creates the job of a turn. A launch is not recorded after a person has taken the conversation, but waits.
func (a *attempt) createInTurn(ctx context.Context, j job.Record) error {
	share := int64(1)
	if j.Taking != nil {
		share = wholeFloor
	}
	return a.floors.with(ctx, j.Conversation, share, func() error {
		if j.State == events.JobRunning && taking(a.jobs(), j.Conversation) != nil {
			j.Sandbox = events.JobLaunch{}
			j = job.Ready(j, j.Created)
		}
		return a.create(ctx, j)
	})
}

// keepContext stores a continuation for the answer to the turn's question. The question is already sent, but the
// seat does not work on the answer before this turn has ended (docs/design/turns.md).
func (a *attempt) keepContext(ctx context.Context, e turn.TurnEnd) error {
	answer := e.Completion.Next
	j, err := a.record(job.Record{Key: events.RowKey(answer), Kind: events.JobContinuation, State: events.JobWaiting, Awaits: answer}, e)
	if err != nil {
		return err
	}
	if len(a.jobs()) >= maxRecords {
		a.log(j).Warn("question_context_not_kept", "question", a.turn.Asked, "limit", maxRecords)
		return nil
	}
	return a.create(ctx, j)
}

func (s *seat) create(ctx context.Context, j job.Record) error {
	_, err := s.update(ctx, j.Key, func(old job.Record) (job.Record, bool, error) { return j, old.Kind == "", nil })
	return err
}

// record adds to j what the turn's mail carried, and what the agent resumes from.
func (a *attempt) record(j job.Record, e turn.TurnEnd) (_ job.Record, err error) {
	t, s := a.turn, a.save(e)
	last := s.Events[len(s.Events)-1]
	j.Handle, j.Created = t.Seat, utcNow()
	j.Since = j.Created
	j.Mail = []events.JobMail{{EventIDs: e.Completion.EventIDs, Attempts: t.Attempt, Digests: e.Completion.DigestsByID}}
	j.Conversation, j.Sender, j.SenderName, j.Baggage = cmp.Or(t.Conversation(), j.ID()), last.Sender, last.SenderName, t.Baggage
	j.Schedule = a.thread().Schedule
	if t.Attempt > 1 {
		j.Mail[0].Sent = t.Events[len(t.Events)-1].Time
	}
	j.Context.Bytes, err = plainjson.Marshal(s)
	return j, err
}

// save returns the context of the work so far.
func (a *attempt) save(e turn.TurnEnd) (s jobstore.Context) {
	t := a.turn
	s.Events = t.Events
	if r := t.Resume; r != nil {
		s.Events, s.Calls, s.Results = r.Events, r.Calls, newest(slices.Concat(r.Results, t.Events))
		if t.Rerun != nil { // the agent has not read this result
			s.Results = r.Results
		}
		if e.Reply.JSON == nil && a.due != nil && a.due.j.Approved && tool.Asks(a.due.j.Tool) { // the approved question ended the turn
			e.Reply.JSON = r.State
			if e.Reply.Messages == nil {
				e.Reply.Messages = r.Messages
			}
		}
	}

	calls := slices.DeleteFunc(slices.Concat(s.Calls, t.Before, a.approved, e.Calls), isLost) // the resume gets those as Before again
	s.Calls = append([]tool.Past{}, tool.Shown(calls)...)                                     // never null
	s.Repeats = a.keepOpen(e)
	s.Waits = a.waits
	if a.requested != nil && a.requested.Kind == events.JobTimer {
		s.Waits++
	}
	if state := e.Reply.JSON; len(state) <= job.MaxText && events.ValidData(state) == nil {
		s.State = state
	}
	if len(e.Reply.Messages) <= maxMessages {
		s.Conversation = e.Reply.Messages
	}
	return s
}

// newest bounds a list of events. The latest ones keep their data first.
func newest(all []runner.TriggerEvent) []runner.TriggerEvent {
	const most = 20
	all, room := all[max(0, len(all)-most):], job.MaxText
	for i := range slices.Backward(all) {
		if len(all[i].Data) > room {
			all[i].Data = nil
		}
		room -= len(all[i].Data)
	}
	return all
}

func (a *attempt) Launch(ctx context.Context) {
	if !a.joins {
		a.launcher.Start(ctx, a.requested.Key, sandbox.Input{Stdin: a.text})
	}
}

func (a *attempt) Close(recorded bool, failure error) {
	if a.due != nil && failure != nil { // people should not have to wait until the job is stuck to see why
		a.spawn(func(ctx context.Context) {
			_, _ = a.update(ctx, a.due.j.Key, func(j job.Record) (job.Record, bool, error) { // the node's log has it too
				j, changed := job.Failed(j, failure.Error())
				return j, changed, nil
			})
		})
	}
	for _, release := range a.releases {
		release()
	}
	if recorded && a.continues != nil {
		a.spawn(func(ctx context.Context) { _ = a.drop(ctx, a.continues.Key) }) // after a failure the daily sweep does it
	}
}
