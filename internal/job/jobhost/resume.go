package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

// maxValue bounds the result of an approved call, which must fit the agent's first line.
const maxValue = 512 << 10

// attempt implements turn.JobAttempt. The turn makes the calls that ask for a job one at a time.
type attempt struct {
	*seat
	turn      *turn.Turn
	began     company.Company // at Open; it has the seat
	revision  uint64          // of began
	schemas   map[string]any  // of the turn's tools by name, with their bound arguments
	due       *dueJob         // that the turn resumes
	continues *job.Record     // the continuation of the turn's mail
	approved  []tool.Past     // the call, if this attempt made it
	later     joiners         // turns that joined due
	requested *job.Record
	reserved  string   // the key of the job for which it has room
	joins     bool     // requested is a job that was open already
	text      string   // its brief, question or arguments
	releases  []func() // see occupy

	doubt   turn.Doubt       // about the call that requested is for
	repeats jobstore.Repeats // of the job that the turn resumes or continues
	waits   int              // how often the work has called wait

	lostCalls lostcalls.Calls // of the seat; see readLost
	lostKey   []byte          // of their digests
}

type caller = func(name string, args json.RawMessage) (tool.Past, error)

// Begin implements turn.Jobs.
func (h *Host) Begin(t *turn.Turn) turn.JobAttempt { return &attempt{seat: h.of(t.Seat), turn: t} }

// Resume implements turn.DueJob.
func (d *dueJob) Resume(t *turn.Turn) turn.JobAttempt { return &attempt{seat: d.seat, turn: t, due: d} }

func (a *attempt) Open(ctx context.Context, call caller) (err error) {
	c, revision := a.newest()
	role, known := c.Role(a.handle())
	if !known { // without the role, nothing would need approval
		return fmt.Errorf("the company has no seat %q any more", a.handle())
	}
	a.revision = revision
	a.began, a.schemas = c, schemasOf(a.turn.Tools)
	// Before the resume, which would spend an approval on a tool that is missing.
	if err := unmatched(role, a.turn.Tools); err != nil { // a revision or a server has changed since the seat came up
		a.Worker.GiveBack(a.handle())
		return &runner.WaitError{Until: time.Now().Add(maxBackoff), Why: err.Error()}
	}
	if err := a.readLost(ctx); err != nil {
		return err
	}

	a.offerQuestions(c, role)
	if a.due != nil {
		err = a.resume(ctx, call)
	} else {
		a.continues = continuationOf(a.jobs(), a.turn.Events[0].ID)
	}
	if a.continues != nil {
		a.markResuming(a.continues.Key)
	}
	if a.mayContinue(c) {
		if err = a.restore(ctx, *a.continues); errors.Is(err, events.ErrNotFound) {
			err = nil // the answer is still worth a turn
		}
	}
	if err != nil {
		return err
	}

	a.recallLost()
	a.brief(ctx, c, role)

	return nil
}

// brief gives the turn the tools that ask for jobs, and tells it of those that are open.
func (a *attempt) brief(ctx context.Context, c company.Company, role company.Role) {
	related := a.related()
	a.turn.Tools = a.tools(c, role, len(related) > 0)
	a.turn.OpenJobs = a.describe(ctx, c, related)
}

// mayContinue reports whether the turn gets the context that was kept for its mail. A sender chooses the mail's id.
func (a *attempt) mayContinue(c company.Company) bool {
	return a.continues != nil && a.seen(*a.continues).Baggage.Scope == a.turn.Baggage.Scope && mayShare(c, *a.continues, a.turn.Baggage)
}

// restore gives the turn the context that j keeps.
func (a *attempt) restore(ctx context.Context, j job.Record) error {
	if j.Taking != nil && j.Context.IsZero() { // the customer asked for a person, and no turn did
		return nil
	}
	var s jobstore.Context
	data, err := a.reader().Load(ctx, j, j.Context)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	if err != nil {
		return err
	}

	if j.Baggage.Scope == a.turn.Baggage.Scope { // messages from the shared memory may quote other customers
		s.Messages = s.Conversation
	}
	a.turn.Resume, a.repeats = &s.Resume, s.Repeats
	a.waits = s.Waits
	a.turn.Open = s.Repeats.Calls()
	a.turn.Wording = s.Repeats.Wording

	return nil
}

// markResuming notes, until the attempt is closed, that it goes on from the job with that key.
func (a *attempt) markResuming(key string) {
	a.track(key, func(t *tracked) { t.resumes = true })
	a.releases = append(a.releases, func() { a.track(key, func(t *tracked) { t.resumes = false }) })
}

// resume claims the job for this attempt, settles its approved call, and tells the turn the outcome.
func (a *attempt) resume(ctx context.Context, call caller) error {
	key := a.due.j.Key
	a.markResuming(key)
	a.releases = append(a.releases, a.occupy(key))
	if err := a.yieldToSuccessor(ctx, a.due.j); err != nil {
		return err
	}

	a.completeMail(ctx, a.get(key))
	if err := a.concludeUnsent(ctx, a.get(key)); err != nil {
		return err
	}

	args, unread := a.reader().Load(ctx, a.due.j, a.due.j.Args)
	unread = cmp.Or(unread, a.restore(ctx, a.due.j), a.restoreJoiners(ctx, a.due.j))
	var calls, joined bool
	current, err := a.due.change(ctx, func(j job.Record) job.Record {
		if calls, joined = false, job.JoinedSince(a.due.j, j); joined {
			return j
		}
		if approval.ServerChanged(a.Company(), j) {
			j = job.Void(j, "the call was not made, because the tool's server has changed since it was requested; call it again for a new approval")
		}
		j, calls = job.Resume(j, a.due.seq, a.turn.Attempt, unread == nil, utcNow())
		return j
	})
	if err == nil && !current {
		return turn.ErrJobEnded
	}
	if err == nil && joined { // the turn would not know of that mail, nor answer who sent it
		return &runner.WaitError{Why: "another turn has just joined " + a.due.ID(), Harmless: true}
	}
	if err == nil && errors.Is(unread, events.ErrNotFound) { // a replica may lag, but 25 attempts would take hours
		why := "what the work goes on from is missing: " + unread.Error()
		return &runner.WaitError{Why: why, Until: time.Now().Add(maxBackoff), Harmless: true, Alone: true, Limit: runner.MaxCuts}
	}
	if err = cmp.Or(err, unread); err != nil {
		return err
	}
	if j := a.get(key); calls || j.Spent && j.Outcome == "" {
		past := recorded(a.turn.Before, j.Tool, args)
		if calls {
			if past, err = call(j.Tool, args); err != nil {
				return a.keepApproval(ctx, err)
			}
		}
		past = a.noteApproved(j, past, calls)
		if _, err := a.due.change(ctx, func(j job.Record) job.Record { return job.Called(j, past.Outcome, past.Value, past.Why) }); err != nil {
			return err
		}
	}

	return a.tell(ctx, a.get(key), args)
}

// tell gives the turn what became of j, whose call has args if it is an approval.
func (a *attempt) tell(ctx context.Context, j job.Record, args json.RawMessage) error {
	var value json.RawMessage
	var err error
	if a.repeats.Requested != "" {
		if value, err = a.reader().Load(ctx, j, j.Result); err != nil {
			return err
		}
		a.turn.Wording, a.turn.Open = reopen(a.repeats, j, args, value)
	}
	if tool.Asks(j.Tool) && tool.StartedJob(value) && a.requested == nil { // the attempt that made the call has not stored that job
		if _, err := a.requestQuestions(ctx, j.Tool, args); err != nil {
			return err
		}
	}

	event := &a.turn.Events[0]
	event.Attachments = a.laterFiles(j)
	if event.Data, err = a.outcome(ctx, j); err != nil {
		return err
	}
	a.turn.Rerun, err = a.rerunAfter(ctx, j, event.Data)

	return err
}

// noteApproved returns what j keeps of its approved call. If this attempt has made the call, the work's later turns are told of it.
func (a *attempt) noteApproved(j job.Record, past tool.Past, madeNow bool) tool.Past {
	if past.Outcome == events.CallMade && (len(past.Value) > maxValue || events.ValidData(past.Value) != nil) {
		past.Value, past.Why = nil, "the call was made, but its result was too large to keep"
	}
	switch {
	case !madeNow || past.Outcome == events.CallRefused:
	case tool.Asks(j.Tool): // there it ends the turn, as a question does; the answer resumes the agent
		a.turn.Before = append(a.turn.Before, past)
	default:
		a.approved = []tool.Past{past}
	}
	return past
}

// completeMail records the mail of j in the ledger, so that no resume overtakes the mail that waits for it. Another turn that still
// works on the job writes its own completion first. If the ledger fails, the resume goes on (K3), and the effects stay owed.
func (a *attempt) completeMail(ctx context.Context, j job.Record) {
	const (
		patience = 15 * time.Second // longer than turn.electionFor, the time during which a turn retries its own completion
		pause    = 10 * time.Millisecond
	)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, e := range job.Owed(j) {
		if e.Kind != job.Complete {
			continue
		}
		for ctx.Err() == nil && a.shared(j.Key) {
			retry.Sleep(ctx, pause)
		}
		err := ctx.Err()
		if err == nil {
			err = a.perform(ctx, j, e)
		}
		if err == nil {
			continue
		}
		if !errors.Is(ctx.Err(), context.Canceled) && !errors.Is(err, runner.ErrFenced) {
			a.log(j).Warn("job_effect_delayed", "effect", e.Kind, "err", logsafe.Own(a.log(j), err))
		}
		return
	}
}

// shared reports whether another turn works on the job that this one occupies.
func (a *attempt) shared(key string) (is bool) {
	a.track(key, func(t *tracked) { is = t.busy > 1 })
	return is
}

// recorded returns what the records of earlier attempts say of a call.
func recorded(before []tool.Past, name string, args json.RawMessage) tool.Past {
	same := tool.SameCall(name, args)
	if i := slices.IndexFunc(before, func(p tool.Past) bool { return p.Same == same }); i >= 0 {
		return before[i]
	}
	return tool.Past{Outcome: events.CallUnknown}
}

// outcome returns the data of the event with which the agent resumes.
func (a *attempt) outcome(ctx context.Context, j job.Record) (_ json.RawMessage, err error) {
	load := func(v events.JobData) json.RawMessage {
		data, failed := a.reader().Load(ctx, j, v)
		err = cmp.Or(err, failed)
		return data
	}
	result := job.TraitsOf(j.Kind).Result
	if result == nil {
		return nil, unknownKind(j)
	}

	data := result(j, load)
	maps.Copy(data, map[string]any{"job": j.ID(), "kind": j.Kind, "outcome": j.Outcome})
	if j.Why != "" {
		data["why"] = j.Why
	}
	if a.repeats.Doubted && j.Outcome == events.JobDenied && !j.Decided.IsZero() && !tool.Asks(j.Tool) { // an expired approval proves nothing
		data["note"] = repeatNote
	}
	if len(a.later.Events) > 0 {
		data["joined"] = a.later
	}
	if err != nil {
		return nil, err
	}
	return plainjson.Marshal(data)
}

// laterFiles returns the files of the mail that answered or joined j, which come with the event that resumes it. It
// takes them out of a.later, which the agent gets as that event's data.
func (a *attempt) laterFiles(j job.Record) (files []events.Attachment) {
	for _, m := range j.Mail {
		files = append(files, m.Attachments...)
	}
	for i := range a.later.Events {
		files, a.later.Events[i].Attachments = append(files, a.later.Events[i].Attachments...), nil
	}
	return files
}
