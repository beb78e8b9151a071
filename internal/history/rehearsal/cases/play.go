package cases

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// Approved is the fate of a call that has waited for approval, and was then made.
const Approved rehearsal.Fate = "APPROVED"

// Played is what came of playing a case once.
type Played struct {
	Turns    []rehearsal.Report // one for each message, with all that followed on decisions; up to the first that did not end well
	Failures []Failure
}

// A player plays a case once.
type player struct {
	Case
	conversation *rehearsal.Conversation
	script       *Script
	reports      []rehearsal.Report
	approving    bool // the next call that takes a result may be the one that was just approved
}

// Play has a seat that Fit has returned hold the conversation.
func (c Case) Play(ctx context.Context, seat rehearsal.Seat) Played {
	p := player{Case: c, conversation: seat.Converse(c.Customer), script: c.Script()}
	for _, x := range c.Earlier {
		if r := p.conversation.Said(ctx, rehearsal.Message{Text: x.Say, At: c.Time}, x.Reply); r.State != rehearsal.Done {
			return Played{Failures: []Failure{{Check: CheckTurn, Message: "an earlier exchange could not be added: " + r.Why}}}
		}
	}
	for i := range c.Turns {
		p.reports = append(p.reports, p.conversation.Say(ctx, p.message(i)))
		p.decide(ctx, i)
		if p.reports[i].State != rehearsal.Done {
			break
		}
	}
	return Played{p.reports, c.Judge(p.reports)}
}

func (p *player) message(turn int) rehearsal.Message {
	t := p.Turns[turn]
	m := rehearsal.Message{Text: t.Say, At: p.Time}
	m.Results = func(name string, args json.RawMessage) (rehearsal.Result, bool) {
		r, ok := p.script.Take(turn, name, argsOf(args))
		if p.approving {
			p.markApproved(name, args, ok)
		}
		p.approving = false
		return r.answer(), ok
	}
	if t.Documents != nil {
		m.Documents = func(context.Context, string, []json.RawMessage) (json.RawMessage, error) {
			return plainjson.Marshal(t.Documents)
		}
	}
	return m
}

// decide has the person decide the jobs that wait after a message, and adds what follows to that message's report.
func (p *player) decide(ctx context.Context, turn int) {
	report := &p.reports[turn]
	for decided := 0; report.State == rehearsal.Done; decided++ {
		d := p.Turns[turn].Person.about(p.conversation.Waiting())
		if d.Verb == "" {
			return
		}
		if decided == maxDecided {
			report.State, report.Why = rehearsal.Failed, fmt.Sprintf("the model still waits for a person after %d decisions", maxDecided)
			return
		}
		p.approving = d.Verb == job.Approve
		next, err := p.conversation.Decide(ctx, d, p.message(turn))
		p.approving = false
		if err != nil {
			report.State, report.Why = rehearsal.Failed, "the decision was refused: "+err.Error()
			return
		}
		report.State, report.Why, report.After = next.State, next.Why, joined(report.After, next.After)
	}
}

func (p Person) about(kind events.JobKind) job.Decision {
	switch kind {
	case events.JobApproval:
		return p.Approval
	case events.JobQuestion:
		return p.Answer
	default:
		return job.Decision{}
	}
}

// markApproved changes the fate of the newest such call that waits. The turn that makes an approved call does not list it.
func (p *player) markApproved(name string, args json.RawMessage, hasResult bool) {
	fate := Approved
	if !hasResult && ofServer(name) { // a built-in tool that writes needs none
		fate = rehearsal.NoResult
	}
	made := tool.SameCall(name, argsOf(args))
	for _, r := range slices.Backward(p.reports) {
		for i, call := range slices.Backward(r.After.Calls) {
			if call.Fate == rehearsal.NeedsApproval && tool.SameCall(call.Tool, argsOf(json.RawMessage(call.Args))) == made {
				r.After.Calls[i].Fate = fate
				return
			}
		}
	}
}

func joined(a, b *rehearsal.Run) *rehearsal.Run {
	return &rehearsal.Run{
		Reply: strings.TrimSpace(a.Reply + "\n" + b.Reply), Calls: slices.Concat(a.Calls, b.Calls), Usage: budget.Sum(a.Usage, b.Usage),
	}
}

// argsOf returns a call's arguments if they are an object, and else an empty one.
func argsOf(args json.RawMessage) json.RawMessage {
	if members(args) == nil {
		return json.RawMessage(`{}`)
	}
	return args
}
