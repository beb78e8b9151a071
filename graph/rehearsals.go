package graph

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	maxRehearsedText = 64 << 10
	maxEarlier       = 50
	maxRehearsedUser = 128 // as in the web chat
	maxRehearsalID   = 256
	// maxWork bounds a draft and its messages, as JSON, so that they fit a request to the seat's holder.
	maxWork = 240 << 10

	// rehearsalWait is how long one request waits for a rehearsal. A browser takes turns among many with a few connections.
	rehearsalWait = 2 * time.Second
	holderTimeout = 8 * time.Second // more than that, for the holder's last answer
	// The holder is asked again and again, since a question that waited there would keep others off the bus.
	pollSoon, pollLate = 10 * time.Millisecond, 100 * time.Millisecond
)

// askHolder asks the node that holds a seat about a rehearsal.
type askHolder = func(context.Context, rehearsal.Request) (rehearsal.Report, error)

// rehearsalCosts keeps a rehearsal below costly: it waits for a model, and the holder limits how many run.
func rehearsalCosts(c *generated.ComplexityRoot) {
	c.Query.RehearsalPlan = func(child int, _ string, _ *model.Draft, _ *int, _ *string, _ *bool) int { return child + costDocument }
	c.Mutation.RehearseTurn = func(child int, _, _ string, _ *model.Draft, _ *bool, _ string) int { return child + 4*costReply }
	c.Mutation.RehearseMessage = func(child int, _, _ string, _ []*model.RehearsedExchange, _ *model.Draft, _ *bool, _ string) int {
		return child + 4*costReply
	}
	c.Mutation.RehearseUserMessage = func(child int, _, _, _ string, _ []*model.RehearsedExchange, _ *model.Draft, _ *bool, _ string) int {
		return child + 4*costReply
	}
}

// draftFor returns the draft, if the caller may try it on that seat. A whole company can name providers and secrets.
func (r *resolver) draftFor(ctx context.Context, action, handle string, draft *model.Draft) (d rehearsal.Draft, _ error) {
	who := callerOf(ctx)
	switch {
	case r.deps.Rehearsals == nil:
		return d, model.Unavailablef("only running nodes can rehearse")
	case draft != nil && (draft.Company == nil) == (draft.Prompt == nil): // @oneOf is not checked in variables
		return d, model.Badf("draft", "write either company or prompt")
	case draft != nil && draft.Company != nil:
		if forbidden := who.lacks(action+" with a draft of the company", RoleAdmin); forbidden != nil { // an admin has all seats
			return d, forbidden
		}
		d.Company = *draft.Company
	case draft != nil || who.role < RoleOperate:
		if err := r.mayEditPrompt(ctx, action, handle); err != nil {
			return d, err
		}
		if draft != nil {
			d.Prompt = *draft.Prompt
		}
	}
	if draft != nil && strings.TrimSpace(d.Company+d.Prompt) == "" {
		return d, model.Badf("draft", "it is empty; leave it out to rehearse the company in force")
	}
	_, err := encodeWork(rehearsal.Work{Draft: d})
	return d, cmp.Or(err, r.addressed(ctx, handle))
}

func encodeWork(w rehearsal.Work) ([]byte, error) {
	encoded, err := json.Marshal(w)
	if len(encoded) > maxWork {
		return nil, model.Badf("draft", "with the messages it has %d bytes as JSON, and the limit is %d; leave out comments, other seats or earlier messages", len(encoded), maxWork)
	}
	return encoded, err
}

// RehearsalPlan chooses the turns of a rehearsal.
func (q queryResolver) RehearsalPlan(ctx context.Context, handle string, draft *model.Draft, last *int, key *string, flagged *bool) (*model.RehearsalPlan, error) {
	d, err := q.draftFor(ctx, "rehearsalPlan", handle, draft)
	if err != nil {
		return nil, err
	}
	n := *cmp.Or(last, new(20))
	if n < 1 || n > rehearsal.MaxTurns {
		return nil, model.Badf("last", "write a number from 1 to %d", rehearsal.MaxTurns)
	}
	filter, err := turnFilter(&handle, key, nil)
	if err = cmp.Or(err, q.deps.recorded()); err != nil {
		return nil, err
	}
	inForce, _ := q.deps.Company.Company()
	live, err := rehearsal.ModelRole(inForce, handle)
	if err != nil {
		return nil, errcode.New(errcode.BadArguments, "%v", err)
	}
	plan := &model.RehearsalPlan{Problems: []*model.Problem{}, Turns: []*model.PlannedTurn{}, Estimate: &model.StepUsage{}, Parallel: 1}
	_, role, err := d.Apply(inForce, handle)
	if err != nil {
		problems := company.Problems{{Message: err.Error()}}
		errors.As(err, &problems)
		plan.Problems = shownProblems(problems)
		return plan, nil
	}
	turns, err := q.chooseTurns(ctx, filter, n, is(flagged))
	if err != nil {
		return nil, err
	}
	for _, t := range turns {
		plan.Turns = append(plan.Turns, &model.PlannedTurn{EventID: t.EventID, Conversation: text(t.Conversation), At: t.At, Skipped: text(t.Skipped)})
	}
	plan.Estimate, plan.Parallel = cmp.Or(stepUsageOf(rehearsal.Estimate(turns, role, live)), plan.Estimate), rehearsal.Parallel(role, inForce)
	return plan, nil
}

func (q queryResolver) chooseTurns(ctx context.Context, f projections.TurnFilter, last int, flagged bool) ([]rehearsal.Chosen, error) {
	if flagged {
		mail, err := q.flaggedMail(ctx, f.Handle, f.Conversation)
		if err != nil {
			return nil, err
		}
		// Each flagged mail is a turn of its own, so the jobs of the others need not be read.
		mail, err = q.withTheirBeginnings(ctx, f.Handle, mail[:min(len(mail), last)])
		if err != nil {
			return nil, err
		}
		return rehearsal.OnMail(ctx, q.deps.Records, f.Handle, last, mail)
	}
	// The completions come first: a model's record is stored before its completion, so none seems to lack one by mistake.
	var completed projections.Page[projections.Completion]
	if err := q.deps.viewTurns(ctx, func(v conversation.View) (err error) {
		completed, err = v.Turns(f, 0, last)
		return err
	}); err != nil {
		return nil, err
	}
	return rehearsal.Newest(ctx, q.deps.Records, f.Handle, f.Conversation, last, completed.Items)
}

// withTheirBeginnings adds to the result of each job the mail whose turn asked for that job, since a reply after an approval is
// mostly bad because of the call. A job that is no longer kept adds nothing.
func (q queryResolver) withTheirBeginnings(ctx context.Context, handle string, flagged []string) (all []string, _ error) {
	const maxJobs = 8 // of one piece of work
	for _, id := range flagged {
		all = append(all, id)
		for range maxJobs {
			resumed := outcome.JobResumedBy(id)
			if resumed == "" || q.deps.Jobs == nil {
				break
			}
			j, err := q.deps.Jobs.Get(ctx, handle, resumed)
			if err != nil && !errcode.Is(err, errcode.UnknownJob) {
				return nil, err
			}
			if len(j.Mail) == 0 || len(j.Mail[0].EventIDs) == 0 {
				break
			}
			id = j.Mail[0].EventIDs[0]
			all = append(all, id)
		}
	}
	return all, nil
}

// RehearseTurn runs a past turn under a draft.
func (m mutationResolver) RehearseTurn(ctx context.Context, handle, eventID string, draft *model.Draft, liveReads *bool, id string) (*model.Rehearsal, error) {
	d, err := m.draftFor(ctx, "rehearseTurn", handle, draft)
	if err = cmp.Or(err, line("eventId", eventID, events.MaxMailText)); err != nil {
		return nil, err
	}
	return m.rehearse(ctx, handle, id, rehearsal.Work{Draft: d, LiveReads: is(liveReads), EventID: eventID})
}

// RehearseMessage has a seat answer a message under a draft.
func (m mutationResolver) RehearseMessage(ctx context.Context, handle, message string, earlier []*model.RehearsedExchange, draft *model.Draft, liveReads *bool, id string) (*model.Rehearsal, error) {
	d, err := m.draftFor(ctx, "rehearseMessage", handle, draft)
	if err != nil {
		return nil, err
	}
	return m.rehearseAfter(ctx, handle, id, earlier, rehearsal.Work{Draft: d, LiveReads: is(liveReads), Text: message})
}

// RehearseUserMessage is RehearseMessage for a user who has signed in to the web chat.
func (m mutationResolver) RehearseUserMessage(ctx context.Context, handle, user, message string, earlier []*model.RehearsedExchange, draft *model.Draft, liveReads *bool, id string) (*model.Rehearsal, error) {
	// Nothing else lets an operator call a tool in the name of a user of her choice. An admin could remove the binding.
	if forbidden := callerOf(ctx).lacks("liveReads in the name of a user", RoleAdmin); forbidden != nil && is(liveReads) {
		return nil, forbidden
	}

	d, err := m.draftFor(ctx, "rehearseUserMessage", handle, draft)
	escaped := rehearsal.Customer{User: user}.EscapedUser()
	if err = cmp.Or(err, line("user", escaped, maxRehearsedUser)); err != nil {
		return nil, err
	}

	return m.rehearseAfter(ctx, handle, id, earlier, rehearsal.Work{Draft: d, LiveReads: is(liveReads), Text: message, User: user})
}

// rehearseAfter rehearses the message of w after some earlier ones.
func (m mutationResolver) rehearseAfter(ctx context.Context, handle, id string, earlier []*model.RehearsedExchange, w rehearsal.Work) (*model.Rehearsal, error) {
	switch {
	case strings.TrimSpace(w.Text) == "" || len(w.Text) > maxRehearsedText:
		return nil, model.Badf("text", "write a message of 1 to %d bytes", maxRehearsedText)
	case len(earlier) > maxEarlier:
		return nil, model.Badf("earlier", "at most %d exchanges are taken; leave out the oldest", maxEarlier)
	}
	for _, x := range earlier {
		w.Earlier = append(w.Earlier, rehearsal.Exchange{Text: x.Text, Reply: x.Reply})
	}
	return m.rehearse(ctx, handle, id, w)
}

// rehearse begins the work on the seat's holder, unless it has begun, and waits a little for it.
func (r *resolver) rehearse(ctx context.Context, handle, id string, w rehearsal.Work) (*model.Rehearsal, error) {
	if w.LiveReads { // they are made in the name of past customers
		if forbidden := callerOf(ctx).lacks("liveReads", RoleOperate); forbidden != nil {
			return nil, forbidden
		}
	}
	encoded, err := encodeWork(w)
	if err = cmp.Or(err, line("id", id, maxRehearsalID)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, rehearsalWait+holderTimeout)
	defer cancel()
	report, err := r.poll(ctx, rehearsal.Request{Key: events.DigestAll(principalOf(ctx).ID, id, handle, string(encoded)), Handle: handle, Work: &w})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) { // a dead holder keeps its lease for longer than clients wait
		err = errcode.New(errcode.HolderUnavailable, "the holder of seat %q does not answer; try again in a few seconds", handle)
	}
	if err != nil {
		return nil, err
	}

	return &model.Rehearsal{
		State: model.RehearsalState(report.State), Why: text(report.Why), Message: text(report.Message),
		Before: rehearsedRun(report.Before), After: rehearsedRun(report.After), SameCalls: report.SameCalls, Approximate: orEmpty(report.Approximate),
	}, nil
}

// poll asks the seat's holder until the rehearsal is over, or rehearsalWait has passed.
func (r *resolver) poll(ctx context.Context, q rehearsal.Request) (rehearsal.Report, error) {
	report := rehearsal.Report{State: rehearsal.Running}
	ask, err := r.deps.Rehearsals(ctx, q.Handle)
	if err != nil {
		return report, err
	}
	for pause, began := pollSoon, time.Now(); report.State == rehearsal.Running && time.Since(began) < rehearsalWait; {
		if q.Work == nil && !retry.Sleep(ctx, pause) {
			return report, context.Cause(ctx)
		}
		if report, err = ask(ctx, q); err != nil {
			return report, err
		}
		q.Work, pause = nil, timing.Double(pause, pollSoon, pollLate)
	}
	if report.State == rehearsal.NotBegun { // the holder has no room yet; the pause keeps the caller from spinning
		retry.Sleep(ctx, 5*pollLate)
		report.State = rehearsal.Running
	}
	return report, nil
}

func rehearsedRun(r *rehearsal.Run) *model.RehearsedRun {
	if r == nil {
		return nil
	}
	out := &model.RehearsedRun{Reply: text(r.Reply), Calls: []*model.RehearsedCall{}, Usage: stepUsageOf(r.Usage)}
	for _, c := range r.Calls {
		out.Calls = append(out.Calls, &model.RehearsedCall{Tool: c.Tool, ArgumentsText: c.Args, Fate: model.CallFate(c.Fate), Rule: text(c.Rule)})
	}
	return out
}
