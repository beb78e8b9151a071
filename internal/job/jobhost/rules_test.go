package jobhost_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

const refundTiers = `    rules:
      - {tool: shop__refund, when: "args.eur > 500", then: deny, reason: Call us.}
      - {tool: shop__refund, when: "args.eur > 50", then: require_approval}
      - {tool: shop__refund, total: {of: args.eur, day: 100}, then: require_approval}
`

// underRules runs a test once a node holds dev, which has these keys and a shop. got lists the shop's calls.
func underRules(t *testing.T, keys string, test func(r *rig, got func() string)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		var got []string
		for name, properties := range map[string]map[string]any{"shop__refund": {"eur": true, "who": true}, "shop__search": {"query": true}} {
			t := tool.Tool{Name: name, Args: map[string]any{"type": "object", "properties": properties}, Hints: json.RawMessage(`{}`), Outside: name == "shop__refund"}
			r.tools = append(r.tools, tool.OfServer(t, func(_ context.Context, args json.RawMessage) (json.RawMessage, error) {
				r.mu.Lock()
				defer r.mu.Unlock()
				got = append(got, string(args))
				return json.RawMessage(`"ok"`), nil
			}))
		}
		r.apply(rigCompany + keys)
		r.takeOver()
		test(r, func() string {
			r.mu.Lock()
			defer r.mu.Unlock()
			return strings.Join(got, " ")
		})
	})
}

func refundOf(eur int) string { return fmt.Sprintf(`shop__refund {"eur":%d}`, eur) }

// says returns the reply to a mail on which the agent makes one call.
func (r *rig) says(id, call string) string {
	r.write(id, call)
	return string(r.completion(id).Reply)
}

// hasStep reports whether some turn's record has such a step.
func (r *rig) hasStep(such func(events.TurnStep) bool) bool {
	return slices.ContainsFunc(r.History(events.StreamTurns), func(rec events.Recorded) bool {
		e, _ := rec.Event.(events.TurnRecorded)
		return slices.ContainsFunc(e.Steps, such)
	})
}

func TestRulesDenyAskAndCount(t *testing.T) {
	underRules(t, refundTiers, func(r *rig, got func() string) {
		if reply := r.says("a", refundOf(501)); !strings.Contains(reply, "shop__refund refused: Call us.") {
			t.Errorf("the agent was told %s", reply)
		}
		r.says("b", `shop__refund {"eur":900,"eur":30}`)
		large := r.suspend("large", refundOf(60))
		r.says("c", refundOf(10))
		if j := r.job(large); !strings.HasPrefix(j.Rule, "rules[1]") || got() != `{"eur":30} {"eur":10}` {
			t.Fatalf("%q asked; the shop got %s", j.Rule, got())
		}
		r.must(r.decide(large, job.Approve))
		r.wantResume(large, `"value":"ok"`)
		r.Advance(time.Second) // for the records of the turns
		r.takeOver()
		if j := r.job(r.suspend("small", refundOf(1))); !strings.HasPrefix(j.Rule, "rules[2]") || got() != `{"eur":30} {"eur":10} {"eur":60}` {
			t.Errorf("%q asked; the shop got %s", j.Rule, got())
		}
		if !r.hasStep(func(s events.TurnStep) bool { return strings.HasPrefix(s.Rule, "rules[0]") && s.Refusal == "DENIED" }) {
			t.Error("no step names the rule that denied")
		}
	})
}

func TestRuleThatCameLaterStopsAnApprovedCall(t *testing.T) {
	underRules(t, refundTiers, func(r *rig, got func() string) {
		id := r.suspend("q", refundOf(400))
		r.apply(rigCompany + strings.Replace(refundTiers, "500", "300", 1))
		r.Advance(r.TTL)
		r.must(r.decide(id, job.Approve))
		r.wantResume(id, "Call us.")
		if got() != "" {
			t.Errorf("the shop got %s", got())
		}
	})
}

func TestReadsCountForATotal(t *testing.T) {
	underRules(t, "    rules: [{tool: shop__search, total: {day: 1}, then: deny}]\n", func(r *rig, got func() string) {
		r.says("a", `shop__search {}`)
		if reply := r.says("b", `shop__search {}`); !strings.Contains(reply, "a total of calls per seat (1 a day)") || got() != "{}" {
			t.Errorf("the agent was told %s; the shop got %s", reply, got())
		}
	})
}

// diesAfter has each first attempt make a call, and then wait for the end of its node.
func (r *rig) diesAfter(call string) {
	r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
		if req.Attempt == 1 {
			_ = makeCall(ctx, calls, call)
			<-ctx.Done()
		}
		return ctx.Err()
	})
}

// The first attempt fills the total, and its node dies. The second must hear that the call was made.
func TestRepeatedAttemptIsNotDeniedItsOwnCall(t *testing.T) {
	underRules(t, "    rules: [{tool: shop__refund, total: {day: 1}, then: deny}]\n", func(r *rig, got func() string) {
		r.diesAfter(refundOf(5))
		r.write("a", refundOf(5))
		r.takeOver()
		if reply := string(r.completion("a").Reply); reply != "[]" || got() != `{"eur":5}` {
			t.Errorf("replied %s; the shop got %s", reply, got())
		}
		r.Advance(time.Second) // for the record of the turn
		if r.hasStep(func(s events.TurnStep) bool { return s.Rule != "" }) {
			t.Error("a call that was made names a rule that denied it")
		}
	})
}

func TestRepeatedSendCountsOnce(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(strings.Replace(rigCompany, "approve: [send]", "rules: [{tool: send, total: {day: 2}, then: deny}]", 1))
		r.takeOver()
		r.diesAfter(callPay)
		r.write("a", callPay)
		r.takeOver()
		r.completion("a")
		r.onTurn(nil)
		if second, third := r.says("b", callPay), r.says("c", callPay); second != "[]" || !strings.Contains(third, "refused") {
			t.Errorf("the agent was told %s, and then %s", second, third)
		}
	})
}

func TestWaitingJobHoldsNoEqualCallOfAnotherRequester(t *testing.T) {
	underRules(t, "    rules: [{tool: shop__search, when: 'requester.sender == \"eve\"', then: require_approval}]\n", func(r *rig, got func() string) {
		for _, sender := range []string{"eve", "ines"} {
			r.post(events.Mail{ID: sender, Sender: sender, Conversation: sender, Data: asJSON([]string{`shop__search {}`})})
			r.completion(sender)
		}
		if got() != "{}" || len(r.jobs()) != 1 {
			t.Errorf("the shop got %q, and %d jobs wait", got(), len(r.jobs()))
		}
	})
}

func TestBoundArgumentsAreHiddenAndToolsWithoutThemWithheld(t *testing.T) {
	underRules(t, "    bind: {\"shop__*\": {who: requester.user}}\n", func(r *rig, got func() string) {
		if reply := r.says("a", `shop__refund {"who":"7"}`); !strings.Contains(reply, "signed-in customer") {
			t.Errorf("the agent was told %s", reply)
		}
		if reply := r.says("b", `shop__search {}`); !strings.Contains(reply, "no such tool") || got() != "" {
			t.Errorf("the agent was told %s; the shop got %s", reply, got())
		}
		tools := r.requests()[0].Tools
		i := slices.IndexFunc(tools, func(t tool.Tool) bool { return t.Name == "shop__refund" })
		if schema := string(asJSON(tools[i].Args)); strings.Contains(schema, "who") {
			t.Errorf("the agent sees %s", schema)
		}
	})
}

func TestMisspeltRuleStopsTheSeat(t *testing.T) {
	underRules(t, "", func(r *rig, got func() string) {
		r.apply(rigCompany + strings.ReplaceAll(refundTiers, "shop__refund", "shop__refunds"))
		r.Advance(time.Second)
		r.write("a", refundOf(900))
		r.Advance(r.TTL)
		if got() != "" || !strings.Contains(r.node().Log.String(), "matches no tool of seat dev") {
			t.Errorf("the shop got %s", got())
		}
	})
}
