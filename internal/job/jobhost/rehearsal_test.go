package jobhost_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/turn"
)

// rehearsalOf returns a turn of dev in a conversation, not yet open. It has no store, so whatever writes would panic.
func rehearsalOf(t *testing.T, conversation string, jobs ...*job.Record) *jobhost.Rehearsal {
	t.Helper()
	c, err := company.Parse("", []byte(`servers: {shop: {url: "https://shop.example/mcp"}}`+"\n"+rigCompany+"    servers: [shop]\n"+refundTiers))
	if err != nil {
		t.Fatal(err)
	}
	role, _ := c.Role("dev")
	drop := func(context.Context, events.Mail) error { return nil }
	next := &turn.Turn{Run: "run", Began: time.Now(), Rewords: true, Request: runner.Request{
		Seat: "dev", Events: []runner.TriggerEvent{{ID: "m", Conversation: conversation}},
		Tools: []tool.Tool{tool.Send(drop), tool.Ask(drop), {Name: "shop__refund"}},
	}}
	return &jobhost.Rehearsal{Company: c, Role: role, Turn: next, Jobs: jobs, Total: func(string) events.TotalCounted { return events.TotalCounted{} }}
}

// rehearse opens the turn and makes one call. It returns the answer, and the jobs that are left.
func rehearse(t *testing.T, r *jobhost.Rehearsal, call string) (answer string, left []*job.Record) {
	t.Helper()
	if err := r.Open(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	kit, _ := tool.NewKit(r.Turn.Caller(), r.Turn.Tools)
	name, args, _ := strings.Cut(call, " ")
	value, err := kit.Call(t.Context(), name, json.RawMessage(args))
	return fmt.Sprint(string(value), err), r.Left(runner.Reply{})
}

// rehearsedApproval returns a job of the conversation c that waits for a person.
func rehearsedApproval(t *testing.T) *job.Record {
	t.Helper()
	answer, left := rehearse(t, rehearsalOf(t, "c"), callPay)
	if !strings.Contains(answer, jobhost.ApprovalRequired) || len(left) != 1 {
		t.Fatalf("it was told %s, and left %d jobs", answer, len(left))
	}
	return left[0]
}

func TestARehearsalLeavesOnlyNewJobsThatWaitForAPerson(t *testing.T) {
	for call, want := range map[string]int{callAsk: 2, callSandbox: 1, callPay: 1} {
		r := rehearsalOf(t, "c", rehearsedApproval(t))
		if answer, left := rehearse(t, r, call); len(left) != want {
			t.Errorf("after %s, with the answer %s, there are %d jobs", call, answer, len(left))
		}
		if r.Commit(t.Context(), turn.TurnEnd{}) == nil {
			t.Error("it was committed")
		}
	}
}

func TestARehearsalWithdrawsWhatALiveTurnCould(t *testing.T) {
	waiting := rehearsedApproval(t)
	made, foreign := *waiting, *waiting
	made.Key, made.Spent = events.RowKey("made"), true
	foreign.Key, foreign.Conversation = events.RowKey("foreign"), "other"
	for j, want := range map[*job.Record]struct {
		answer string
		left   int
	}{waiting: {"cancelled", 2}, &made: {"too late", 3}, &foreign: {"not a job of this conversation", 3}} {
		jobs := []*job.Record{waiting, &made, &foreign}
		answer, left := rehearse(t, rehearsalOf(t, "c", jobs...), `withdraw {"job":"`+j.ID()+`"}`)
		if !strings.Contains(answer, want.answer) || len(left) != want.left {
			t.Errorf("got %s and %d jobs, want %+v", answer, len(left), want)
		}
		if jobs[0] != waiting || !job.Open(*waiting) {
			t.Error("the jobs that it was given have changed")
		}
	}
}

func TestARehearsalRefusesAnUnmatchedRuleOnlyIfItHasAllTools(t *testing.T) {
	for _, all := range []bool{false, true} {
		r := rehearsalOf(t, "c")
		r.AllTools, r.Turn.Tools = all, r.Turn.Tools[:2]
		if left := r.Left(runner.Reply{}); left != nil {
			t.Errorf("before it is open it leaves %v", left)
		}
		if err := r.Open(t.Context(), nil); (err != nil) != all || r.Unmatched == nil {
			t.Errorf("with all tools: %t; got %v and %v", all, err, r.Unmatched)
		}
	}
}

func TestARehearsedTotalStopsOnlyTheCallsThatItStoppedThen(t *testing.T) {
	for name, c := range map[string]struct {
		stopped func(string, rules.Verdict) bool
		want    company.RuleEffect
	}{
		"no past":     {},
		"not stopped": {stopped: func(string, rules.Verdict) bool { return false }},
		"stopped":     {func(string, rules.Verdict) bool { return true }, company.RequireApproval},
	} {
		r := rehearsalOf(t, "c")
		r.Stopped = c.stopped
		if err := r.Open(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if v := r.Check(tool.Tool{Name: "shop__refund"}, json.RawMessage(`{"eur":1}`), false); v.Then != c.want {
			t.Errorf("%s: got %+v", name, v)
		}
	}
}

func TestARehearsalMakesOnlyTheApprovedCallOfADecidedJob(t *testing.T) {
	for name, c := range map[string]struct {
		verb    job.Verb
		decided bool
		fails   error
		calls   int
		told    string
	}{
		"approved":    {verb: job.Approve, decided: true, calls: 1, told: `"value":"sent"`},
		"denied":      {verb: job.Deny, decided: true, told: `"outcome":"denied"`},
		"a past turn": {verb: job.Approve},
		"fenced":      {verb: job.Approve, decided: true, fails: runner.ErrFenced, calls: 1},
	} {
		j, _, err := job.Decide(*rehearsedApproval(t), job.Decision{Verb: c.verb, By: "ada", Admin: true}, false, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		r, calls := rehearsalOf(t, "c"), 0
		r.Resumes, r.Decided = &j, c.decided
		err = r.Open(t.Context(), func(string, json.RawMessage) (tool.Past, error) {
			calls++
			return tool.Past{Outcome: events.CallMade, Value: json.RawMessage(`"sent"`)}, c.fails
		})
		if told := string(r.Turn.Events[0].Data); !errors.Is(err, c.fails) || calls != c.calls || !strings.Contains(told, c.told) {
			t.Errorf("%s: after %d calls the turn is told %s: %v", name, calls, told, err)
		}
	}
}
