package graph

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	jobrules "github.com/seat-tenure/tenure/internal/agent/tool/rules"
)

// CheckCall says what a seat's rules would do with a call.
func (q queryResolver) CheckCall(ctx context.Context, handle, name, arguments string, requester *model.RequesterInput) (*model.CallCheck, error) {
	if q.deps.Rules == nil {
		return nil, model.Unavailablef("only running nodes know a seat's tools and totals")
	}
	question, err := questionOf(handle, name, arguments, requester)
	if err != nil {
		return nil, err
	}
	if err := q.addressed(ctx, handle); err != nil {
		return nil, err
	}
	answer, unanswered := q.deps.Rules(ctx, question)
	o := answer.Outlook
	if unanswered != nil {
		c, _ := q.deps.Company.Company()
		role, known := c.Role(handle)
		if !known { // without the role, every call would seem allowed
			return nil, model.Unavailablef("this node does not have the revision with seat %q yet", handle)
		}
		o = jobrules.ForeseeUnheld(c, role, jobrules.Call{Tool: name, Args: json.RawMessage(arguments), Requester: question.Requester, At: q.deps.present()})
	}
	out := &model.CallCheck{
		Verdict: model.CallVerdict(o.Fate), Rule: text(o.Rule), Reason: text(o.Reason), ArgumentsText: o.Args,
		Totals: []*model.CheckedTotal{}, HolderAnswered: unanswered == nil,
	}
	for _, t := range o.Totals {
		out.Totals = append(out.Totals, &model.CheckedTotal{Counted: t.Counted, Adds: t.Adds, Limit: t.Limit, Until: t.Until})
	}
	return out, nil
}

// questionOf checks the arguments of checkCall. A user without an issuer is one of the seat's own web chat.
func questionOf(handle, name, arguments string, who *model.RequesterInput) (q jobrules.Question, _ error) {
	q = jobrules.Question{Handle: handle, Tool: name, Args: strings.TrimSpace(arguments)}
	if err := line("tool", name, maxText); err != nil {
		return q, err
	}
	if !approval.Possible(approval.Entry(name)) {
		return q, model.Badf("tool", "rules cover only SERVER__TOOL, send, ask, add_task and update_task")
	}
	if !job.ValidArgs(q.Args) {
		return q, model.Badf("arguments", `write a JSON object of at most %d bytes, such as {"amount": 50}`, job.MaxText)
	}
	if who == nil {
		return q, nil
	}
	r := &q.Requester
	for into, given := range map[*string]*string{&r.Sender: who.Sender, &r.Channel: who.Channel, &r.User: who.User, &r.Issuer: who.Issuer} {
		if given == nil {
			continue
		}
		if err := line("requester", *given, maxConversation); err != nil {
			return q, err
		}
		*into = *given
	}
	switch {
	case r.User == "" && r.Issuer != "":
		return q, model.Badf("requester", "only a verified user has an issuer; name the user too")
	case r.User != "" && r.Issuer == "":
		r.Issuer = events.WebIssuer(handle)
	}
	return q, nil
}

// WithheldTools asks the seat's holder, if the seat binds arguments.
func (s seatResolver) WithheldTools(ctx context.Context, seat *model.Seat) ([]*model.WithheldTool, error) {
	out := []*model.WithheldTool{}
	c, found := s.deps.Company.Company()
	if role, _ := c.Role(seat.Handle); found && len(role.Bind) == 0 {
		return out, nil
	}
	if s.deps.Rules == nil || seat.Epoch == nil {
		return nil, nil
	}
	answer, err := s.deps.Rules(ctx, jobrules.Question{Handle: seat.Handle})
	if err != nil {
		return nil, nil //nolint:nilerr // null says that it is not known
	}
	for _, w := range answer.Withheld {
		out = append(out, &model.WithheldTool{Tool: w.Tool, Argument: w.Argument})
	}
	return out, nil
}

func requesterOf(r events.Requester) *model.Requester {
	if r == (events.Requester{}) {
		return nil
	}
	return &model.Requester{Sender: text(r.Sender), Channel: text(r.Channel), User: text(r.User), Issuer: text(r.Issuer)}
}
