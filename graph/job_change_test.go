package graph_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// soleJob has one job under every id. It keeps a value in parts as their text.
type soleJob struct {
	graph.Jobs
	j               job.Record
	getErr, loadErr error
}

func (s soleJob) Get(context.Context, string, string) (job.Record, error) { return s.j, s.getErr }

func (s soleJob) Load(_ context.Context, _ job.Record, v events.JobData) ([]byte, error) {
	return []byte(string(v.Bytes) + strings.Join(v.Parts, "")), s.loadErr
}

func (soleJob) Erased(context.Context, string) {}

func (soleJob) Background(context.Context, job.Record) (request, reason string, _ error) {
	return "", "", nil
}

func waitingPayment() job.Record {
	return job.Record{Handle: "ada", Key: events.RowKey("j"), Kind: events.JobApproval, State: events.JobWaiting, Tool: "send", Args: job.Text(`{"eur":120,"to":"bob"}`)}
}

const changeOfAJob = `mutation($changes: String!) { approveChangedJob(id: "job-1", changes: $changes) { __typename ... on Refused { code } } }`

func TestChangesThatReachNoHolder(t *testing.T) {
	payment, question := waitingPayment(), waitingPayment()
	question.Kind = events.JobQuestion
	for name, c := range map[string]struct {
		jobs                 graph.Jobs
		changes, token, code string
	}{
		"no fleet runs":                {code: "UNAVAILABLE"},
		"the job cannot be read":       {jobs: soleJob{getErr: events.ErrUnavailable}, code: "UNAVAILABLE"},
		"its arguments cannot be read": {jobs: soleJob{j: payment, loadErr: events.ErrUnavailable}, code: "UNAVAILABLE"},
		"no such job":                  {jobs: soleJob{getErr: errcode.New(errcode.UnknownJob, "it is gone")}, code: "UNKNOWN_JOB"},
		"a question":                   {jobs: soleJob{j: question}, code: "WRONG_STATE"},
		"a new argument":               {jobs: soleJob{j: payment}, changes: `{"usd":50}`, code: "BAD_ARGUMENTS"},
		"a reader":                     {jobs: soleJob{j: payment}, token: "read", code: "FORBIDDEN"},
		"a sender":                     {jobs: soleJob{j: payment}, token: "send", code: "FORBIDDEN"},
		// BAD_ARGUMENTS would tell them which arguments the call has.
		"the operator of another seat": {jobs: soleJob{j: payment}, changes: `{"usd":50}`, token: "operate seats=bob", code: "UNKNOWN_JOB"},
		"the decider of other jobs":    {jobs: soleJob{j: payment}, changes: `{"usd":50}`, token: "decide", code: "UNKNOWN_JOB"},
	} {
		w := ruled(t)
		deps := w.deps(t)
		deps.Jobs, deps.Tokens = c.jobs, tokens(t, "ann:"+annsToken+" "+cmp.Or(c.token, "operate"))
		got := post(graph.New(deps), request(changeOfAJob, vars{"changes": cmp.Or(c.changes, `{"eur":50}`)}))
		if !strings.Contains(got.Raw, `"code":"`+c.code+`"`) || len(w.ops) > 0 {
			t.Errorf("%s: got %s, want %s; the holder got %+v", name, got.Raw, c.code, w.ops)
		}
	}
}

// Otherwise a second approver would be told that her change was made, while the first one's is in the call too.
func TestAChangeStartsFromWhatTheAgentAskedFor(t *testing.T) {
	changed := waitingPayment()
	changed.Requested, changed.Args = changed.Args, job.Text(`{"eur":120,"to":"gil"}`)
	for _, j := range []job.Record{waitingPayment(), changed} {
		w := ruled(t)
		deps := w.deps(t)
		deps.Jobs = soleJob{j: j}
		got := post(graph.New(deps), request(changeOfAJob, vars{"changes": `{"eur":50}`}))
		want := operation.DecideJob{ID: "job-1", Verb: "change", Text: `{"eur":50,"to":"bob"}`, Admin: true}
		if !strings.Contains(got.Raw, "Accepted") || !slices.Equal(w.ops, []operation.Operation{want}) {
			t.Errorf("got %s; the holder got %+v, want %+v", got.Raw, w.ops, want)
		}
	}
}

func TestAJobsTitleAndRequesterAreNullUnlessItHasThem(t *testing.T) {
	for name, c := range map[string]struct {
		edit             func(*job.Record)
		title, requester string
	}{
		"a title":               {func(*job.Record) {}, `"Pay 120"`, `null`},
		"arguments in parts":    {func(j *job.Record) { j.Args = events.JobData{Parts: []string{`{"eur":`, `9}`}} }, `"Pay 9"`, `null`},
		"a changed call":        {func(j *job.Record) { j.Requested, j.Args = j.Args, job.Text(`{"eur":50}`) }, `"Pay 50"`, `null`},
		"a tool without one":    {func(j *job.Record) { j.Tool = "shop__refund" }, `null`, `null`},
		"a seat without titles": {func(j *job.Record) { j.Handle = "bob" }, `null`, `null`},
		"a sender":              {func(j *job.Record) { j.Baggage.Requester.Sender = "kim" }, `"Pay 120"`, `{"sender":"kim","user":null}`},
	} {
		deps, j := ruled(t).deps(t), waitingPayment()
		c.edit(&j)
		deps.Jobs = soleJob{j: j}
		got := post(graph.New(deps), request(`{ job(id: "job-1") { title requester { sender user } } }`, nil))
		if want := `{"job":{"title":` + c.title + `,"requester":` + c.requester + `}}`; string(got.Data) != want {
			t.Errorf("%s: got %s, want %s", name, got.Raw, want)
		}
	}
}
