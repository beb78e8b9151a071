package graph

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

const (
	cursorAttempt  = "attempt:"
	maxRecordReads = 2 // at once, for one page of turns
	// recordLag is for how long after a completion its steps are waited for. They are written in batches, so a caller who
	// has just got a reply would often miss them.
	recordLag    = 2 * time.Second
	maxStepBytes = 16 << 20 // of one page of turns
)

// recordReader reads the record of turns from the broker.
type recordReader interface {
	List(ctx context.Context, q steps.Query) (list []steps.Attempt, next uint64, err error)
	Mail(ctx context.Context, handle, id string) ([]steps.Attempt, error)
	Work(ctx context.Context, handle, conversation, workKey string) ([]steps.Attempt, error)
	Calls(ctx context.Context, q steps.CallQuery) (calls []steps.Call, next steps.Place, err error)
	// Begin returns a time before which no record is kept. It is zero if there is no record at all.
	Begin(ctx context.Context) (time.Time, error)
	// FirstAt returns the position that separates the records stored before t from the others.
	FirstAt(ctx context.Context, t time.Time) (uint64, error)
	// SeatOfJob returns the seat of the job with a key, or "" if none of its steps is kept.
	SeatOfJob(ctx context.Context, key string) (string, error)
	JobSteps(ctx context.Context, handle, key string, after steps.JobCursor, limit int) (steps.JobPage, error)
}

var errNoRecords = model.Unavailablef("the export has no record of turns, which fleets keep in the stream TURNS from feature level 3")

// recorded returns errNoRecords if there is no record of turns to read.
func (d *Deps) recorded() error {
	if d.Records == nil {
		return errNoRecords
	}
	return nil
}

// Attempts lists recorded attempts, without their steps.
func (q queryResolver) Attempts(ctx context.Context, handle, conversation *string, failed *bool, first *int, after *string) (*model.AttemptConnection, error) {
	return q.AttemptsBetween(ctx, nil, nil, handle, conversation, failed, first, after)
}

// AttemptsBetween is Attempts for a period.
func (q queryResolver) AttemptsBetween(ctx context.Context, since, until *time.Time, handle, conversation *string, failed *bool, first *int, after *string) (*model.AttemptConnection, error) {
	within := period{since, until}
	query := steps.Query{Failed: failed != nil && *failed}
	var badHandle, badConversation, badSize, badCursor error
	if handle != nil {
		query.Handle, badHandle = *handle, token("handle", *handle)
	}
	if conversation != nil {
		query.Conversation, badConversation = *conversation, line("conversation", *conversation, maxConversation)
	}
	query.Limit, badSize = pageUpTo(steps.MaxListed, first, 20)
	query.Before, badCursor = positionBefore(cursorAttempt, after)
	if err := cmp.Or(within.check(), badHandle, badConversation, badSize, badCursor, q.deps.recorded()); err != nil {
		return nil, err
	}

	if after == nil {
		q.awaitNewestRecord(ctx, query.Handle)
	}
	var err error
	if query.From, query.Before, err = q.deps.recordsIn(ctx, within, query.Before); err != nil {
		return nil, err
	}
	list, next, err := q.deps.Records.List(ctx, query)
	if err == nil && len(list) == 0 && handle != nil && after == nil { // a removed seat may have records
		err = q.knownSeat(ctx, *handle)
	}
	if err != nil {
		return nil, err
	}

	cursor := func(position uint64) string { return cursorOf(cursorAttempt, strconv.FormatUint(position, 10)) }
	out := &model.AttemptConnection{Edges: []*model.AttemptEdge{}}
	var cursors []string
	for _, a := range list {
		if q.listedBefore(ctx, a, query.Before) {
			continue
		}
		markSuperseded(ctx, a)
		cursors = append(cursors, cursor(a.Position))
		out.Edges = append(out.Edges, &model.AttemptEdge{Cursor: cursor(a.Position), Node: attemptOf(a)})
	}
	if out.PageInfo = pageInfo(cursors, next > 0, after); next > 0 {
		out.PageInfo.EndCursor = new(cursor(next))
	}
	out.RecordsBegin, err = q.deps.recordsBegin(ctx, within)

	return out, err
}

// awaitNewestRecord is awaitRecord for the newest turn of a seat, or with "" of any.
func (q queryResolver) awaitNewestRecord(ctx context.Context, handle string) {
	var newest []projections.Completion
	_ = readingOf(ctx).read(ctx, func(r projections.Reader) error { // without a view, the newest steps may be missing
		page, _ := r.Turns(projections.TurnFilter{Handle: handle}, 0, 1)
		newest = page.Items
		return nil
	})
	for _, c := range newest {
		q.awaitRecord(ctx, c.Handle, c.EventID, c.At, c.Attempts)
	}
}

// knownSeat refuses a handle that is no seat, and never was one.
func (q queryResolver) knownSeat(ctx context.Context, handle string) error {
	var found bool
	_ = readingOf(ctx).read(ctx, func(r projections.Reader) (err error) { // without a view, the company decides
		_, found, err = r.Seat(handle)
		return err
	})
	if found {
		return nil
	}
	return q.addressed(ctx, handle)
}

// listedBefore reports whether an earlier page or a later period has the attempt, because its newer steps lie there.
func (q queryResolver) listedBefore(ctx context.Context, a steps.Attempt, before uint64) bool {
	if _, over := a.End(); over || before == 0 {
		return false
	}
	all, _ := q.deps.Records.Work(ctx, a.Handle, a.Conversation, a.WorkKey) // else it is listed twice
	return slices.ContainsFunc(all, func(b steps.Attempt) bool { return b.Run == a.Run && b.Position >= before })
}

// TurnRecord reads all attempts at some mail.
func (q queryResolver) TurnRecord(ctx context.Context, handle, eventID string) ([]*model.AttemptRecord, error) {
	attempts, err := q.settledAttemptsAt(ctx, handle, eventID)
	out := make([]*model.AttemptRecord, len(attempts))
	for i, a := range attempts {
		mail, _ := a.Step(events.StepMail)
		out[i] = &model.AttemptRecord{Attempt: attemptOf(a), Steps: stepsOf(a), MissingSteps: a.Missing(), TraceID: text(mail.Trace), Version: text(a.Version())}
	}
	return out, err
}

// settledAttemptsAt is attemptsAt for a caller's arguments, with the end of an attempt that has just completed the mail.
func (q queryResolver) settledAttemptsAt(ctx context.Context, handle, eventID string) ([]steps.Attempt, error) {
	if err := cmp.Or(token("handle", handle), line("eventId", eventID, events.MaxMailID), q.deps.recorded()); err != nil {
		return nil, err
	}
	if c, _ := q.Completion(ctx, handle, eventID); c != nil {
		q.awaitRecord(ctx, handle, eventID, c.At, *c.Attempts)
	}
	attempts, err := q.attemptsAt(ctx, handle, eventID)
	if err == nil && len(attempts) == 0 {
		err = q.addressed(ctx, handle)
	}

	return attempts, err
}

// awaitRecord waits briefly for the end of the attempt that has just completed some mail.
func (q queryResolver) awaitRecord(ctx context.Context, handle, id string, completed time.Time, attempt int) {
	ctx, cancel := context.WithTimeout(ctx, min(recordLag, recordLag-time.Since(completed))) // the clocks may differ
	defer cancel()
	for ctx.Err() == nil {
		all, err := q.deps.Records.Mail(ctx, handle, id)
		if err != nil || slices.ContainsFunc(all, func(a steps.Attempt) bool { _, over := a.End(); return over && a.Attempt >= attempt }) {
			return
		}
		retry.Sleep(ctx, recordLag/40)
	}
}

func (q queryResolver) attemptsAt(ctx context.Context, handle, id string) ([]steps.Attempt, error) {
	attempts, err := q.deps.Records.Mail(ctx, handle, id)
	if errors.Is(err, steps.ErrTooLarge) {
		return nil, &model.Error{Code: model.TooComplex, Message: err.Error()}
	}
	for _, a := range attempts {
		markSuperseded(ctx, a)
	}

	return attempts, err
}

// markSuperseded marks a finished attempt if another one has completed its mail. An attempt records its end
// first, so its node may die before the completion, or lose the race for it.
func markSuperseded(ctx context.Context, a steps.Attempt) {
	end, _ := a.End()
	if state := outcome.OfAttempt(end); (state != outcome.Done && state != outcome.Suspended) || len(a.EventIDs) == 0 {
		return
	}

	var c projections.Completion
	_ = readingOf(ctx).read(ctx, func(r projections.Reader) (err error) { // without a view, the record stands
		c, _, err = r.Completion(a.Handle, slices.Max(a.EventIDs))
		return err
	})
	sameMail := c.At.Sub(a.Began) < streams.CompletionDays*24*time.Hour // after that, its id is free again
	if sameMail && c.Detail != nil && !c.Detail.Began.IsZero() && !c.Detail.Began.Equal(a.Began) {
		a.Steps[len(a.Steps)-1].Outcome = "superseded"
	}
}

// addSteps gives turns their steps, as far as those are recorded.
func (q queryResolver) addSteps(ctx context.Context, turns []*model.TurnEdge) error {
	if q.deps.Records == nil {
		return nil
	}
	var size atomic.Int64
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRecordReads)
	for _, edge := range turns {
		reads.Go(func() error {
			c := edge.Node.Completion
			q.awaitRecord(ctx, c.Handle, c.EventIds[0], c.At, *c.Attempts)
			attempts, err := q.attemptsAt(ctx, c.Handle, c.EventIds[0])
			for _, a := range attempts {
				edge.Node.Steps = append(edge.Node.Steps, stepsOf(a)...)
				for _, s := range a.Steps {
					if size.Add(int64(200+len(s.Text)+len(s.Input)+len(s.Output)+len(s.Error))) > maxStepBytes {
						return &model.Error{Code: model.TooComplex, Message: "the steps of these turns are over 16 MiB; ask for fewer turns, or for turnRecord"}
					}
				}
			}
			return err
		})
	}
	return reads.Wait()
}

func attemptOf(a steps.Attempt) *model.Attempt {
	out := &model.Attempt{
		Run: a.Run, Handle: a.Handle, EventIds: listed(a.EventIDs), Conversation: text(a.Conversation), Sender: text(a.Sender),
		Number: a.Attempt, Epoch: model.Epoch(a.Epoch), Node: a.Owner.NodeID(), Began: a.Began, StepCount: len(a.Steps) + a.Missing(),
	}
	if end, over := a.End(); over {
		out.Outcome = text(end.Outcome)
		out.Took = new(model.Elapsed(end.Took.Duration()))
		out.Error = text(end.Error)
		out.Usage = stepUsageOf(end.Usage)
	}
	return out
}

func stepsOf(a steps.Attempt) []*model.TurnStep {
	all := make([]*model.TurnStep, len(a.Steps))
	for i, s := range a.Steps {
		all[i] = stepOf(a.Attempt, s)
	}
	return all
}

func stepOf(attempt int, s events.TurnStep) *model.TurnStep {
	out := &model.TurnStep{
		Attempt: attempt, Number: s.Number, Kind: string(s.Kind), At: s.At, Model: text(s.Model), Text: text(s.Text), Tool: text(s.Tool),
		Input: model.JSON(s.Input), Output: model.JSON(s.Output), Error: text(s.Error), Outcome: text(s.Outcome), Usage: stepUsageOf(s.Usage),
		CallID: text(s.CallID), Rule: text(s.Rule), Approved: s.Approved, Replayed: steps.Replayed(s), Cut: s.Cut, Redacted: s.Redacted,
	}
	switch s.Kind {
	case events.StepStarted:
		out.Revision = new(int64(s.Revision))
	case events.StepOpening:
		out.Input = nil // only an erasure has a use for the ids of the rows that it quotes
	case events.StepResumed:
		out.ResumedSteps = new(s.Taken)
	case events.StepAnswer, events.StepReview, events.StepCall, events.StepOwnTool, events.StepEnded:
		out.Took = new(model.Elapsed(s.Took.Duration()))
	default:
	}

	return out
}

func stepUsageOf(u events.Usage) *model.StepUsage {
	if u.Tokens() == 0 && u.MicroUSD == 0 {
		return nil
	}
	out := &model.StepUsage{InputTokens: u.Input, CachedTokens: u.Cached, OutputTokens: u.Output}
	if u.MicroUSD > 0 && u.Unpriced == 0 {
		out.Usd = new(budget.USD.Float(u.MicroUSD))
	}
	return out
}
