package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// maxText bounds each text of an explanation, in bytes.
const maxText = 1000

// text returns nil for "".
func text[S ~string](s S) *string {
	if s == "" {
		return nil
	}
	return new(events.Shorten(string(s), maxText))
}

func stamped(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// Explain says what the facts tell, and what they do not.
func Explain(f WorkFacts) TurnExplanation {
	cost, usd := costOf(f)
	x := TurnExplanation{Mail: mailOf(f.Turns[0]), Cost: cost, Answer: answerOf(f), Gaps: gapsOf(f)}
	parents := f.parents()
	from, to := f.listed()
	for i := from; i < to; i++ {
		t := f.Turns[i]
		if i > from && t.neverRan() && t.JobID() != "" && t.Kept == nil { // the mail answered a job's question, and is listed with that job
			continue
		}
		turn := ExplainedTurn{Handle: t.Handle, EventID: t.ID, Parent: text(parents[i]), Attempts: attemptsOf(f, t), Job: f.job(t.Handle, t.JobID())}
		state, why := t.state()
		turn.Outcome, turn.Why = text(state), text(why)
		if t.Running {
			turn.Outcome = new(Running)
		}
		if t.OnRecord() || usd[i] > 0 {
			turn.USD = &usd[i]
		}
		x.Turns = append(x.Turns, turn)
	}
	markMoves(f, x.Turns)
	return x
}

// CallsOf lists the calls of one of the work's turns, whether or not an explanation would list that turn.
func (f WorkFacts) CallsOf(t TurnFacts) (calls []ExplainedCall) {
	for _, a := range attemptsOf(f, t) {
		calls = append(calls, a.Calls...)
	}

	return calls
}

// Listed returns the turns that an explanation lists. They share their memory with Turns.
func (f WorkFacts) Listed() []TurnFacts {
	from, to := f.listed()
	return f.Turns[from:to]
}

func mailOf(t TurnFacts) ExplainedMail {
	m, _ := t.mail()
	if c := t.Completion; c != nil && c.Detail != nil {
		m.Conversation = cmp.Or(m.Conversation, c.Detail.Conversation)
	} else if t.Parked != nil {
		m.Conversation = cmp.Or(m.Conversation, t.Parked.Conversation)
	}
	if _, madeUp := events.JobKey(m.Conversation); madeUp {
		m.Conversation = ""
	}
	if m.Sender+m.Actor+m.Source == "" && t.Origin == (events.MailOrigin{}) && !t.Erased() {
		m.Source = triggerOf(t.ID)
	}
	return ExplainedMail{
		Handle: t.Handle, ID: t.ID, Conversation: text(m.Conversation), Sent: stamped(m.Time), Text: text(outcome.Words(m.Data)),
		Sender: text(cmp.Or(m.Sender, t.Origin.Sender)), Actor: text(cmp.Or(m.Actor, t.Origin.Actor)), Source: text(cmp.Or(m.Source, t.Origin.Source)),
	}
}

// triggerOf returns the schedule, webhook or task that the id of mail from a node names, or "".
func triggerOf(id string) string {
	if task, _, assigned := strings.Cut(id, ".assigned."); assigned {
		return "task:" + task
	}
	if parts := strings.SplitN(id, ":", 3); len(parts) == 3 && (parts[0] == "schedule" || parts[0] == "hook") {
		return parts[0] + ":" + parts[1]
	}
	return ""
}

// Unended reports whether the turn has no end on record: it runs, or its mail waits.
func (t TurnFacts) Unended() bool {
	state, _ := t.state()
	return state == ""
}

// state returns "" if the turn has no end on record. A failed attempt is none, since the mail is tried again.
func (t TurnFacts) state() (_ outcome.State, why string) {
	switch c := t.Completion; {
	case t.Kept != nil:
		return outcome.Waiting, "it is kept for " + t.Job.To + ", who has the conversation"
	case c != nil && c.Detail != nil && c.Detail.Type == events.PersonReplied:
		return outcome.Done, "this is a reply of " + c.Detail.Person + ", a person; no agent ran"
	case c != nil && c.Detail != nil && job.IsReplyID(c.Next):
		return outcome.Done, c.Detail.Person + ", a person, answered it in the agent's place"
	case t.Next().ID != "":
		return outcome.Suspended, ""
	case c != nil:
		return outcome.Of(*c), c.Why
	case t.Parked != nil:
		return outcome.Parked, t.Parked.Reason
	}
	if state := outcome.OfAttempt(t.end()); state != "" && state != outcome.Suspended {
		return state, t.end().Error
	}
	return "", ""
}

// job describes a job from its record, or else from the turn that resumed it. It returns nil for the id "".
func (f WorkFacts) job(handle, id string) *ExplainedJob {
	if id == "" {
		return nil
	}
	out := &ExplainedJob{ID: id}
	for _, t := range f.Turns {
		if j := t.Job; j != nil && j.ID() == id {
			result := cmp.Or(string(j.Outcome), string(j.End))
			if result == "" && j.Approved {
				result = "approved"
			}
			out = &ExplainedJob{
				ID: id, Kind: text(j.Kind), Tool: text(j.Tool), State: text(j.State), Outcome: text(result),
				By: text(j.By), DecidedAt: stamped(j.Decided), Queued: j.Queued, Due: stamped(j.Due),
			}
			if !job.TraitsOf(j.Kind).Unattended {
				out.To = text(j.To)
			}

			return out
		}
		if t.Handle != handle || outcome.JobResumedBy(t.ID) != id {
			continue
		}
		var told struct{ Kind, Tool, Outcome, By string }
		if m, found := t.mail(); found && json.Unmarshal(m.Data, &told) == nil {
			out.Kind, out.Tool, out.Outcome, out.By = text(told.Kind), text(told.Tool), text(told.Outcome), text(told.By)
		}
		if a := t.approval(); a.Job == id {
			out.By = text(a.By)
			out.DecidedAt = stamped(a.At)
		}
	}
	return out
}

// markMoves notes where a seat's attempt has a later epoch than its previous one.
func markMoves(f WorkFacts, turns []ExplainedTurn) {
	previous := map[string]ExplainedAttempt{}
	for _, t := range turns {
		for i, a := range t.Attempts {
			before, ran := previous[t.Handle]
			if ran && before.Epoch >= a.Epoch {
				continue
			}
			if previous[t.Handle] = a; !ran {
				continue
			}
			t.Attempts[i].MovedFrom = before.Node
			if e := f.tenure(t.Handle, uint64(before.Epoch)).Ended; e != nil {
				t.Attempts[i].MoveReason = text(strings.TrimSuffix(strings.ToLower(string(e.End))+": "+e.Reason, ": "))
			}
		}
	}
}

// tenure returns the zero value if the facts lack it.
func (f WorkFacts) tenure(handle string, epoch uint64) projections.Tenure {
	all := f.Tenures[handle]
	if i := slices.IndexFunc(all, func(t projections.Tenure) bool { return t.Epoch == epoch }); i >= 0 {
		return all[i]
	}
	return projections.Tenure{}
}

// costOf returns the cost of the work, and each turn's part of it in dollars. A run or a job that two turns share counts for the first.
func costOf(f WorkFacts) (_ ExplainedCost, usd []float64) {
	var total int64
	cost := ExplainedCost{Complete: !f.More && !f.beginningLost()}
	counted := map[string]bool{}
	for _, t := range f.Turns {
		uses, all := t.uses()
		uses = append(uses, use{t.JobID(), f.Jobs[t.JobID()].Used})
		cost.Complete = cost.Complete && all && !f.sandboxUncounted(t) && !f.lacksColleagues(t)

		var own int64
		for _, u := range uses {
			if counted[u.of] {
				continue
			}
			counted[u.of] = u.of != ""
			cost.Tokens += u.Tokens()
			cost.UnpricedTokens += u.Unpriced
			cost.Complete = cost.Complete && u.Unreported == 0
			own += u.MicroUSD
		}
		total += own
		usd = append(usd, float64(own)/1e6)
	}
	cost.USD = float64(total) / 1e6

	return cost, usd
}

// A use is a part of a cost.
type use struct {
	of string // the run or the job, if this is all that it has used
	events.Usage
}

// uses returns what the turn's attempts have used, and whether each of them has ended on record.
func (t TurnFacts) uses() (uses []use, all bool) {
	unsettled := maps.Clone(t.Unsettled) // those that no other record has yet stood for
	ended := 0
	last, lastIsLost := t.lostEnd()
	for _, a := range t.Attempts {
		end, over := a.End()
		_, charged := t.Unsettled[a.Run]
		switch {
		case over:
			uses = append(uses, use{a.Run, end.Usage})
			delete(unsettled, a.Run)
			ended++
		case charged, lastIsLost && a.Began.Equal(last.Began): // counted below
		default:
			for _, s := range a.Steps {
				uses = append(uses, use{Usage: s.Usage})
			}
		}
	}
	if lastIsLost {
		ended++
		if !slices.Contains(slices.Collect(maps.Values(unsettled)), last.Usage) {
			uses = append(uses, use{Usage: last.Usage})
		}
	}
	for run, used := range unsettled {
		uses = append(uses, use{run, used})
	}

	return uses, t.neverRan() || ended >= max(1, len(t.Attempts), t.attempted())
}

// lostEnd returns what the completion says of the last attempt, and whether the steps lack the end of that. A completion that
// a job has written says nothing.
func (t TurnFacts) lostEnd() (_ *events.TurnDetail, lost bool) {
	c := t.Completion
	if c == nil || c.Detail == nil || c.Detail.Began.IsZero() {
		return nil, false
	}

	return c.Detail, !slices.ContainsFunc(t.Attempts, func(a steps.Attempt) bool {
		_, over := a.End()
		return over && a.Began.Equal(c.Detail.Began)
	})
}

// sandboxUncounted reports whether the turn's job has a sandbox that may have used more than is known.
func (f WorkFacts) sandboxUncounted(t TurnFacts) bool {
	use := f.Jobs[t.JobID()]
	if j := t.Job; j != nil {
		return use.Inexact || use.Launches < j.Sandbox.Launch
	}

	j := f.job(t.Handle, t.JobID())
	isSandbox := j != nil && j.Kind != nil && *j.Kind == string(events.JobSandbox)

	return use.Inexact || (isSandbox && !use.Known)
}

// beginningLost reports whether other work led to the first turn.
func (f WorkFacts) beginningLost() bool {
	first := f.Turns[0]
	chain, root := first.Chain()
	return outcome.JobResumedBy(first.ID) != "" || chain != "" && !root && (first.Completion != nil || first.Parked != nil) // steps do not tell
}

func answerOf(f WorkFacts) (a ExplainedAnswer) {
	last := f.Last()
	if state, _ := last.state(); state != outcome.Waiting && state != "" && last.Next().ID == "" {
		a.Outcome, a.Text = text(state), text(outcome.Words(last.end().Output))
		if c := last.Completion; c != nil {
			a.Text = text(outcome.Words(c.Reply))
			if events.IsSilent(c.Reply) {
				a.Text, a.Delivery = nil, new(Silent)
			}
		}
	}
	for _, t := range f.Turns {
		if t.Job != nil && t.Handle == last.Handle {
			a.To = cmp.Or(a.To, text(t.Job.Baggage.ReplyTo))
			if outcome.OfJob(t.Job.Kind, t.Job.State) == outcome.Failed { // until a person retries it
				a.Outcome = cmp.Or(a.Outcome, text(outcome.Failed))
			}
		}
	}
	switch post := f.Post.(type) {
	case events.ReplyAttempted:
		a.To, a.Delivery = text(post.To), new(PostAttempted)
	case events.ReplyPosted:
		if a.To, a.Delivery, a.Why = text(post.To), new(Posted), text(post.Why); post.Why != "" {
			a.Delivery = new(PostFailed)
		}
	default:
	}
	return a
}

func gapsOf(f WorkFacts) []string {
	gaps := []string{}
	add := func(is bool, format string, args ...any) {
		if gap := fmt.Sprintf(format, args...); is && !slices.Contains(gaps, gap) {
			gaps = append(gaps, gap)
		}
	}
	add(f.beginningLost(), "the turn that began the work is not on record")
	from, to := f.listed()
	for _, t := range f.Turns[from:to] {
		if t.Erased() {
			add(true, "the work of %s was erased: who asked, its texts, calls and jobs, and where the answer went", t.Handle)
			continue
		}
		stepless := t.OnRecord() && len(t.Attempts) == 0 && !t.neverRan()
		state, _ := t.state()
		add(stepless, "the steps of a turn of %s have expired, were erased or were never kept", t.Handle)
		add(!stepless && state != "" && !t.Whole(), "an attempt of %s lacks steps: its node died, or they have expired", t.Handle)
		add(t.OnRecord() && !t.Whole() && t.Forgotten, "the memory of %s does not list a turn's outside calls, so some may be missing", t.Handle)
		add(t.Completion == nil && t.Parked == nil && t.Kept == nil && state != "", "a completion of %s has expired, and the record of its post with it", t.Handle)
		add(t.JobID() != "" && t.Job == nil, "the record of %s has expired or was erased", t.JobID())

		add(slices.ContainsFunc(t.Attempts, lacksVersion), "no version of the program or service is on record for an attempt of %s", t.Handle)
		add(f.sandboxUncounted(t), "a launch of %s still runs, was lost or has not reported what it spent", t.JobID())
	}
	add(f.More, "the work has more turns than are shown or counted")
	add(!f.More && to-from < len(f.Turns), "the work has more turns than are shown; the cost covers all %d", len(f.Turns))

	return gaps
}
