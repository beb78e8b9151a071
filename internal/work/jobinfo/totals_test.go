package jobinfo_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/internal/work/steps"
	"github.com/seat-tenure/tenure/projections"
)

// withTotal has one total, and the calls of one conversation.
type withTotal struct {
	jobs
	recorded
	total events.TotalCounted
	calls []steps.Call
}

func (withTotal) Load(context.Context, job.Record, events.JobData) ([]byte, error) {
	return []byte(`{"eur":13}`), nil
}

func (c withTotal) Total(context.Context, string, string) (events.TotalCounted, error) {
	return c.total, c.err
}

func (c withTotal) Calls(context.Context, steps.CallQuery) ([]steps.Call, steps.Place, error) {
	return c.calls, steps.Place{}, c.err
}

// background returns what a person who may only decide is told of a call of the tool.
func (c withTotal) background(t *testing.T, tool string) job.Background {
	t.Helper()
	r := readerOf(c, ledger{turns: make([]projections.Completion, 1)})
	r.Who = identity.OfPerson("ada", identity.Decide)
	r.Records = c
	r.Now = func() time.Time { return requested }

	var err error
	r.Company, err = company.Parse("", []byte(`{company: {name: Shop}, roles: [{handle: desk, runner: {exec: [agent]},
		rules: [{tool: shop__refund, total: {of: args.eur, per: seat, day: 40}, then: require_approval}]}]}`))
	if err != nil {
		t.Fatal(err)
	}

	j := approvalOf("new")
	j.Tool = tool
	b, err := r.Background(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}

	return b
}

func TestATotalIsOfItsPeriodOrUnknown(t *testing.T) {
	midnight := requested.Truncate(24 * time.Hour)
	for want, c := range map[string]withTotal{
		"29 of 40 used today":     {total: events.TotalCounted{Sum: 29e6, Until: midnight.AddDate(0, 0, 1)}},
		"0 of 40 used today":      {total: events.TotalCounted{Sum: 29e6, Until: midnight}},
		"an unknown amount of 40": {jobs: jobs{err: events.ErrUnavailable}},
	} {
		b := c.background(t, "shop__refund")
		if len(b.Totals) != 1 || !strings.HasPrefix(b.Totals[0].String(), want) || (b.EarlierCalls == nil) != (c.err != nil) {
			t.Errorf("got %+v, want %q", b, want)
		}
	}
}

func TestEarlierCallsAreListedOnceAndAsTheReaderMaySeeThem(t *testing.T) {
	var c withTotal
	for _, run := range []string{"retry", "retry", "first", "first"} {
		c.calls = append(c.calls, steps.Call{TurnAttempt: events.TurnAttempt{Run: run, WorkKey: "w"}, Step: events.TurnStep{Input: []byte(`{}`)}})
	}
	for tool, want := range map[string]string{"shop__refund": "{}", "write_page": ""} {
		if got := c.background(t, tool).EarlierCalls; len(got) != 2 || got[0].Arguments != want {
			t.Errorf("%s: got %+v, want two calls with the arguments %q", tool, got, want)
		}
	}
}
