package graph

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/approval"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/refusal"
)

// Among how many of the newest turns newer mail is looked for.
const (
	maxConversationTurns = 20
	maxSeatTurns         = 200 // for a sender without a conversation, whose turns have no index
)

// jobReading converts the jobs of one field of a request, and reads only once what their marks share.
type jobReading struct {
	deps    *Deps
	company company.Company

	summaries map[string]*job.Summary // of approvals, by key; nil before the first mark
	approvals job.Approvals
	inboxes   map[string]inboxSample // by seat
	turns     map[projections.TurnFilter]projections.Page[projections.Completion]
}

// inboxSample is the oldest mail that waits for a seat.
type inboxSample struct {
	mail     []Waiting
	complete bool
}

func (q queryResolver) newJobReading() *jobReading {
	r := &jobReading{deps: q.deps, inboxes: map[string]inboxSample{}, turns: map[projections.TurnFilter]projections.Page[projections.Completion]{}}
	if q.deps.Company != nil {
		r.company, _ = q.deps.Company.Company()
	}
	return r
}

// sees reports whether the caller may see j, of which it needs the seat, the kind, the state and the addressee.
func (r *jobReading) sees(ctx context.Context, j job.Record) bool {
	who := principalOf(ctx)
	return !who.Narrow() || who.MaySee(approval.Rights(r.company, j))
}

// marks returns what whoever decides j should know. Nothing of it is stored, so it cannot be out of date.
func (r *jobReading) marks(ctx context.Context, j job.Record) ([]*model.JobMark, error) {
	marks := []*model.JobMark{}
	if !job.Summarize(j, "").Waits() { // an approved call that is not made yet can still be cancelled
		return marks, nil
	}
	if j.Kind == events.JobApproval {
		var err error
		if marks, err = r.callMarks(ctx, j); err != nil {
			return nil, err
		}
	}
	if approval.ServerChanged(r.company, j) {
		marks = append(marks, &model.JobMark{
			Kind: model.JobMarkKindServerChanged, Text: "the tool's server has changed since the request: an approval makes no call, and the agent is told to ask again",
		})
	}
	switch newest, known := r.newerMail(ctx, j); {
	case !newest.IsZero():
		marks = append(marks, &model.JobMark{Kind: model.JobMarkKindNewerMail, Text: "its conversation has newer mail, at " + markTime(newest) + ": the request may be out of date"})
	case !known:
		marks = append(marks, &model.JobMark{Kind: model.JobMarkKindMailUnchecked, Text: "not all of the seat's mail could be read: its conversation may have newer mail"})
	}
	return marks, nil
}

func markTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func (r *jobReading) callMarks(ctx context.Context, j job.Record) ([]*model.JobMark, error) {
	if r.summaries == nil {
		all, err := r.deps.jobSummaries(ctx)
		if err != nil {
			return nil, err
		}
		r.summaries, r.approvals = map[string]*job.Summary{}, job.NewApprovals(all)
		for _, s := range all {
			if s.Kind == events.JobApproval {
				r.summaries[s.Key] = s
			}
		}
	}
	marks := []*model.JobMark{}
	s := r.summaries[j.Key]
	if s == nil { // newer than the list
		return marks, nil
	}
	add := func(kind model.JobMarkKind, others []*job.Summary, call string) {
		for _, o := range others {
			does := "waits with"
			if o.Outcome == events.JobMade {
				does = "has made"
			} else if o.Made() {
				does = "may have made"
			}
			if !r.sees(ctx, job.Record{Handle: o.Handle, Kind: o.Kind, State: o.State, To: o.To}) { // the warning must stay
				marks = append(marks, &model.JobMark{Kind: kind, Text: fmt.Sprintf("a job that you may not see %s %s", does, call)})
				continue
			}
			marks = append(marks, &model.JobMark{
				Kind: kind, Job: new(o.ID()), Text: fmt.Sprintf("%s of %s, requested at %s, %s %s", o.ID(), o.Handle, markTime(o.Created), does, call),
			})
		}
	}
	made, waiting, similar := r.approvals.Like(s)
	waiting = slices.DeleteFunc(waiting, func(o *job.Summary) bool { // the list has an erased job for some seconds more
		_, err := r.deps.Jobs.Get(ctx, o.Handle, o.ID())
		return refusal.Is(err, refusal.UnknownJob)
	})
	add(model.JobMarkKindSameCallMade, made, "the same call")
	add(model.JobMarkKindSameCallWaits, waiting, "the same call")
	add(model.JobMarkKindSimilarCall, similar, "a call of this tool with other arguments, for the same conversation or schedule")
	return marks, nil
}

// newerMail returns the time of the newest mail that the job's conversation has had since its request, or the zero time.
// known is false if there may be some that was not read. The inbox comes first, since mail moves from it to the ledger.
func (r *jobReading) newerMail(ctx context.Context, j job.Record) (newest time.Time, known bool) {
	if len(j.Mail) == 0 {
		return newest, true
	}
	own := func(id string) bool { // it made the request, or answered a question of the job
		return slices.ContainsFunc(j.Mail, func(m events.JobMail) bool { return !m.Joined && slices.Contains(m.EventIDs, id) })
	}
	ofSender := job.ThreadOf(j).OfSender
	belongs := func(conversation string, from ...string) bool {
		return conversation == j.Conversation || ofSender && conversation == "" && slices.Contains(from, j.Sender)
	}
	inbox := r.inbox(ctx, j.Handle)
	for _, w := range slices.Backward(inbox.mail) {
		if belongs(w.Mail.Conversation, w.Mail.From()) && !own(w.Mail.ID) {
			return w.Message.At, true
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

func (r *jobReading) newestTurns(ctx context.Context, filter projections.TurnFilter, limit int) (projections.Page[projections.Completion], error) {
	page, read := r.turns[filter]
	if read {
		return page, nil
	}
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) (err error) {
		turns, ok := reader.(turnReader)
		if !ok {
			return model.Unavailablef("this read model does not list turns")
		}
		if page, err = turns.Turns(filter, 0, limit); err == nil {
			r.turns[filter] = page
		}
		return err
	})
	return page, err
}

func (r *jobReading) inbox(ctx context.Context, handle string) inboxSample {
	sample, read := r.inboxes[handle]
	if !read && r.deps.Inboxes != nil {
		mail, _, more, _, err := r.deps.Inboxes.Waiting(ctx, handle, 0, maxWaiting)
		sample = inboxSample{mail, err == nil && !more}
		r.inboxes[handle] = sample
	}
	return sample
}
