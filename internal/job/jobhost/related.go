package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	nameWithdraw = "withdraw"

	maxOpenShown  = 20      // jobs of which a turn is told
	maxValueShown = 2 << 10 // bytes of their arguments, questions and briefs
)

// thread returns the thread of the turn's work.
func (a *attempt) thread() job.Thread {
	t, schedule := a.turn, ""
	switch {
	case a.due != nil:
		schedule = job.ThreadOf(a.due.j).Schedule
	case a.continues != nil:
		schedule = job.ThreadOf(*a.continues).Schedule
	default:
		schedule = events.ScheduleOf(t.Events[0].ID)
	}
	return job.NewThread(t.Baggage.Scope, t.Conversation(), schedule)
}

// seen returns j with the scope to compare with the turn's. A turn in the shared memory sees every job without one, as it
// reads all rows without one.
func (a *attempt) seen(j job.Record) job.Record {
	if a.turn.Baggage.Scope == "" {
		return j
	}

	return a.withScope(j)
}

// related returns the other jobs of the turn's thread, oldest first.
func (a *attempt) related() (found []*job.Record) {
	c, thread := a.Company(), a.thread()
	for _, j := range a.jobs() {
		other := !job.TraitsOf(j.Kind).Hidden && j.Taking == nil && (a.due == nil || j.Key != a.due.j.Key)
		if other && thread.Shares(job.ThreadOf(a.seen(*j))) && mayReach(c, *j, a.turn.Baggage) {
			found = append(found, j)
		}
	}
	slices.SortStableFunc(found, func(x, y *job.Record) int { return x.Created.Compare(y.Created) })
	return found
}

// describe returns what the agent reads of those jobs that are open.
func (a *attempt) describe(ctx context.Context, c company.Company, jobs []*job.Record) (shown []runner.OpenJob) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j *job.Record) bool { return !job.Open(*j) })
	for _, j := range jobs[max(0, len(jobs)-maxOpenShown):] {
		text := func(v events.JobData) string {
			data, err := a.reader().Load(ctx, *j, v)
			if err != nil {
				return "(it could not be read)"
			}
			return events.Shorten(string(data), maxValueShown)
		}
		o := runner.OpenJob{
			ID: j.ID(), Kind: j.Kind, State: j.State, To: approval.Decider(c, *j), Created: j.Created, Due: j.Due,
			Tool: j.Tool, Question: text(job.LastExchange(*j).Question), Brief: text(j.Brief),
		}
		if job.TraitsOf(j.Kind).Unattended { // nobody decides
			o.To = ""
		}
		if len(j.Asks) > 0 {
			o.Question = text(j.Asks[0].Question)
		}
		if args := text(j.Args); json.Valid([]byte(args)) {
			o.Args = json.RawMessage(args)
		} else if args != "" {
			o.Args, _ = plainjson.Marshal(args) // a string always encodes
		}
		shown = append(shown, o)
	}
	return shown
}

// repeated returns the open job of the thread that has the request j already, or nil. A program's repeats are meant:
// it reads open_jobs, and may rely on a job of its own.
func (a *attempt) repeated(j job.Record, text string) *job.Record {
	if !a.turn.Rewords {
		return nil
	}
	j.Args = job.Text(text)
	c, call := a.Company(), approval.CallOf(j)
	for _, other := range a.related() {
		if other.Kind != j.Kind || !job.Joinable(*other, a.turn.Baggage.ReplyTo) || !mayShare(c, *other, a.turn.Baggage) {
			continue
		}

		kind := job.TraitsOf(j.Kind)
		sameCall := kind.Judged && approval.Covers(*other, call) && !approval.ServerChanged(c, *other)
		if sameCall || kind.Repeats != nil && kind.Repeats(*other, j, text) {
			return other
		}
	}
	return nil
}

// mayShare reports whether the requester of some mail lets it join or continue the work of j.
func mayShare(c company.Company, j job.Record, mail events.Baggage) bool {
	return j.Baggage.Requester == mail.Requester || !c.UsesRequester()
}

// mayReach reports whether the requester of some mail lets it see, answer or withdraw j. The job of a verified user is hers alone.
func mayReach(c company.Company, j job.Record, mail events.Baggage) bool {
	return j.Baggage.Requester.User == "" || mayShare(c, j, mail)
}

// awaitsApproval reports whether a job of the seat is yet to make the call. Then it is not made a second way, even if
// a revision has freed the tool since.
func (a *attempt) awaitsApproval(name string, raw json.RawMessage) bool {
	return slices.ContainsFunc(a.jobs(), func(j *job.Record) bool {
		forAnother := j.Rule != "" && j.Baggage.Requester != a.turn.Baggage.Requester // the rule may be about who asks
		if j.Tool != name || forAnother || !job.Summarize(*j, "").Waits() {
			return false
		}
		args, _ := unambiguous(raw) // if it cannot be read, it is no job's
		return approval.Covers(*j, approval.CallOf(job.Record{Kind: j.Kind, Tool: name, Args: events.JobData{Bytes: args}}))
	})
}

// joiners is what an agent that resumes is told of the later turns that repeated its request.
type joiners struct {
	Events []runner.TriggerEvent `json:"events"`
	Calls  []tool.Past           `json:"calls,omitempty"`
}

var errJoinedTooLate = errors.New("the job that the turn repeated has just ended, or is being resumed")

// resuming reports whether a turn is resuming the job now. Mail of one schedule or sender may run beside that turn.
func (s *seat) resuming(key string) (is bool) {
	s.track(key, func(t *tracked) { is = t.resumes })
	return is
}

// join makes the turn's mail wait for the job that it repeated.
func (a *attempt) join(ctx context.Context, e turn.TurnEnd) error {
	s, key := a.save(e), a.requested.Key
	data, err := plainjson.Marshal(joiners{newest(slices.Concat(s.Events, s.Results)), s.Calls})
	if err != nil {
		return err
	}
	mail := events.JobMail{EventIDs: e.Completion.EventIDs, Attempts: a.turn.Attempt, Digests: e.Completion.DigestsByID, Context: events.JobData{Bytes: data}}
	a.releases = append(a.releases, a.occupy(key))
	_, err = a.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		switch {
		case job.Names(&j, mail.EventIDs[0]):
			return j, false, nil
		case j.Kind == "" || !job.Open(j) || a.resuming(key):
			return j, false, errJoinedTooLate
		}
		j.Baggage.ReplyFor = cmp.Or(j.Baggage.ReplyFor, a.turn.Baggage.ReplyFor)
		j.Baggage.Requester = j.Baggage.Join(a.turn.Baggage).Requester
		return job.Join(j, mail, a.turn.Questions, a.turn.Baggage.ReplyTo), true, nil
	})
	if err != nil {
		return err
	}
	return a.endPrevious(ctx, a.get(key))
}

// restoreJoiners reads what j keeps of the turns that joined it.
func (a *attempt) restoreJoiners(ctx context.Context, j job.Record) error {
	for _, m := range j.Mail {
		if m.Context.IsZero() {
			continue
		}
		var one joiners
		data, err := a.reader().Load(ctx, j, m.Context)
		if err == nil {
			err = json.Unmarshal(data, &one)
		}
		if err != nil {
			return err
		}
		a.later = joiners{newest(append(a.later.Events, one.Events...)), tool.Shown(append(a.later.Calls, one.Calls...))}
	}
	return nil
}

// madeBefore warns whoever decides if this work has made the requested call without approval, or may have, perhaps in
// other words.
func (a *attempt) madeBefore(name string, e turn.TurnEnd) string {
	open := slices.DeleteFunc(a.withoutOthers(a.doubt.Open), isLost)
	if a.doubt.Only && a.runsAgain(e) && len(open) > 1 { // one of them may have been made in place of this call
		return approval.MayRepeat(open)
	}

	calls, same := slices.Concat(a.turn.Before, e.Calls), tool.SameCall(name, json.RawMessage(a.text))
	if r := a.turn.Resume; r != nil {
		calls = slices.Concat(r.Calls, calls)
	}
	for _, p := range slices.Backward(calls) {
		if p.Outcome == events.CallFailed && len(open) > 0 { // a reworded call may have succeeded since
			continue
		}
		if cmp.Or(p.Same, tool.SameCall(p.Tool, p.Args)) == same {
			return approval.TriedBefore(p.At, p.Outcome)
		}

		lostTry := isLost(p) && p.Tool == name && p.Outcome != events.CallFailed
		if lostTry && p.Resembles(json.RawMessage(a.text)) { // which does not prove that this very call was made
			return approval.TriedBefore(p.At, events.CallUnknown)
		}
	}

	if len(open) > 0 {
		return approval.MayRepeat(open)
	}

	return a.calledBeforeRestore(name)
}

type withdrawArgs struct {
	Job string `json:"job" jsonschema:"id of the open job"`
	Why string `json:"why,omitempty" jsonschema:"for the person who was to decide"`
}

func (a *attempt) withdrawTool() tool.Tool {
	const does = "Takes back one of this conversation's open jobs, such as a call that waits for approval and is no longer wanted. It will not be made."
	return tool.New(nameWithdraw, does, false, func(ctx context.Context, _ tool.Call, args withdrawArgs) (any, error) {
		named, err := a.withdrawable(args)
		if err != nil {
			return nil, err
		}
		_, err = a.update(ctx, named.Key, func(j job.Record) (job.Record, bool, error) {
			if j.Kind == "" {
				return j, false, tool.Refuse(nameWithdraw, "job: %s has ended", args.Job)
			}
			if a.resuming(j.Key) {
				return j, false, tool.Refuse(nameWithdraw, "job: it is too late, another turn is working on the result of %s", args.Job)
			}
			return job.Withdraw(j, args.Why, a.turn.Baggage.ReplyTo, utcNow())
		})
		return withdrawn(args), err
	})
}

// withdrawable returns the job that a call of withdraw names, if it belongs to the turn's thread.
func (a *attempt) withdrawable(args withdrawArgs) (*job.Record, error) {
	related := a.related()
	i := slices.IndexFunc(related, func(j *job.Record) bool { return j.ID() == args.Job })
	if i < 0 {
		return nil, tool.Refuse(nameWithdraw, "job: %.80q is not a job of this conversation; give the id of one of its open jobs", args.Job)
	}
	return related[i], nil
}

func withdrawn(args withdrawArgs) map[string]string {
	return map[string]string{"id": args.Job, "end": string(events.JobCancelled)}
}
