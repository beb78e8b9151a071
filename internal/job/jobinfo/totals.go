package jobinfo

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// soFarTimeout is for all jobs of a request together. The search of one long conversation can take thousands of reads.
const soFarTimeout = time.Second

var periods = map[string]string{"day": "today", "week": "this week", "month": "this month"}

// SoFar returns the totals and the earlier calls of an approval. What it cannot read in time is not known.
func (r *Reader) SoFar(ctx context.Context, j job.Record) (s job.SoFar) {
	if !job.TraitsOf(j.Kind).Judged {
		return s
	}
	ctx, cancel := context.WithTimeout(ctx, soFarTimeout-r.soFarSpent)
	defer cancel()

	began := time.Now()
	s.Totals = r.totals(ctx, j)
	s.EarlierCalls, s.MoreEarlierCalls = r.earlierCalls(ctx, j)
	r.soFarSpent += time.Since(began)

	return s
}

// totals returns those that an approval's call would count for if it were made now, or nil if they are not known.
func (r *Reader) totals(ctx context.Context, j job.Record) []job.Total {
	role, known := r.Company.Role(j.Handle)
	if !known || r.Now == nil {
		return nil
	}
	args, err := r.Jobs.Load(ctx, j, j.Args)
	if err != nil {
		return nil
	}

	all := []job.Total{}
	call := rules.Call{Tool: j.Tool, Args: args, Requester: j.Baggage.Requester, At: r.Now()}
	for _, l := range rules.Limits(r.Company, role, call) {
		counted, err := r.Jobs.Total(ctx, j.Handle, l.Charge.Key)
		outlook := rules.OutlookOf(l.Charge, counted)
		if err != nil {
			outlook.Counted = nil
		}

		rule := role.Rules[l.Rule]
		all = append(all, job.Total{
			Of: cmp.Or(rule.Total.Of, "calls"), Period: periods[l.Window.String()], Whose: whose(*rule.Total, call.Requester),
			Used: outlook.Counted, Adds: outlook.Adds, Limit: outlook.Limit,
			Rule: fmt.Sprintf("rules[%d]", l.Rule), Denies: rule.Then == company.Deny, Unevaluated: l.Unevaluated,
		})
	}

	return all
}

// whose says whose calls a total adds up.
func whose(t company.Total, who events.Requester) string {
	switch {
	case !t.PerUser:
		return "the seat"
	case who.User == "":
		return "all who are not verified"
	}
	return "this user"
}
