// Package jobinfo reads what a person should know who decides a job: its warnings, and what led to it. The API and the
// notices to the staff both ask it.
package jobinfo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// Among how much of a seat's mail newer mail is looked for.
const (
	maxWaiting           = 100 // the oldest; each is a read of the log's leader
	maxConversationTurns = 20  // the newest
	maxSeatTurns         = 200 // for a sender without a conversation, whose turns have no index
)

// A Reader tells whoever decides a job what they should know. It reads only once what the marks of several jobs share,
// so it serves one request, on one goroutine.
type Reader struct {
	Who     identity.Principal
	Company company.Company
	View    func(context.Context, func(projections.Reader) error) error
	Jobs    Jobs
	// Inbox returns the oldest mail that waits for a seat, and whether that is all. It may be nil.
	Inbox func(ctx context.Context, handle string, limit int) (mail []outcome.WaitingMail, complete bool)
	// Records is nil if turns are not recorded.
	Records Records
	// Memories may be nil. Earlier calls are then not known.
	Memories Memories
	// Now says which period of a total is the current one. If it is nil, totals are not known.
	Now func() time.Time

	summaries map[string]*job.Summary // of approvals, by key; nil before the first mark
	approvals job.Approvals
	inboxes   map[string]inboxSample // by seat
	turns     map[projections.TurnFilter]projections.Page[projections.Completion]

	soFarSpent time.Duration // of soFarTimeout
	silent     []string      // seats whose holders have not answered
}

// Jobs reads the fleet's jobs, as graph.Jobs does.
type Jobs interface {
	Get(ctx context.Context, handle, id string) (job.Record, error)
	Summaries(ctx context.Context) ([]*job.Summary, error)
	Load(ctx context.Context, j job.Record, v events.JobData) ([]byte, error)
	Background(ctx context.Context, j job.Record) (request, reason string, _ error)
	Total(ctx context.Context, handle, key string) (events.TotalCounted, error)
}

type inboxSample struct {
	mail     []outcome.WaitingMail
	complete bool
}

// Sees reports whether the reader may see j, of which it needs the seat, the kind, the state and the addressee.
func (r *Reader) Sees(j job.Record) bool {
	return !r.Who.Narrow() || r.Who.MaySee(approval.Rights(r.Company, j))
}

// MarkTexts returns the texts of each job's marks.
func (r *Reader) MarkTexts(ctx context.Context, jobs []job.Record) ([][]string, error) {
	texts := make([][]string, len(jobs))
	for i, j := range jobs {
		marks, err := r.Marks(ctx, j)
		if err != nil {
			return texts, err
		}
		for _, m := range marks {
			texts[i] = append(texts[i], m.Text)
		}
	}
	return texts, nil
}

// Marks returns the warnings for the person who decides j. They are computed on each call. NewerMail is missing for mail
// that has left the inbox while the view still lacks its completion.
func (r *Reader) Marks(ctx context.Context, j job.Record) (marks []outcome.Mark, err error) {
	if !job.Summarize(j, "").Waits() { // an approved call that is not made yet can still be cancelled
		return nil, nil
	}
	if job.TraitsOf(j.Kind).Judged {
		if marks, err = r.callMarks(ctx, j); err != nil {
			return nil, err
		}
		if j.State == events.JobWaiting && !j.ApproveAfter.IsZero() {
			marks = slices.Insert(marks, 0, outcome.Mark{Kind: outcome.SameCallMade, Text: job.TooEarly(j), At: j.ApproveAfter})
		}
		if j.State == events.JobWaiting && j.Why != "" { // its own work has tried the call, or the job was restored
			marks = slices.Insert(marks, 0, outcome.Mark{Kind: outcome.SameCallMade, Text: j.Why, At: approval.TimeTried(j.Why)})
		}
	}
	if approval.ServerChanged(r.Company, j) {
		marks = append(marks, outcome.Mark{
			Kind: outcome.ServerChanged, Text: "the tool's server has changed since the request: an approval makes no call, and the agent is told to ask again",
		})
	}
	switch newest, known := r.newerMail(ctx, j); {
	case !newest.IsZero():
		marks = append(marks, outcome.Mark{Kind: outcome.NewerMail, At: newest, Text: "its conversation has newer mail, at " + markTime(newest) + ": the request may be out of date"})
	case !known:
		marks = append(marks, outcome.Mark{Kind: outcome.MailUnchecked, Text: "not all of the seat's mail could be read: its conversation may have newer mail"})
	}
	return marks, nil
}

func markTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func (r *Reader) callMarks(ctx context.Context, j job.Record) (marks []outcome.Mark, _ error) {
	if r.summaries == nil {
		all, err := r.Jobs.Summaries(ctx)
		if err != nil {
			return nil, err
		}
		r.summaries, r.approvals = map[string]*job.Summary{}, job.NewApprovals(all)
		for _, s := range all {
			if job.TraitsOf(s.Kind).Judged {
				r.summaries[s.Key] = s
			}
		}
	}
	s := r.summaries[j.Key]
	if s == nil { // newer than the list
		return nil, nil
	}
	add := func(kind outcome.MarkKind, others []*job.Summary, call string) {
		for _, o := range others {
			does := "waits with"
			if o.Outcome == events.JobMade {
				does = "has made"
			} else if o.Made() {
				does = "may have made"
			}
			call := call
			if kind != outcome.SimilarCall && o.Call != s.Call {
				call += ", as its approver changed it"
			}
			if !r.Sees(o.Record()) { // the warning must stay
				marks = append(marks, outcome.Mark{Kind: kind, Text: fmt.Sprintf("a job that you may not see %s %s", does, call)})
				continue
			}
			marks = append(marks, outcome.Mark{
				Kind: kind, Job: o.ID(), At: o.Created, Text: fmt.Sprintf("%s of %s, requested at %s, %s %s", o.ID(), o.Handle, markTime(o.Created), does, call),
			})
		}
	}
	made, waiting, similar := r.approvals.Like(s)
	waiting = slices.DeleteFunc(waiting, func(o *job.Summary) bool { // the list has an erased job for some seconds more
		_, err := r.Jobs.Get(ctx, o.Handle, o.ID())
		return errcode.Is(err, errcode.UnknownJob)
	})
	add(outcome.SameCallMade, made, "the same call")
	add(outcome.SameCallWaits, waiting, "the same call")
	add(outcome.SimilarCall, similar, "a call of this tool with other arguments, for the same conversation or schedule")
	return marks, nil
}

// newerMail returns the time of the newest mail that the job's conversation has had since its request, or the zero time.
// known is false if there may be some that was not read. The inbox comes first, since mail moves from it to the ledger.
func (r *Reader) newerMail(ctx context.Context, j job.Record) (newest time.Time, known bool) {
	if len(j.Mail) == 0 {
		return newest, true
	}
	own := func(id string) bool { // it made the request, or answered a question of the job
		return slices.ContainsFunc(j.Mail, func(m events.JobMail) bool { return !m.Joined && slices.Contains(m.EventIDs, id) })
	}
	if r.inboxes == nil {
		r.inboxes, r.turns = map[string]inboxSample{}, map[projections.TurnFilter]projections.Page[projections.Completion]{}
	}
	ofSender := job.ThreadOf(j).OfSender
	belongs := func(conversation string, from ...string) bool {
		return conversation == j.Conversation || ofSender && conversation == "" && slices.Contains(from, j.Sender)
	}
	inbox := r.inbox(ctx, j.Handle)
	for _, w := range slices.Backward(inbox.mail) {
		if belongs(w.Conversation, w.From()) && !own(w.ID) {
			return w.At, true
		}
	}
	filter, limit := projections.TurnFilter{Handle: j.Handle, Conversation: j.Conversation}, maxConversationTurns
	if ofSender {
		filter.Conversation, limit = "", maxSeatTurns
	}
	page, err := r.newestTurns(ctx, filter, limit)
	for _, c := range page.Items {
		if c.At.Before(cmp.Or(j.Mail[0].Sent, j.Created)) {
			page.More = false
			break
		}
		if d := c.Detail; d != nil && d.Type != events.JobFinished && belongs(d.Conversation, d.From...) && !own(c.EventID) {
			return c.At, true
		}
	}
	// Mail cannot be meant for a conversation that only the job has, so a long inbox hides none.
	return newest, err == nil && !page.More && (inbox.complete || j.Conversation == j.ID() && !ofSender)
}

func (r *Reader) newestTurns(ctx context.Context, filter projections.TurnFilter, limit int) (projections.Page[projections.Completion], error) {
	page, read := r.turns[filter]
	if read {
		return page, nil
	}
	err := r.View(ctx, func(reader projections.Reader) (err error) {
		if page, err = reader.Turns(filter, 0, limit); err == nil {
			r.turns[filter] = page
		}
		return err
	})
	return page, err
}

func (r *Reader) inbox(ctx context.Context, handle string) inboxSample {
	sample, read := r.inboxes[handle]
	if !read && r.Inbox != nil {
		sample.mail, sample.complete = r.Inbox(ctx, handle, maxWaiting)
		r.inboxes[handle] = sample
	}
	return sample
}
