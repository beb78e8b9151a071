package rehearsal_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

const shopDoc = `company: {name: Acme}
estate: {}
providers: {p: {api: openai-chat, url: "http://127.0.0.1:1/v1", concurrency: 9}}
servers:
  shop:
    url: http://127.0.0.1:1
    operations:
      order: {method: GET, path: /order}
      refund: {method: POST, path: /refund}
roles:
  - {handle: ada, kind: human}
  - handle: support
    runner: {model: {provider: p, name: m, prompt: Help., history: 500, style: json}}
    price: {input: 2, cached: 1, output: 10}
    servers: [shop]
    rules: []
`

func shopRole(t *testing.T, oldNew ...string) (company.Company, company.Role) {
	t.Helper()
	c, role, err := rehearsal.Draft{Company: strings.NewReplacer(oldNew...).Replace(shopDoc)}.Apply(company.Company{}, "support")
	if err != nil {
		t.Fatal(err)
	}
	return c, role
}

// obedient returns a seat whose model calls the tool that a message names, and then says what that returned.
func obedient(t *testing.T, oldNew ...string) (rehearsal.Seat, *modeltest.Server) {
	c, role := shopRole(t, oldNew...)
	server := modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
		if r.Last().Role == llm.Tool {
			return modeltest.Answer{Text: "got " + r.Last().Content}
		}
		var line struct {
			Events []struct{ Data struct{ Text string } }
		}
		json.Unmarshal([]byte(r.Last().Content), &line)
		name, args, _ := strings.Cut(line.Events[0].Data.Text, " ")
		if name == "" {
			return modeltest.Answer{Text: "The job is over."}
		}
		return modeltest.Answer{Calls: []modeltest.Call{{Name: name, Args: args}}}
	})
	tools, _, err := rehearsal.ServerTools(role, nil)
	if err != nil {
		t.Fatal(err)
	}
	return rehearsal.Seat{
		Company: c, Role: role, Tools: tools, Model: model.Model{Models: provider.Of(server.Chat("m")), History: 500},
		Brief: func(ctx context.Context, _ *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
			return next(ctx)
		},
	}, server
}

func TestOnlyToolsThatReadInDraftAndInForceAreCalled(t *testing.T) {
	for _, c := range []struct {
		call              string
		liveWrites, reads bool
		want              rehearsal.Fate
	}{
		{"shop__order", false, true, rehearsal.Live},
		{"shop__order", true, false, rehearsal.NoResult},
		{"shop__refund", false, false, rehearsal.NoResult},
		{"list_tasks", false, true, rehearsal.Live},
		{`add_task {"title":"x"}`, false, false, rehearsal.Simulated},
	} {
		seat, _ := obedient(t)
		called := false
		seat.Live = func(name string) (tool.Tool, bool) {
			return tool.OfServer(tool.Tool{Name: name, Outside: c.liveWrites}, func(context.Context, json.RawMessage) (json.RawMessage, error) {
				called = true
				return []byte(`1`), nil
			}), true
		}
		r := seat.Converse(rehearsal.Customer{}).Say(t.Context(), rehearsal.Message{Text: c.call})
		if r.After.Calls[0].Fate != c.want || called != c.reads || (r.State == rehearsal.Unfinished) != (c.want == rehearsal.NoResult) {
			t.Errorf("%+v: called %v, %+v, %+v", c, called, r, r.After)
		}
	}
}

func TestAConversationKeepsItsMemoryTotalsAndJobs(t *testing.T) {
	seat, model := obedient(t, "rules: []", "rules: [{tool: shop__refund, total: {day: 1}, then: require_approval}]")
	c := seat.Converse(rehearsal.Customer{})
	done := func(string, json.RawMessage) (rehearsal.Result, bool) {
		return rehearsal.Result{Value: []byte(`"done"`), Fate: rehearsal.Recorded}, true
	}
	var fates []rehearsal.Fate
	for _, text := range []string{`remember {"text":"Frames are A2."}`, "shop__refund", "shop__refund", `recall {"query":"frames"}`} {
		r := c.Say(t.Context(), rehearsal.Message{Text: text, Results: done})
		fates = append(fates, r.After.Calls[0].Fate)
		if r.State != rehearsal.Done {
			t.Fatalf("%s: %+v", text, r)
		}
	}
	all := model.Requests()
	last := all[len(all)-1]
	if want := []rehearsal.Fate{rehearsal.Simulated, rehearsal.Recorded, rehearsal.NeedsApproval, rehearsal.Simulated}; !slices.Equal(fates, want) {
		t.Errorf("the calls were %v", fates)
	}
	if !strings.Contains(last.Last().Content, "Frames are A2.") || !strings.Contains(fmt.Sprint(last.Messages), `"open_jobs":[{`) {
		t.Errorf("the model last read %v", last.Messages)
	}
}

func TestAFenceEndsARehearsalBeforeItsNextRequest(t *testing.T) {
	seat, model := obedient(t)
	seat.Fence = func() error {
		if len(model.Requests()) > 0 {
			return errors.New("erased")
		}
		return nil
	}
	if r := seat.Converse(rehearsal.Customer{}).Say(t.Context(), rehearsal.Message{Text: `recall {"query":"x"}`}); r.State != rehearsal.Failed || len(model.Requests()) != 1 {
		t.Errorf("%+v after %d requests", r, len(model.Requests()))
	}
}

func TestADraftsServerIsCallableOnlyIfItIsUnchanged(t *testing.T) {
	_, live := shopRole(t)
	listed, _, _ := rehearsal.ServerTools(live, nil)
	listed = append(listed, tool.Tool{Name: "dropped__read"})
	for change, want := range map[string]int{"/refund": 2, "/elsewhere": 0} {
		_, draft := shopRole(t, "/refund", change)
		if tools, callable, _, err := rehearsal.ToolsUnder(draft, live, listed); err != nil || len(tools) != 2 || len(callable) != want {
			t.Errorf("%s: %d tools, of which %d are callable: %v", change, len(tools), len(callable), err)
		}
	}
}

func attemptOf(all ...events.TurnStep) steps.Attempt {
	for i := range all {
		all[i].Number = i + 1
	}
	return steps.Attempt{Steps: all}
}

var (
	mailStep   = events.TurnStep{Kind: events.StepMail, Input: []byte(`{"id":"m","data":"\u003c\\u003c"}`)}
	answerStep = events.TurnStep{Kind: events.StepAnswer}
	endStep    = events.TurnStep{Kind: events.StepEnded, Outcome: "completed"}
)

func TestRecordsThatCannotBeRehearsed(t *testing.T) {
	gap := attemptOf(mailStep, answerStep, answerStep, endStep)
	gap.Steps = slices.Delete(gap.Steps, 1, 2)
	for want, a := range map[error]steps.Attempt{
		nil:                  attemptOf(mailStep, events.TurnStep{Kind: events.StepInstructions, Cut: true}, answerStep, endStep),
		rehearsal.ErrGone:    {},
		rehearsal.ErrUnended: attemptOf(mailStep, answerStep),
		rehearsal.ErrCut:     attemptOf(mailStep, answerStep, events.TurnStep{Kind: events.StepCall, Cut: true}, endStep),
		rehearsal.ErrNoModel: attemptOf(mailStep, endStep),
		rehearsal.ErrGaps:    gap,
	} {
		mail, err := rehearsal.RecordedMail(a)
		if !errors.Is(err, want) || err == nil && string(mail[0].Data) != `"<\\u003c"` {
			t.Errorf("got %v with %v, want %v", err, mail, want)
		}
	}
	for want, a := range map[error]steps.Attempt{
		rehearsal.ErrCut:  attemptOf(events.TurnStep{Kind: events.StepMail, Input: []byte(`"no mail"`)}, answerStep, endStep),
		rehearsal.ErrGaps: attemptOf(answerStep, endStep),
	} {
		if _, err := rehearsal.RecordedMail(a); !errors.Is(err, want) {
			t.Errorf("without a mail: got %v, want %v", err, want)
		}
	}
}

func TestCallsGetTheResultsOfTheRecordInOrder(t *testing.T) {
	call := func(name, args, output string) events.TurnStep {
		return events.TurnStep{Kind: events.StepCall, Tool: name, Input: []byte(args), Output: []byte(output), Outcome: "made"}
	}
	approved, denied, unknown := call("refund", `{}`, `"refunded"`), call("cancel", `{}`, ``), call("new", `{}`, ``)
	approved.Approved = true
	denied.Outcome, denied.Refusal, denied.Error = "refused", "DENIED", "no"
	unknown.Outcome, unknown.Refusal, unknown.Error = "refused", "BAD_ARGUMENTS", model.NoSuchTool+"new"
	refused := call("order", `{"a":"x"}`, ``)
	refused.Outcome, refused.Refusal, refused.Error = "refused", "BAD_ARGUMENTS", "a is a number"
	results := rehearsal.RecordedResults(attemptOf(approved, denied, unknown, refused, call("order", `{"a":1,"b":2}`, `"paid"`), call("order", `{"a":1,"b":2}`, `"refunded"`)))
	var got []string
	for _, c := range []string{`order {"b":2, "a":1}`, `order {}`, `order {"a":1,"b":2}`, `order {"a":1,"b":2}`, `refund {}`, `cancel {}`, `new {}`} {
		name, args, _ := strings.Cut(c, " ")
		if r, ok := results(name, []byte(args)); ok {
			got = append(got, string(r.Value)+" "+string(r.Fate))
		}
	}
	if want := []string{`"paid" RECORDED`, `"paid" OTHER_ARGUMENTS`, `"refunded" RECORDED`, `"refunded" RECORDED`}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestTheLargestReportFitsTheBus(t *testing.T) {
	long := strings.Repeat("<", 1<<20)
	run := &rehearsal.Run{Reply: long, Calls: slices.Repeat([]rehearsal.Call{{Tool: long, Args: long, Rule: long[:320]}}, 1000)}
	encoded, _ := json.Marshal(rehearsal.Shortened(rehearsal.Report{Why: long, Message: long, Before: run, After: run}))
	if len(encoded) > bus.MaxReply {
		t.Errorf("it has %d bytes", len(encoded))
	}
}

func TestEstimateAndParallel(t *testing.T) {
	c, live := shopRole(t)
	turns := []rehearsal.Chosen{rehearsal.HavingUsed(events.Usage{Input: 1000, Cached: 900, Output: 100, MicroUSD: 7}), {At: time.Now(), Skipped: "erased"}}
	const price = "price: {input: 2, cached: 1, output: 10}"
	for want, change := range map[int64][]string{3000: nil, 6000: {"input: 2", "input: 5"}, 7: {price, ""}, 0: {price, "", "name: m", "name: other"}} {
		_, draft := shopRole(t, change...)
		if got := rehearsal.Estimate(turns, draft, live); got.MicroUSD != want || got.Tokens() != 1100 {
			t.Errorf("%q: %+v, want %d", change, got, want)
		}
	}
	_, unlimited := shopRole(t, ", concurrency: 9", "")
	if n := rehearsal.Parallel(unlimited, c); n != 4 {
		t.Errorf("%d of 9 requests at once", n)
	}
	wide, role := shopRole(t, "concurrency: 9", "concurrency: 200")
	if n := rehearsal.Parallel(role, wide); n != 50 {
		t.Errorf("%d of 200 requests at once", n)
	}
}

func TestADecidedJobGoesOnAsALiveOneDoes(t *testing.T) {
	for verb, want := range map[job.Verb]string{job.Approve: `"outcome":"made".*"value":"done"`, job.Deny: `"outcome":"denied".*"why":"Too much."`} {
		seat, model := obedient(t, "rules: []", "approve: [shop__refund]")
		calls := 0
		m := rehearsal.Message{Text: "shop__refund", Results: func(string, json.RawMessage) (rehearsal.Result, bool) {
			calls++
			return rehearsal.Result{Value: []byte(`"done"`), Fate: rehearsal.Recorded}, true
		}}
		c := seat.Converse(rehearsal.Customer{})
		if _, err := c.Decide(t.Context(), job.Decision{Verb: verb}, m); err == nil {
			t.Fatal("a job is decided before there is one")
		}
		c.Say(t.Context(), m)
		if _, err := c.Decide(t.Context(), job.Decision{Verb: job.Answer, Text: "yes"}, m); err == nil || c.Waiting() != events.JobApproval {
			t.Fatalf("an approval is answered with %v, and %q waits", err, c.Waiting())
		}
		r, err := c.Decide(t.Context(), job.Decision{Verb: verb, Reason: "Too much."}, m)
		resumed := model.Requests()[1]
		if err != nil || r.State != rehearsal.Done || c.Waiting() != "" || (calls == 1) != (verb == job.Approve) ||
			!regexp.MustCompile(want).MatchString(resumed.Last().Content) || len(resumed.Messages[1].Calls) != 1 {
			t.Errorf("%s: %+v, %v after %d calls and %v", verb, r, err, calls, resumed.Messages)
		}
	}
}

func TestOnlyAModelSeatIsRehearsed(t *testing.T) {
	c, _ := shopRole(t, "  - handle: support", "  - {handle: echo, runner: {echo: {}}}\n  - handle: support")
	for handle, want := range map[string]string{"nobody": "has no seat", "ada": "not a model", "echo": "not a model"} {
		if _, _, err := (rehearsal.Draft{Prompt: "New."}).Apply(c, handle); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", handle, err)
		}
	}
}

func TestATurnGetsTheToolsAndRefusalsOfALiveOne(t *testing.T) {
	seat, _ := obedient(t, "rules: []", "seat_tools: [send]\n    rules: [{tool: shop__order, then: deny}]\n  - {handle: store, runner: {echo: {}}}")
	names, _, err := seat.Offered(t.Context())
	if err != nil || !slices.Equal(names, []string{"send", "shop__order", "shop__refund"}) {
		t.Errorf("it is offered %q, %v", names, err)
	}
	for _, to := range []string{"nobody", "ada"} {
		r := seat.Converse(rehearsal.Customer{}).Say(t.Context(), rehearsal.Message{Text: `send {"to":"` + to + `"}`})
		if !strings.Contains(r.After.Reply, "no agent on seat") {
			t.Errorf("mail to %s: %+v", to, r.After)
		}
	}
	seat.Tools, seat.AllTools = nil, true // its rule names none of the rest
	if _, _, err := seat.Offered(t.Context()); err == nil {
		t.Error("a seat that cannot begin a turn offers tools")
	}
}

func TestWhenAResultOfTheRecordIsReplaced(t *testing.T) {
	failed := errors.New("it failed then")
	for _, c := range []struct {
		call   string
		result rehearsal.Result
		want   string
	}{
		{"shop__order", rehearsal.Result{Value: []byte(`"then"`), Fate: rehearsal.Recorded}, "then"},
		{"shop__order", rehearsal.Result{Value: []byte(`"then"`), Fate: rehearsal.OtherArguments}, "live"},
		{`add_task {"title":"x"}`, rehearsal.Result{Err: failed, Fate: rehearsal.Recorded}, failed.Error()},
		{`add_task {"title":"x"}`, rehearsal.Result{Err: failed, Fate: rehearsal.OtherArguments}, `"ok":true`},
	} {
		seat, _ := obedient(t)
		seat.Live = func(name string) (tool.Tool, bool) {
			return tool.OfServer(tool.Tool{Name: name}, func(context.Context, json.RawMessage) (json.RawMessage, error) { return []byte(`"live"`), nil }), true
		}
		results := func(string, json.RawMessage) (rehearsal.Result, bool) { return c.result, true }
		if r := seat.Converse(rehearsal.Customer{}).Say(t.Context(), rehearsal.Message{Text: c.call, Results: results}); !strings.Contains(r.After.Reply, c.want) {
			t.Errorf("%s with a result that is %s: %+v", c.call, c.result.Fate, r.After)
		}
	}
}
