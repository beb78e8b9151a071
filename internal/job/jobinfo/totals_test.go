package jobinfo_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobinfo"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// withTotal has one total, and the calls of one conversation.
type withTotal struct {
	jobs
	recorded
	total events.TotalCounted
	calls []steps.Call
	slow  bool

	remembered []knowledge.SeenCall
	noHolder   error
	hung       bool
}

func (c withTotal) Ask(ctx context.Context, _ string, _ knowledge.Inquiry) (knowledge.Answer, error) {
	if c.hung {
		<-ctx.Done()
		return knowledge.Answer{}, ctx.Err()
	}
	return knowledge.Answer{Calls: c.remembered}, c.noHolder
}

func (c withTotal) Total(context.Context, string, string) (events.TotalCounted, error) {
	return c.total, c.err
}

func (c withTotal) Calls(ctx context.Context, _ steps.CallQuery) ([]steps.Call, steps.Place, error) {
	if c.slow {
		<-ctx.Done()
		return nil, steps.Place{}, ctx.Err()
	}
	return c.calls, steps.Place{}, c.err
}

// reader is that of a person who may only decide.
func (c withTotal) reader(t *testing.T) *jobinfo.Reader {
	t.Helper()
	r := readerOf(c, ledger{turns: make([]projections.Completion, 1)})
	r.Who = identity.OfPerson("ada", identity.Decide)
	r.Records = c
	r.Memories = c
	r.Now = func() time.Time { return requested }

	var err error
	r.Company, err = company.Parse("", []byte(`{company: {name: Shop}, roles: [{handle: desk, runner: {exec: [agent]},
		rules: [{tool: shop__refund, total: {of: args.eur, per: seat, day: 40}, then: require_approval},
			{tool: shop__refund, total: {of: args.eur, per: seat, day: 90}, then: deny}]}]}`))
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func approvalToCall(tool string) job.Record {
	j := approvalOf("new")
	j.Tool = tool
	j.Args.Bytes = []byte(`{"eur":13}`)
	return j
}

func TestATotalIsOfItsPeriodOrUnknown(t *testing.T) {
	midnight := requested.Truncate(24 * time.Hour)
	for want, c := range map[string]withTotal{
		"29 of 40 used today":     {total: events.TotalCounted{Sum: 29e6, Until: midnight.AddDate(0, 0, 1)}},
		"0 of 40 used today":      {total: events.TotalCounted{Sum: 29e6, Until: midnight}},
		"an unknown amount of 40": {jobs: jobs{err: events.ErrUnavailable}},
	} {
		b := c.reader(t).SoFar(t.Context(), approvalToCall("shop__refund"))
		if len(b.Totals) != 2 || !strings.HasPrefix(b.Totals[0].String(), want) || (b.EarlierCalls == nil) != (c.err != nil) {
			t.Errorf("got %+v, want %q", b, want)
		}
	}
}

func TestEarlierCallsAreAllListedAsTheReaderMaySeeThem(t *testing.T) {
	var c withTotal
	for _, run := range []string{"retry", "retry", "first", "first"} {
		c.calls = append(c.calls, steps.Call{TurnAttempt: events.TurnAttempt{Run: run, WorkKey: "w"}, Step: events.TurnStep{Input: []byte(`{}`)}})
	}
	for tool, want := range map[string]string{"shop__refund": "{}", "write_page": ""} {
		if got := c.reader(t).SoFar(t.Context(), approvalToCall(tool)).EarlierCalls; len(got) != 4 || got[0].Arguments != want {
			t.Errorf("%s: got %+v, want four calls with the arguments %q", tool, got, want)
		}
	}
}

func TestATotalNamesItsRuleAndWhatAnUnknownAmountAdds(t *testing.T) {
	j := approvalToCall("shop__refund")
	j.Args.Bytes = []byte(`{}`)
	got := withTotal{}.reader(t).SoFar(t.Context(), j).Totals

	const want = "0 of 90 used today by the seat; this call adds 90 (args.eur cannot be evaluated, so it fills the total). Above the limit, rules[1] denies the call."
	if len(got) != 2 || got[0].Denies || got[1].String() != want {
		t.Errorf("got %v", got)
	}
}

func TestEarlierCallsAreOfTheJobsScope(t *testing.T) {
	var c withTotal
	for _, scope := range []string{"sender:a", "sender:b", events.MixedScope} {
		c.calls = append(c.calls, steps.Call{TurnAttempt: events.TurnAttempt{Scope: scope}, Step: events.TurnStep{Input: []byte(scope)}})
	}

	j := approvalToCall("shop__refund")
	j.Baggage.Scope = "sender:b"
	if got := c.reader(t).SoFar(t.Context(), j).EarlierCalls; len(got) != 2 || got[0].Arguments != "" || got[1].Arguments != "sender:b" {
		t.Errorf("got %+v, want the shared call without its arguments, and the call for b", got)
	}
}

func TestEarlierCallsAreUnknownWithoutAConversationOrASingleScope(t *testing.T) {
	alone := approvalToCall("shop__refund")
	alone.Key = events.RowKey("new")
	alone.Conversation = alone.ID()
	mixed := approvalToCall("shop__refund")
	mixed.Baggage.Scope = events.MixedScope

	r := withTotal{}.reader(t)
	for _, j := range []job.Record{alone, mixed} {
		if got := r.SoFar(t.Context(), j).EarlierCalls; got != nil {
			t.Errorf("%s: got %#v, want nil", j.Conversation, got)
		}
	}
}

func TestEarlierCallsTakeASecondForAllJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := withTotal{slow: true}.reader(t)
		began := time.Now()
		for range 3 {
			if got := r.SoFar(t.Context(), approvalToCall("shop__refund")); got.EarlierCalls != nil || time.Since(began) > time.Second {
				t.Errorf("got %+v after %s", got, time.Since(began))
			}
		}
	})
}

func TestEarlierCallsAreIncompleteUnlessTheHolderListsTheConversation(t *testing.T) {
	threadless := []knowledge.SeenCall{{CallDone: events.CallDone{Tool: "shop__refund"}}}
	for name, c := range map[string]withTotal{"no holder": {noHolder: events.ErrUnavailable}, "an older build": {remembered: threadless}} {
		c.calls = make([]steps.Call, 1)
		if got := c.reader(t).SoFar(t.Context(), approvalToCall("shop__refund")); len(got.EarlierCalls) != 1 || !got.MoreEarlierCalls {
			t.Errorf("%s: got %+v, want the recorded call and a warning", name, got)
		}
	}
}

func TestAnUnrecordedCallIsListedWithoutItsArguments(t *testing.T) {
	j := approvalToCall("shop__refund")
	var c withTotal
	for _, done := range []events.CallDone{{Tool: j.Tool, Outcome: events.CallUnknown}, {Tool: j.Tool, Outcome: events.CallRefused}, {Tool: "send"}} {
		c.remembered = append(c.remembered, knowledge.SeenCall{CallDone: done, Thread: events.TurnToken(j.Conversation), Args: []byte(`{}`)})
	}

	j.Baggage.Scope = "sender:kim"
	lees := c.remembered[0]
	lees.Scope = "sender:lee"
	c.remembered = append(c.remembered, lees)

	if got := c.reader(t).SoFar(t.Context(), j).EarlierCalls; len(got) != 1 || got[0] != (job.EarlierCall{Outcome: "unknown"}) {
		t.Errorf("got %+v", got)
	}
}

func TestFailedCallsHideNoneThatMayHavePaid(t *testing.T) {
	c := withTotal{calls: slices.Repeat([]steps.Call{{Step: events.TurnStep{Outcome: "failed"}}}, 15)}
	c.calls[14].Step.Outcome = "unknown"

	got := c.reader(t).SoFar(t.Context(), approvalToCall("shop__refund"))
	if len(got.EarlierCalls) != 10 || got.EarlierCalls[0].Outcome != "unknown" || !got.MoreEarlierCalls {
		t.Errorf("got %+v", got)
	}
}

func TestAHungHolderIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := withTotal{hung: true}.reader(t)
		began := time.Now()
		for range 3 {
			if got := r.SoFar(t.Context(), approvalToCall("shop__refund")); !got.MoreEarlierCalls || time.Since(began) >= time.Second {
				t.Errorf("got %+v after %s", got, time.Since(began))
			}
		}
	})
}
