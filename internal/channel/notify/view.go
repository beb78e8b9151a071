package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/visible"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// A View is what a person is shown of one wait. Its texts are as strangers and agents wrote them.
type View struct {
	events.NoticeJob
	Outcome string // what became of it; "" while the person may decide it
	Renewed bool   // the person's earlier link was revoked
	Wrong   bool   // see job.WentWrong
	Pending bool   // its call is approved, and has no outcome yet

	Tool      string // "" for a question
	Title     string // of the call, from approval.Title; may be ""
	Arguments []byte
	Rule      string // that asked for the approval; "" if approve did
	Requester string // whether the customer was verified, and as whom; "" if no rule asks that
	Question  string
	From      string // who wrote the mail that began the work
	Request   string // that mail's text
	Reason    string // what the agent said
	Marks     []outcome.Mark
	Deadline  string

	Conversation *Conversation // nil unless the job gives one to a person

	// Lookups are only for the page, since Slack and mailboxes keep what they are sent. Nil: not recorded.
	Lookups        []job.Lookup
	EarlierLookups int

	change string // of the job's record that this was made from; "" if the job is gone
}

// countWaiting returns how many of the waits the person may still decide.
func countWaiting(views []View) (n int) {
	for _, v := range views {
		if v.Outcome == "" {
			n++
		}
	}
	return n
}

// decidable reports whether the person can end the wait with a button or a one-time link.
func (v View) decidable() bool { return v.Outcome == "" && v.Conversation == nil }

// Heading says who asks for what.
func (v View) Heading() string {
	heading := v.Seat + " has a question"
	switch {
	case v.Conversation != nil:
		heading = v.Conversation.heading(v.Seat)
	case v.Title != "": // it may begin with a stranger's value, which must not begin a line
		heading = v.Seat + " asks: " + v.Title
	case v.Tool != "":
		heading = v.Seat + " asks to call " + v.ToolName()
	case v.Outcome == gone:
		heading = "A job of " + v.Seat
	}
	if v.Reminder && v.Outcome == "" {
		return "Still waiting: " + heading
	}
	return heading
}

// ToolName returns the tool's name in ASCII.
func (v View) ToolName() string {
	return excerpt(visible.Escape(v.Tool, func(r rune) bool { return r > '~' || r < ' ' }), 100)
}

// Recorded reports whether the agent's calls are known.
func (v View) Recorded() bool { return v.Lookups != nil }

func localTime(at time.Time, timezone string) string {
	zone, _ := time.LoadLocation(timezone)
	return at.In(cmp.Or(zone, time.UTC)).Format("Mon 2 Jan 15:04 MST")
}

const gone = "This job has ended."

// outcomeOf tells a person what has become of a wait, or returns "" if she can decide it. j is zero if it is gone.
func outcomeOf(c company.Company, person string, w events.NoticeJob, j job.Record) string {
	by := ""
	if j.By != "" {
		by = " by " + oneLine(j.By)
	}
	answered := j.Sandbox.Launch != w.Launch || !job.LastExchange(j).Answer.IsZero()
	switch {
	case j.Kind == "":
		return gone
	case j.Taking != nil:
		return outcomeOfTaking(c, person, w, j)
	case j.State == events.JobWaiting && !answered:
		if !mayDecide(c, person, approval.Rights(c, j)) {
			return "This is no longer yours to decide."
		}
		return ""
	case j.End == events.JobCancelled && !j.Spent && !answered && j.Outcome != events.JobDenied:
		return "Ended: " + excerpt(oneLine(j.Failure), 200) + "."
	case j.Approved && j.Outcome == events.JobFailed:
		return "Approved" + by + ", but the call has failed."
	case j.Approved && job.WentWrong(j):
		return "Approved" + by + ", but it is not known whether the call was made."
	case j.Approved && !j.Requested.IsZero():
		return "Approved" + by + ", with changed arguments."
	case j.Approved:
		return "Approved" + by + "."
	case answered:
		return "Answered" + by + "."
	case j.Outcome == events.JobDenied && by != "":
		return "Denied" + by + "."
	case j.Outcome == events.JobDenied:
		return "Denied: " + oneLine(j.Why) + "."
	case j.Outcome == events.JobFailed:
		return "Failed: " + excerpt(oneLine(j.Why), 200) + "."
	}
	return gone
}

// record reads the job of a wait. It is zero if the job is gone.
func (s *Service) record(ctx context.Context, w events.NoticeJob) (job.Record, error) {
	j, err := s.Jobs.Get(ctx, w.Seat, w.Job)
	if errcode.Is(err, errcode.UnknownJob) {
		return job.Record{}, nil
	}
	return j, err
}

// views reads waits as they are now.
func (s *Service) views(ctx context.Context, c company.Company, person string, waits []events.NoticeJob) ([]View, error) {
	views, records := make([]View, len(waits)), make([]job.Record, len(waits))
	explainer := s.Explainer(person)
	for i, w := range waits {
		j, err := s.record(ctx, w)
		if err == nil {
			views[i], err = s.view(ctx, c, explainer, person, w, j)
		}
		if err != nil {
			return nil, err
		}
		records[i] = j
	}
	for i, j := range records { // last, because marks may use up the time, and a view can do without them
		if views[i].decidable() {
			views[i].Marks = marksOf(ctx, explainer, j)
		}
	}
	return views, nil
}

func (s *Service) view(ctx context.Context, c company.Company, explainer Explainer, person string, w events.NoticeJob, j job.Record) (v View, err error) {
	v = View{NoticeJob: w, Outcome: outcomeOf(c, person, w, j), Wrong: job.WentWrong(j), Pending: j.Approved && j.Outcome == "" && job.Open(j), Tool: j.Tool, change: j.Change}
	if j.Taking != nil {
		return s.viewOfTaking(ctx, c, explainer, v, j)
	}
	load := func(data events.JobData) []byte {
		loaded, failed := s.Jobs.Load(ctx, j, data)
		err = cmp.Or(err, failed)
		return loaded
	}
	v.Arguments = load(j.Args)
	v.Title = approval.Title(c, j, v.Arguments)
	for _, x := range j.Exchanges {
		if x.Launch == w.Launch {
			v.Question = string(load(x.Question))
		}
	}
	if v.Outcome != "" && errors.Is(err, events.ErrNotFound) {
		err = nil // an outcome needs no more
	}
	if v.Outcome != "" || err != nil {
		return v, err
	}
	if role, _ := c.Role(j.Handle); role.DecideWithin > 0 {
		v.Deadline = localTime(job.Deadline(j, role.DecideWithin), c.Timezone)
	}
	v.Rule, v.Requester = j.Rule, requesterOf(c, j)
	b, err := explainer.Background(ctx, j)
	v.From = writer(b.Sender, b.SenderName)
	v.Request, v.Reason, v.Lookups, v.EarlierLookups = b.Message, b.Reason, b.Lookups, b.EarlierLookups
	return v, err
}

// writer names who wrote some mail. The name is the sender's own choice, so it comes last.
func writer(sender, name string) string {
	if name == "" {
		return sender
	}
	return strings.TrimSpace(fmt.Sprintf("%s %q", sender, name))
}

// requesterOf names the verified user of a job. That there is none is worth saying only where rules tell users apart.
func requesterOf(c company.Company, j job.Record) string {
	switch who := j.Baggage.Requester; {
	case who.User != "":
		return fmt.Sprintf("verified by %s as the user %q", who.Issuer, who.User)
	case c.UsesRequester():
		return "not verified"
	}
	return ""
}

// marksOf returns the warnings about a job that waits. If they cannot be read, it warns of that.
func marksOf(ctx context.Context, explainer Explainer, j job.Record) (all []outcome.Mark) {
	marks, err := explainer.Marks(ctx, j)
	if err == nil {
		return marks
	}
	if j.Why != "" && j.Kind == events.JobApproval { // the one mark that the job itself keeps
		all = append(all, outcome.Mark{Text: j.Why, At: approval.TimeTried(j.Why)})
	}
	return append(all, outcome.Mark{Text: "repeats and newer mail could not be looked for"})
}
