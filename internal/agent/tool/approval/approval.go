// Package approval says, by a revision of the company, which calls need approval and who decides a job.
package approval

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/visible"
)

// assigning are the tools that wake the owner whom they give a task.
var assigning = []string{"add_task", "update_task"}

// Possible reports whether some revision could make calls of the tool wait for approval.
func Possible(name string) bool {
	return name == tool.NameSend || strings.Contains(name, "__") || slices.Contains(assigning, name)
}

// Needed reports whether the role's approve makes a call wait for a person.
func Needed(c company.Company, role company.Role, name string, args json.RawMessage) bool {
	return role.NeedsApproval(Entry(name)) && Covered(c, role, name, args)
}

// Entry returns the name by which approve and rules know a tool. That is send for every way to wake another agent.
func Entry(name string) string {
	if tool.Asks(name) || slices.Contains(assigning, name) {
		return tool.NameSend
	}
	return name
}

// Covered reports whether the tool's Entry applies to this call. It does not to one that wakes no other agent.
func Covered(c company.Company, role company.Role, name string, args json.RawMessage) bool {
	if Entry(name) == name || name == tool.NameAskAll {
		return true
	}
	var names struct{ To, Owner string }
	_ = json.Unmarshal(args, &names) // as the tools read them, and these refuse what they cannot read
	woken := names.Owner
	if name == tool.NameAsk {
		woken = names.To
	}
	other, _ := c.Role(woken) // a seat that this node does not know yet may be an agent
	return woken != "" && woken != role.Handle && other.Kind != company.Human
}

// Decider returns who decides or answers j by the revision c; "" is any operator. That is the role's supervisor, except
// that a question stays with the person who was asked while the company has her, and a conversation with the person who
// got it. A decided job keeps its own.
func Decider(c company.Company, j job.Record) string {
	role, known := c.Role(j.Handle)
	if !known || j.State != events.JobWaiting && j.State != events.JobRunning {
		return j.To
	}
	asked, _ := c.Role(j.To)
	switch {
	case job.TraitsOf(j.Kind).Asks && asked.Kind == company.Human:
		return j.To
	case j.Kind != events.JobConversation:
		return role.Supervisor
	case asked.Kind != company.Human && j.By == "": // an escalation that nobody has taken up
		return cmp.Or(role.EscalateTo, role.Supervisor)
	}
	return j.To
}

// Rights returns what rights on j depend on, by the revision c.
func Rights(c company.Company, j job.Record) identity.Job {
	role, _ := c.Role(j.Handle)
	if j.Kind == events.JobConversation && (j.Taking == nil || !j.Taking.Escalated) { // it was given to one person
		role.Deputies = nil
	}
	return identity.Job{Seat: j.Handle, Decider: Decider(c, j), Deputies: role.Deputies}
}

// IsFor reports whether a job is addressed to the person, or the person is a deputy of its seat.
func IsFor(c company.Company, j job.Record, person string) bool {
	rights := Rights(c, j)
	return person == rights.Decider || slices.Contains(rights.Deputies, person)
}

// ServerOf returns a digest of where, and as whom, the revision c would make the call of j; "" for a built-in tool.
func ServerOf(c company.Company, j job.Record) string {
	role, _ := c.Role(j.Handle)
	for _, s := range role.Servers {
		if strings.HasPrefix(j.Tool, s.Name+"__") {
			parts := []any{s.URL, s.Command, s.Env, s.Headers}
			if o := s.OAuth; o != nil {
				parts = append(parts, o.TokenURL, o.ClientID)
				if len(o.Params) > 0 { // else the digest stays that of earlier releases
					parts = append(parts, o.Params)
				}
			}
			if len(s.Operations) > 0 {
				o, _ := s.Operation(j.Tool)
				parts = append(parts, o.Method, o.Path)
				if len(o.Names) > 0 {
					parts = append(parts, o.Names)
				}
			}
			where, _ := json.Marshal(parts) // strings always encode
			return events.Digest(string(where))
		}
	}
	return ""
}

// ServerChanged reports whether the revision c would send the call of j elsewhere than it was requested for.
func ServerChanged(c company.Company, j job.Record) bool {
	now := ServerOf(c, j)
	return j.Server != "" && now != "" && now != j.Server
}

// CallOf returns a key that is equal for approvals of the same call; "" for other jobs.
func CallOf(j job.Record) string {
	if !job.TraitsOf(j.Kind).Judged || j.Args.IsZero() {
		return ""
	}
	if call, blank := job.BlankedCall(j); blank {
		return call
	}
	args, parts := job.Inline(j.Args)
	if parts != nil {
		return events.DigestAll(append([]string{j.Tool}, parts...)...)
	}
	return tool.SameCall(j.Tool, args)
}

// triedAt begins the warning of TriedBefore. Records keep the warning as text, so its words must stay.
const triedAt = "this work has tried the same call at "

// TriedBefore returns the warning that a job keeps as its Why if its work has already tried the call without approval.
func TriedBefore(at time.Time, outcome events.CallOutcome) string {
	return fmt.Sprintf("%s%s, with the outcome %s; check before you approve it", triedAt, at.UTC().Format(time.RFC3339), outcome)
}

// calledAt begins the warning of CalledBeforeRestore. Its words must stay too.
const calledAt = "the seat called this tool at "

// CalledBeforeRestore returns the warning that a job keeps as its Why if a call that only the archive knows may be the same.
func CalledBeforeRestore(at time.Time) string {
	return calledAt + at.UTC().Format(time.RFC3339) + ", before a restore, perhaps for the same request; check before you approve it"
}

// repeatsAt begins the warning of MayRepeat. Its words must stay too.
const repeatsAt = "it may repeat this work's call at "

// RepeatAdvice ends the warning about a call that waits only because it may be a repeat. Its words must stay too.
const RepeatAdvice = "Approve this call if it is still needed. Deny it only if an earlier call has done the same, " +
	"because the agent then takes it as done. To stop it for any other reason, use `tenure job cancel`"

// Limits of the warning of MayRepeat: how many calls it shows, and how many bytes of their arguments in all.
const (
	maxOpenCalls = 20
	maxOpenArgs  = 2800
)

// MayRepeat returns the warning that a job keeps as its Why if its tool has open calls with other arguments. It shows them.
func MayRepeat(open []tool.Past) string {
	shown := open[:min(len(open), maxOpenCalls)]
	calls := make([]string, len(shown))
	for i, p := range shown {
		args := visible.Escape(cmp.Or(string(p.Args), "(the arguments are not kept)"), visible.Misleads)
		calls[i] = fmt.Sprintf("%s, with the outcome %s: %s", p.At.UTC().Format(time.RFC3339), p.Outcome, events.Shorten(args, maxOpenArgs/len(shown)))
	}
	if more := len(open) - len(shown); more > 0 {
		calls = append(calls, fmt.Sprintf("%d later times", more))
	}

	return repeatsAt + strings.Join(calls, "; or at ")
}

// TimeTried returns the first time in a warning of TriedBefore, CalledBeforeRestore or MayRepeat, and the zero time for any other text.
func TimeTried(why string) time.Time {
	for _, prefix := range []string{triedAt, calledAt, repeatsAt} {
		why = strings.TrimPrefix(why, prefix)
	}
	text, _, _ := strings.Cut(why, ",")
	at, _ := time.Parse(time.RFC3339, text)

	return at
}
