package job

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Verb is what a person does to a job.
type Verb string

// The verbs.
const (
	Answer  Verb = "answer"
	Approve Verb = "approve"
	Deny    Verb = "deny"
	Cancel  Verb = "cancel"
	Retry   Verb = "retry"
	// Change approves the call with the arguments in Decision.Text. It is not a field of an approval, because a holder that
	// did not know the field would make the unchanged call.
	Change Verb = "change"
)

func (v Verb) act() identity.Act {
	switch v {
	case Answer:
		return identity.Answer
	case Cancel, Retry:
		return identity.Manage
	default:
		return identity.Judge
	}
}

// Decision is a person's decision about a job. Nodes send it to each other.
type Decision struct {
	ID     string `json:"id"`
	Verb   Verb   `json:"verb"`
	Text   string `json:"text,omitempty"`
	Launch int    `json:"launch,omitempty"` // whose question is answered; 0 for the newest
	By     string `json:"by"`               // the name of the token
	Admin  bool   `json:"admin,omitempty"`
	Named  bool   `json:"named,omitempty"` // By may decide only the jobs that name it, and not those for any operator
	Reason string `json:"reason,omitempty"`
	DryRun bool   `json:"dry_run,omitempty"`
	// ByNotice says that it was made through a notice, which may be older than the job's warning.
	ByNotice bool `json:"by_notice,omitempty"`
	// Deputies are those of the job's seat. Each node that checks the decision sets them from its own revision.
	Deputies []string `json:"-"`
	// Revision is that revision, if the job's record is to name it.
	Revision uint64 `json:"-"`
}

// KeepsReason reports whether the job stores the reason for such a decision.
func (v Verb) KeepsReason() bool { return v == Deny || v == Cancel }

// Access returns the role with which d is made.
func (d Decision) Access() identity.Access {
	switch {
	case d.Admin:
		return identity.Admin
	case d.Named:
		return identity.Decide
	}
	return identity.Operate // the API has refused lesser roles
}

// Decide applies d to j. The first decision wins, and repeating it changes nothing. inFlight says whether an
// attempt at resuming j is under way. Every error is a refusal.
func Decide(j Record, d Decision, inFlight bool, now time.Time) (_ Record, changed bool, err error) {
	who := identity.OfToken(d.By, d.Access())
	if !who.MayDecide(d.Verb.act(), identity.Job{Seat: j.Handle, Decider: j.To, Deputies: d.Deputies}) {
		if j.To == "" {
			return j, false, errcode.New(errcode.NotYours, "%s is for an operator to decide", j.ID())
		}
		return j, false, errcode.New(errcode.NotYours, "%s is for %s to decide: use a token named %s, or an admin token", j.ID(), j.To, j.To)
	}
	if j.Taking != nil && d.Verb.act() != identity.Manage {
		return j, false, errcode.New(errcode.WrongState, "%s is a conversation: answer in the console, or with `tenure conversation reply`", j.ID())
	}
	switch d.Verb {
	case Answer:
		return answer(j, d, now)
	case Approve, Change, Deny:
		return judge(j, d, now)
	case Cancel:
		return cancel(j, d, inFlight, now)
	case Retry:
		if j.State == events.JobStuck {
			j.Retried, j.Failure = true, ""
			return Ready(j, now), true, nil
		}
		if TimerNeedsRetry(j) { // it may be due in months, when nobody remembers the restore
			j.Retried = true
			return j, true, nil
		}
		if j.Retried && (j.State != events.JobEnded || j.End == events.JobCompleted) {
			return j, false, nil
		}
		return j, false, wrongState(j, whyNoRetry(j))
	default:
		return j, false, errcode.New(errcode.BadArguments, "%q is not a decision about a job", d.Verb)
	}
}

func wrongState(j Record, hint string) error {
	return errcode.New(errcode.WrongState, "%s (%s) is %s: %s", j.ID(), j.Kind, strings.ToUpper(string(j.State)), hint)
}

func answer(j Record, d Decision, now time.Time) (Record, bool, error) {
	switch {
	case TraitsOf(j.Kind).Judged:
		return j, false, wrongState(j, "it takes approve or deny, not an answer")
	case j.Kind == events.JobQuestions:
		return j, false, wrongState(j, "only the seats that it has asked can answer it")
	case strings.TrimSpace(d.Text) == "":
		return j, false, errcode.New(errcode.BadArguments, "the answer is empty")
	case len(d.Text) > MaxText:
		return j, false, errcode.New(errcode.BadArguments, "the answer has %d bytes, and the limit is %d", len(d.Text), MaxText)
	case strings.ContainsRune(d.Text, 0): // it becomes an environment variable
		return j, false, errcode.New(errcode.BadArguments, "the answer contains a NUL character")
	case j.Kind == events.JobTimer && j.State == events.JobWaiting:
		return interrupt(j, d, now), true, nil
	}
	i := len(j.Exchanges) - 1
	for i >= 0 && d.Launch != 0 && j.Exchanges[i].Launch > d.Launch {
		i--
	}
	switch {
	case i >= 0 && Equal(j.Exchanges[i].Answer, d.Text):
		return j, false, nil
	case i >= 0 && !j.Exchanges[i].Answer.IsZero():
		return j, false, errcode.New(errcode.AlreadyDecided, "the question of %s already has another answer; see `tenure job show %[1]s`", j.ID())
	case i < 0 || j.State != events.JobWaiting:
		return j, false, wrongState(j, "it has no open question")
	case TraitsOf(j.Kind).Launches && d.Launch > j.Sandbox.Launch:
		return j, false, wrongState(j, "its open question is from an earlier launch")
	}
	j.Exchanges = slices.Clone(j.Exchanges)
	j.Exchanges[i].Answer = Text(d.Text)
	j.Exchanges[i].By, j.By = d.By, d.By
	if TraitsOf(j.Kind).Asks {
		j.Outcome = events.JobAnswered
	}
	return Ready(j, now), true, nil
}

func judge(j Record, d Decision, now time.Time) (Record, bool, error) {
	denied, wasChanged := j.Outcome == events.JobDenied, !j.Requested.IsZero()
	sameArgs := d.Verb == Approve && !wasChanged || d.Verb == Change && Equal(j.Args, d.Text)
	switch {
	case j.Approved && sameArgs, denied && d.Verb == Deny:
		return j, false, nil
	case j.Approved && (wasChanged || d.Verb == Change):
		return j, false, errcode.New(errcode.AlreadyDecided, "%s has already approved %s, with other arguments; see `tenure job show %[2]s`", j.By, j.ID())
	case j.Approved:
		return j, false, errcode.New(errcode.AlreadyDecided, "%s has already approved %s", j.By, j.ID())
	case denied && j.By == "":
		return j, false, errcode.New(errcode.AlreadyDecided, "%s is denied: %s", j.ID(), j.Why)
	case denied:
		return j, false, errcode.New(errcode.AlreadyDecided, "%s has already denied %s", j.By, j.ID())
	case j.End == events.JobCancelled:
		return j, false, wrongState(j, "it does not wait for an approval: "+j.Failure)
	case !TraitsOf(j.Kind).Judged || j.State != events.JobWaiting:
		return j, false, wrongState(j, "it does not wait for an approval")
	case d.Verb != Deny && now.Before(j.ApproveAfter):
		return j, false, wrongState(j, TooEarly(j))
	case d.Verb == Change && !ValidArgs(d.Text):
		return j, false, errcode.New(errcode.BadArguments, "the arguments must be a JSON object of at most %d bytes", MaxText)
	}
	j.By, j.Approved = d.By, d.Verb != Deny
	if d.Verb == Change && !sameArgs {
		j.Requested, j.Args = j.Args, Text(d.Text)
	}
	if d.Revision > 0 {
		j.Authority = events.JobAuthority{Revision: d.Revision, Access: d.Access().String()}
	}
	j.Decided = now
	if !j.Approved {
		j.Outcome, j.Why = events.JobDenied, events.Shorten(d.Reason, maxWhy)
	}
	if j.Approved && !d.ByNotice { // in spite of the warning of a restore, so the lost fleet has not gone on
		j.Restored = time.Time{}
	}

	return Ready(j, now), true, nil
}

// TooEarly tells the person who decides j why it takes no approval before ApproveAfter.
func TooEarly(j Record) string {
	return "you can approve only after " + j.ApproveAfter.UTC().Format(time.RFC3339) +
		", because an interrupted call can take effect until then; a check from before that time may miss it"
}

func cancel(j Record, d Decision, inFlight bool, now time.Time) (Record, bool, error) {
	switch {
	case j.End == events.JobCancelled:
		return j, false, nil
	case j.State == events.JobEnded:
		return j, false, wrongState(j, "there is nothing left to cancel")
	case j.State == events.JobResuming && inFlight:
		return j, false, errcode.New(errcode.TurnRunning, "the agent is resuming from %s; end that turn with `tenure seat stop %s`", j.ID(), j.Handle)
	}
	j.By = cmp.Or(j.By, d.By)
	return End(j, events.JobCancelled, WhyCancelled(d.By, d.Reason), now), true, nil
}

// AnsweredBy reports whether the mail at seq, written by a human role, can answer j.
func AnsweredBy(j Record, m events.Mail, seq uint64, human string, deputies ...string) bool {
	return j.State == events.JobWaiting && len(j.Exchanges) > 0 && seq > j.AnswerAfter &&
		m.Conversation == j.Conversation && identity.OfHuman(human).MayDecide(identity.Answer, identity.Job{Seat: j.Handle, Decider: j.To, Deputies: deputies})
}

// AnswerByMail answers j with the mail's text, or else its JSON, and consumes the mail. If a token sent the mail, the
// answer is recorded as that token's, because it only claims to speak for the human.
func AnswerByMail(j Record, m events.Mail, human string, now time.Time) (Record, error) {
	var data struct{ Text string }
	if json.Unmarshal(m.Data, &data) != nil || strings.TrimSpace(data.Text) == "" {
		data.Text = string(m.Data)
	}
	j.Mail = append(slices.Clip(j.Mail), events.JobMail{EventIDs: []string{m.ID}, Attachments: m.Attachments})
	j, changed, err := answer(j, Decision{Text: data.Text, By: cmp.Or(m.Actor, human)}, now)
	if err == nil && changed {
		j.Exchanges[len(j.Exchanges)-1].By = human // an erasure of her must find what a token has sent in her name
	}

	return j, err
}

// ValidArgs reports whether text is a JSON object that a job can keep as the arguments of its call.
func ValidArgs(text string) bool {
	return len(text) <= MaxText && strings.HasPrefix(text, "{") && events.ValidData([]byte(text)) == nil
}
