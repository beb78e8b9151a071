package repository

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

// This file reads from the fleet what a seat has to do for its issues, and has done.

// maxStatusMail bounds the waiting mail that one poll reads. An issue whose mail lies behind that is shown as queued only later.
const maxStatusMail = 200

// StatusDeps are what the pollers need for status comments. Without a Router there are none.
type StatusDeps struct {
	Router     *channel.Router
	Inbox      func(ctx context.Context, handle string, limit int) (oldest []events.Mail, complete bool)
	Paused     func(handle string) bool
	Gauges     func(handle string) ([]budget.Gauge, error)
	Statements func(context.Context, budget.Query) ([]budget.Statement, error)
}

// readWork returns the work on each issue whose status may have to change. Without the key, only a comment that has begun may.
func (p *poller) readWork(ctx context.Context) map[int]*issueWork {
	work := map[int]*issueWork{}
	for issue, is := range p.statuses.issues {
		if is.unfinished() {
			work[issue] = new(issueWork)
		}
	}
	if p.Status.Router == nil || (!p.repo.Status && len(work) == 0) {
		return nil
	}

	// Mail is settled only once its job is stored, so the inbox comes first.
	mail, complete := p.Status.Inbox(ctx, p.seat, maxStatusMail)
	jobs := slices.SortedFunc(slices.Values(p.Records.Jobs(p.seat)), func(a, b *job.Record) int { return a.Created.Compare(b.Created) })
	p.addWork(work, jobs, mail)

	uses := p.readUses(ctx, work)
	why := p.whyWait(jobs)
	for issue, w := range work {
		w.uses = uses
		w.mailUnknown = !complete
		w.wanted = p.watches[issue] != nil && !p.watches[issue].unwanted
		w.why = cmp.Or(w.why, why)
	}

	return work
}

// addWork adds the jobs and the waiting mail to their issues.
func (p *poller) addWork(work map[int]*issueWork, jobs []*job.Record, mail []events.Mail) {
	issueOf := func(replyTo string) (_ int, shown bool) {
		at, ok := parseAddress(replyTo)
		if !ok || !at.isIn(*p.repo) {
			return 0, false
		}
		if p.repo.Status && work[at.issue] == nil {
			work[at.issue] = new(issueWork)
		}

		return at.issue, work[at.issue] != nil
	}

	for _, j := range jobs {
		switch issue, shown := issueOf(j.Baggage.ReplyTo); {
		case !shown:
		case j.Kind == events.JobSandbox:
			work[issue].jobs = append(work[issue].jobs, j)
		case j.Kind == events.JobConversation && job.Open(*j):
			work[issue].why = "a person has taken over"
		}
	}

	for _, m := range mail {
		issue, shown := issueOf(m.Baggage.ReplyTo)
		if !shown || !strings.HasPrefix(m.ID, prefix) {
			continue
		}

		stopped := p.watches[issue] != nil && p.watches[issue].stop.endsAll(m.ID)
		hasJob := slices.ContainsFunc(work[issue].jobs, func(j *job.Record) bool { return job.Names(j, m.ID) })
		if !stopped && !hasJob {
			work[issue].mail = true
		}
	}
}

// readUses returns what the jobs have used, by their ids.
func (p *poller) readUses(ctx context.Context, work map[int]*issueWork) map[string]budget.JobUse {
	var refs []budget.JobRef
	for _, w := range work {
		for _, j := range w.jobs {
			refs = append(refs, budget.JobRef{Seat: p.seat, ID: j.ID()})
		}
	}
	if len(refs) == 0 { // such a query would ask for the whole company's use
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, statusTimeout/2) // which leaves time to edit the states
	defer cancel()
	statements, _ := p.Status.Statements(ctx, budget.Query{Jobs: refs}) // without them, the comments keep their costs

	uses := map[string]budget.JobUse{}
	for i, s := range statements {
		uses[refs[i].ID] = s.Job
	}

	return uses
}

// whyWait says why the seat begins no new work, as far as that is known.
func (p *poller) whyWait(jobs []*job.Record) string {
	gauges, _ := p.Status.Gauges(p.seat) // without them, no cap is named
	role, _ := p.Company().Role(p.seat)
	holding := slices.DeleteFunc(slices.Clone(jobs), func(j *job.Record) bool { return !job.Holds(*j) })

	switch {
	case p.Status.Paused(p.seat):
		return "the agent is paused"
	case budget.Binding(gauges) != nil:
		return "a spending cap is reached"
	case len(holding) >= role.MaxTurns() && slices.ContainsFunc(holding, func(j *job.Record) bool { return job.Runs(*j) }):
		return "the agent is busy with other work"
	}

	return ""
}
