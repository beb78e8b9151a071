package graph

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/job/jobinfo"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

func (d *Deps) jobReader(who identity.Principal, view func(context.Context, func(projections.Reader) error) error) *jobinfo.Reader {
	r := &jobinfo.Reader{Who: who, View: view, Jobs: d.Jobs, Records: d.Records, Memories: d.Memories}
	if d.Now != nil {
		r.Now = d.present
	}
	if d.Company != nil {
		r.Company, _ = d.Company.Company()
	}
	if d.Inboxes != nil {
		r.Inbox = func(ctx context.Context, handle string, limit int) (mail []outcome.WaitingMail, complete bool) {
			return d.mailAfter(ctx, handle, 0, limit)
		}
	}

	return r
}

func marksOf(marks []outcome.Mark) []*model.JobMark {
	out := make([]*model.JobMark, len(marks))
	for i, m := range marks {
		out[i] = &model.JobMark{Kind: model.JobMarkKind(m.Kind), Job: text(m.Job), Text: m.Text}
	}
	return out
}

func backgroundOf(b job.Background, s job.SoFar) *model.JobBackground {
	out := &model.JobBackground{
		Sender: text(b.Sender), SenderName: text(b.SenderName), Message: text(b.Message), Reason: text(b.Reason), EarlierLookups: b.EarlierLookups,
		Totals: totalsOf(s.Totals), EarlierCalls: earlierCallsOf(s.EarlierCalls), MoreEarlierCalls: s.MoreEarlierCalls,
	}
	if b.Lookups != nil {
		out.Lookups = make([]*model.JobLookup, len(b.Lookups))
	}
	for i, l := range b.Lookups {
		out.Lookups[i] = &model.JobLookup{Tool: l.Tool, Arguments: text(l.Arguments), Result: text(l.Result), Failed: l.Failed, Cut: l.Cut, Withheld: l.Withheld}
	}

	return out
}

// soFarIfSelected reads totals and earlier calls only for a query that asks for them.
func soFarIfSelected(ctx context.Context, r *jobinfo.Reader, j job.Record, path string) job.SoFar {
	for _, field := range []string{"totals", "earlierCalls", "moreEarlierCalls"} {
		if selects(ctx, path+"background."+field) {
			return r.SoFar(ctx, j)
		}
	}
	return job.SoFar{}
}

func totalsOf(totals []job.Total) []*model.JobTotal {
	if totals == nil {
		return nil
	}
	out := make([]*model.JobTotal, len(totals))
	for i, t := range totals {
		out[i] = &model.JobTotal{Used: t.Used, Limit: t.Limit, Text: t.String()}
	}
	return out
}

func earlierCallsOf(calls []job.EarlierCall) []*model.JobEarlierCall {
	if calls == nil {
		return nil
	}
	out := make([]*model.JobEarlierCall, len(calls))
	for i, c := range calls {
		out[i] = &model.JobEarlierCall{At: c.At, Arguments: text(c.Arguments), Outcome: c.Outcome}
	}
	return out
}
