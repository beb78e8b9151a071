package graph

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/approval"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/projections"
)

// maxNewerTurns is among how many of a conversation's newest turns newer mail is looked for.
const maxNewerTurns = 20

// jobReading converts the jobs of one field of a request, and reads only once what their marks share.
type jobReading struct {
	deps    *Deps
	company company.Company

	summaries map[string]*job.Summary // of approvals, by key; nil before the first mark
	approvals job.Approvals
	inboxes   map[string]inboxSample // by seat
}

// inboxSample is the oldest mail that waits for a seat.
type inboxSample struct {
	mail     []Waiting
	complete bool
}

func (q queryResolver) newJobReading() *jobReading {
	r := &jobReading{deps: q.deps, inboxes: map[string]inboxSample{}}
	if q.deps.Company != nil {
		r.company, _ = q.deps.Company.Company()
	}
	return r
}

// marks returns what whoever decides j should know. Nothing of it is stored, so it cannot be out of date.
func (r *jobReading) marks(ctx context.Context, j job.Record) ([]*model.JobMark, error) {
	marks := []*model.JobMark{}
	if j.State != events.JobWaiting {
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
			marks = append(marks, &model.JobMark{
				Kind: kind, Job: new(o.ID()), Text: fmt.Sprintf("%s of %s, requested at %s, %s %s", o.ID(), o.Handle, markTime(o.Created), does, call),
			})
		}
	}
	made, waiting, similar := r.approvals.Like(s)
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
	own := func(id string) bool { return slices.Contains(j.Mail[0].EventIDs, id) }
	answered := func(id string) bool { // it is part of the job
		return slices.ContainsFunc(j.Mail[1:], func(m events.JobMail) bool { return !m.Joined && slices.Contains(m.EventIDs, id) })
	}
	inbox := r.inbox(ctx, j.Handle)
	for _, w := range slices.Backward(inbox.mail) {
		if w.Mail.Conversation == j.Conversation && !own(w.Mail.ID) && !answered(w.Mail.ID) {
			return w.Message.At, true
		}
	}
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) error {
		turns, ok := reader.(turnReader)
		if !ok {
			return model.Unavailablef("this read model does not list turns")
		}
		page, err := turns.Turns(projections.TurnFilter{Handle: j.Handle, Conversation: j.Conversation}, 0, maxNewerTurns)
		for _, c := range page.Items {
			if own(c.EventID) || answered(c.EventID) || c.At.Before(j.Created) {
				break
			}
			if c.Detail.Type != events.JobFinished {
				newest = c.At
				break
			}
		}
		return err
	})
	// Mail cannot be meant for a conversation that only the job has, so a long inbox hides none.
	return newest, err == nil && (inbox.complete || j.Conversation == j.ID())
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
