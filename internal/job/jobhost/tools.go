package jobhost

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	nameRunSandbox = "run_sandbox"
	stopNow        = "Stop now: this turn is over, and a new one brings the result. Your reply is handed to it as resume.state."
)

// ApprovalRequired begins the error of a call that waits for a person. Records of turns keep it, so its words must stay.
const ApprovalRequired = "approval required"

type sandboxArgs struct {
	Brief string `json:"brief" jsonschema:"the task, with all that is needed to do it"`
}

type escalateArgs struct {
	Reason string `json:"reason" jsonschema:"what the person needs to know, in a sentence or two"`
}

func always(json.RawMessage) bool { return true }

// tools returns the turn's tools with those that ask for jobs. hasJobs says whether its conversation has had any.
func (a *attempt) tools(c company.Company, role company.Role, hasJobs bool) []tool.Tool {
	needed := func(t tool.Tool) func(json.RawMessage) bool {
		return func(args json.RawMessage) bool {
			now, current, _ := a.inForce()
			return approval.Needed(now, current, t.Name, args) || a.awaitsApproval(t.Name, args)
		}
	}
	tools := a.offered(role)
	for i, t := range tools {
		switch {
		case t.Name == tool.NameAsk:
			tools[i] = a.ask(c, t, needed(t))
		case t.Name == tool.NameAskAll: // nobody is asked to approve a call that the fleet cannot make yet
			tools[i] = a.leveled(tool.Suspending(t, needed(t), a.askApproval(t)))
		case approval.Possible(t.Name) || t.Recorded(): // any call that acts may be a repeat
			tools[i] = tool.Suspending(t, needed(t), a.askApproval(t))
		}
	}
	if role.Sandbox != nil {
		tools = append(tools, a.runSandbox(role))
	}
	if c.Offers(role, tool.NameWait) {
		tools = append(tools, a.wait())
	}
	if role.EscalateTo != "" {
		tools = append(tools, a.escalate(role))
	}
	// In a chat the tools never change, since they precede all else in a provider's cache.
	if (hasJobs || role.Runner.Model.Style == company.StyleChat) && c.Offers(role, nameWithdraw) {
		tools = append(tools, a.withdrawTool())
	}
	return tools
}

func (a *attempt) runSandbox(role company.Role) tool.Tool {
	const does = "Hands a long task to the seat's sandbox command, and ends this turn. The result comes in a turn of its own."
	t := tool.New(nameRunSandbox, does, true, func(ctx context.Context, _ tool.Call, args sandboxArgs) (any, error) {
		if err := a.CanRun(*role.Sandbox); err != nil {
			return nil, tool.Refuse(nameRunSandbox, "%w", err)
		}
		return a.request(ctx, nameRunSandbox, "brief", args.Brief, job.Record{Kind: events.JobSandbox, To: role.Supervisor, Spec: role.Sandbox})
	})
	return tool.Suspending(t, always, t)
}

func (a *attempt) escalate(role company.Role) tool.Tool {
	const does = "Hands this conversation to a person, and ends this turn. Use it when the customer asks for a person, or you cannot help. " +
		"The customer is told that a person will answer."
	t := tool.New(tool.NameEscalate, does, true, func(ctx context.Context, _ tool.Call, args escalateArgs) (any, error) {
		if a.due != nil && a.due.j.Taking != nil { // or the two would go round without the customer
			return nil, tool.Refuse(tool.NameEscalate, "no person has answered just now: reply to the customer yourself")
		}
		if a.count(job.Taken) >= job.MaxOpen {
			return nil, tool.Refuse(tool.NameEscalate, "people have too many conversations already: finish with what you know")
		}
		reason := cmp.Or(strings.TrimSpace(args.Reason), "The agent gave no reason.")
		return a.request(ctx, tool.NameEscalate, "reason", reason, job.Record{Kind: events.JobConversation, To: role.EscalateTo})
	})
	return tool.Suspending(t, always, t)
}

// ask returns the tool ask, which suspends on a question to a person, and on one to a seat that needs approval.
func (a *attempt) ask(c company.Company, ask tool.Tool, needsApproval func(json.RawMessage) bool) tool.Tool {
	toHuman := func(raw json.RawMessage) bool {
		var args tool.Question
		_ = json.Unmarshal(raw, &args) // either tool refuses what it cannot read
		role, ok := c.Role(args.To)
		return ok && role.Kind == company.Human
	}
	askPerson := tool.New(ask.Name, "", true, func(ctx context.Context, _ tool.Call, args tool.Question) (any, error) {
		return a.request(ctx, ask.Name, "question", args.Question, job.Record{Kind: events.JobQuestion, To: args.To})
	})
	suspends := func(raw json.RawMessage) bool { return toHuman(raw) || needsApproval(raw) }
	return tool.Suspending(ask, suspends, tool.Either(toHuman, askPerson, a.askApproval(ask)))
}

// askApproval returns what takes the calls of t that need approval.
func (a *attempt) askApproval(t tool.Tool) tool.Tool {
	return tool.OfServer(t, func(ctx context.Context, raw json.RawMessage) (json.RawMessage, error) {
		args, err := unambiguous(raw)
		if err != nil {
			return nil, tool.Refuse(t.Name, "args: %w", err)
		}
		verdict := rules.From(ctx)
		c, j := a.Company(), job.Record{Handle: a.handle(), Kind: events.JobApproval, State: events.JobWaiting, Tool: t.Name, Rule: verdict.Rule}
		j.To, j.Server = approval.Decider(c, j), approval.ServerOf(c, j)
		if _, err := a.request(ctx, t.Name, "args", string(args), j); err != nil {
			return nil, err
		}

		// That another job waits for the same call is nothing that the agent's author has asked for either.
		a.doubt = turn.DoubtOf(ctx)
		if now, role, _ := a.inForce(); len(a.doubt.Open) > 0 && verdict.Then == "" && !approval.Needed(now, role, t.Name, raw) {
			a.doubt.Only = true
		}
		if a.doubt.Only {
			verdict.Reason = "it may repeat an earlier call"
		}
		if a.joins {
			return nil, errcode.New(errcode.OnRecord, ApprovalRequired+"%s: %s has this call already, and makes it once if a person approves. %s", because(verdict), a.Suspended(), stopNow)
		}
		return nil, errcode.New(errcode.OnRecord, ApprovalRequired+"%s: %s waits for a person, and makes this call if they approve. %s", because(verdict), a.Suspended(), stopNow)
	})
}

// unambiguous rewrites arguments without duplicate keys or needless escapes, so that the person who approves them
// reads what the server will read. Numbers stay as they are written.
func unambiguous(raw json.RawMessage) ([]byte, error) {
	args, err := approval.DecodeArgs(raw)
	if err != nil {
		return nil, err
	}
	return plainjson.Marshal(args)
}

// request notes the job that a call asks for, and returns the call's result. Nothing is stored before Commit.
func (a *attempt) request(ctx context.Context, name, field, text string, j job.Record) (any, error) {
	if same := a.repeated(j, text); same != nil && len(turn.DoubtOf(ctx).Open) == 0 { // the other job would not show the open calls
		a.requested, a.joins = same, true
		return map[string]string{"id": same.ID(), "next": stopNow}, nil
	}
	switch {
	case strings.TrimSpace(text) == "":
		return nil, tool.Refuse(name, "%s: it is empty", field)
	case len(text) > job.MaxText:
		return nil, tool.Refuse(name, "%s: %d bytes, and the limit is %d", field, len(text), job.MaxText)
	case a.turn.Journal.TooLarge():
		return nil, tool.Refuse(name, "this work cannot wait, because its journal is over %d MiB: finish it, and hand on the rest with send", journal.MaxKept>>20)
	}
	j.Key = cmp.Or(a.reserved, events.RowKey(rand.Text()))
	if full := a.reserve(j.Key); full != "" {
		return nil, fullError{tool.Refuse(name, "%s: finish with what you know", full)}
	}
	a.requested, a.text = &j, text
	return map[string]string{"id": j.ID(), "next": stopNow}, nil
}

// fullError refuses a job because too many are open.
type fullError struct{ error }

func (e fullError) Unwrap() error { return e.error }
