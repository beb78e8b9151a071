package jobhost

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// Check returns what the seat's rules, as they are now, do to a call of the turn. Package turn asks before each call.
func (a *attempt) Check(t tool.Tool, args json.RawMessage, approved bool) rules.Verdict {
	return a.check(t, args, approved, a.total)
}

func (a *attempt) check(t tool.Tool, args json.RawMessage, approved bool, total func(key string) events.TotalCounted) rules.Verdict {
	c, role, revision := a.inForce()
	v := rules.Check(c, role, rules.Call{
		Tool: t.Name, Args: args, Requester: a.turn.Baggage.Requester, Schema: a.schemas[t.Name], Approved: approved,
		Total: total, At: utcNow(),
	})

	v.Revision = revision
	v.Archive = c.Archive
	v.Approved = approved
	v.Waits = !approved && approval.Needed(c, role, t.Name, v.Args)

	return v
}

func (s *seat) total(key string) events.TotalCounted { return s.Records.Total(s.handle(), key) }

// inForce returns the newest revision, or that of the turn's beginning if the seat has been removed since.
func (a *attempt) inForce() (company.Company, company.Role, uint64) {
	c, revision := a.newest()
	if _, known := c.Role(a.handle()); !known {
		c = a.began
		revision = a.revision
	}
	role, _ := c.Role(a.handle())
	return c, role, revision
}

// newest returns the company, and its revision if that is known.
func (s *seat) newest() (company.Company, uint64) {
	if s.InForce == nil {
		return s.Company(), 0
	}
	return s.InForce()
}

// schemasOf returns the schemas of the tools of servers, by name.
func schemasOf(tools []tool.Tool) map[string]any {
	schemas := map[string]any{}
	for _, t := range tools {
		if t.Server() != "" {
			schemas[t.Name] = t.Args
		}
	}
	return schemas
}

// offered returns the turn's tools as the role's bindings leave them.
func (a *attempt) offered(role company.Role) []tool.Tool {
	tools := make([]tool.Tool, 0, len(a.turn.Tools))
	for _, t := range a.turn.Tools {
		if t, lacks := rules.Offer(role, t); lacks == "" {
			tools = append(tools, t)
		}
	}
	return tools
}

// because returns the reason of a verdict as a remark, or "".
func because(v rules.Verdict) string {
	if v.Reason == "" {
		return ""
	}
	return " (" + v.Reason + ")"
}

// EntryCheck returns the part that refuses a seat on which a misspelt entry would let calls through unchecked. It needs only
// the seat's tools, so it can come up before the memory, and refuse a seat that sleeps too.
func (h *Host) EntryCheck() component.Part { return entryCheck{&h.Deps} }

type entryCheck struct{ *Deps }

func (entryCheck) Name() string                                       { return "rules" }
func (entryCheck) Warm(context.Context, string) error                 { return nil }
func (entryCheck) Down(context.Context, string, component.Mode) error { return nil }

func (c entryCheck) Up(ctx context.Context, held component.Held) error {
	handle := held.Tenure.Lease.ID
	role, _ := c.Company().Role(handle)
	if !hasEntries(role) {
		return nil
	}

	return unmatched(role, c.Worker.Tools(ctx, handle))
}

func hasEntries(role company.Role) bool { return len(role.Approve)+len(role.Rules)+len(role.Bind) > 0 }

func unmatched(role company.Role, tools []tool.Tool) error {
	if !hasEntries(role) {
		return nil
	}
	names := make([]string, len(tools))
	for i, t := range tools {
		names[i] = t.Name
	}
	key, entries := "approve", role.UnmatchedApprovals(names)
	if len(entries) == 0 {
		key, entries = "rules or bind", role.UnmatchedRules(names)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s: %q matches no tool of seat %s; correct it in the company file", key, entries[0], role.Handle)
	}
	return nil
}
