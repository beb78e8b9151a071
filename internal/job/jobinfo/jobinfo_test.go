package jobinfo_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobinfo"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

var requested = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func approvalOf(key string) job.Record {
	return job.Record{
		Handle: "desk", Key: key, Kind: events.JobApproval, State: events.JobWaiting, Conversation: "c", Created: requested,
		Mail: []events.JobMail{{EventIDs: []string{"m"}}},
	}
}

// jobs does not know which jobs have the same call, and fails with err.
type jobs struct {
	all []job.Record
	err error
}

func (jobs) Get(_ context.Context, handle, _ string) (job.Record, error) {
	if handle == "erased" {
		return job.Record{}, errcode.New(errcode.UnknownJob, "it is gone")
	}
	return job.Record{}, nil
}

func (j jobs) Summaries(context.Context) (all []*job.Summary, _ error) {
	for _, r := range j.all {
		all = append(all, job.Summarize(r, ""))
	}
	return all, j.err
}

func (jobs) Load(_ context.Context, _ job.Record, args events.JobData) ([]byte, error) {
	return args.Bytes, nil
}

func (jobs) Background(context.Context, job.Record) (request, reason string, _ error) {
	return "", "", nil
}

func (j jobs) Total(context.Context, string, string) (events.TotalCounted, error) {
	return events.TotalCounted{}, j.err
}

// indexed knows that all its jobs have the same call.
type indexed struct{ jobs }

func (x indexed) Summaries(context.Context) (all []*job.Summary, _ error) {
	for _, j := range x.all {
		all = append(all, job.Summarize(j, "call"))
	}
	return all, nil
}

// ledger has the completions of one seat, newest first.
type ledger struct {
	projections.Reader
	turns []projections.Completion
	more  bool // it has older ones
	err   error
}

func (l ledger) Completion(string, string) (projections.Completion, bool, error) {
	return l.turns[0], true, nil
}

func (l ledger) Turns(projections.TurnFilter, uint64, int) (projections.Page[projections.Completion], error) {
	return projections.Page[projections.Completion]{Items: l.turns, More: l.more}, l.err
}

func readerOf(all jobinfo.Jobs, view projections.Reader, inbox ...outcome.WaitingMail) *jobinfo.Reader {
	return &jobinfo.Reader{
		Who: identity.OfPerson("ada", identity.Admin), Jobs: all,
		View:  func(_ context.Context, fn func(projections.Reader) error) error { return fn(view) },
		Inbox: func(context.Context, string, int) ([]outcome.WaitingMail, bool) { return inbox, true },
	}
}

func TestMarks(t *testing.T) {
	j, other, later := approvalOf("new"), approvalOf("old"), requested.Add(time.Hour)
	alone := jobs{all: []job.Record{j}}
	newer := projections.Completion{EventID: "n", At: later, Detail: &events.TurnDetail{Conversation: "c"}}
	noInbox := readerOf(alone, ledger{})
	noInbox.Inbox = nil
	for name, c := range map[string]struct {
		reader *jobinfo.Reader
		want   []outcome.Mark
	}{
		"nothing new":      {readerOf(alone, ledger{}, outcome.WaitingMail{Mail: events.Mail{ID: "m", Conversation: "c"}, At: later}), nil},
		"mail that waits":  {readerOf(alone, ledger{}, outcome.WaitingMail{Mail: events.Mail{ID: "n", Conversation: "c"}, At: later}), []outcome.Mark{{Kind: outcome.NewerMail, At: later}}},
		"a newer turn":     {readerOf(alone, ledger{turns: []projections.Completion{newer}}), []outcome.Mark{{Kind: outcome.NewerMail, At: later}}},
		"no inbox":         {noInbox, []outcome.Mark{{Kind: outcome.MailUnchecked}}},
		"no list of turns": {readerOf(alone, ledger{err: events.ErrUnavailable}), []outcome.Mark{{Kind: outcome.MailUnchecked}}},
		"the same call":    {readerOf(indexed{jobs{all: []job.Record{other, j}}}, ledger{}), []outcome.Mark{{Kind: outcome.SameCallWaits, Job: other.ID(), At: requested}}},
	} {
		got, err := c.reader.Marks(t.Context(), j)
		for i := range got {
			got[i].Text = ""
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	if _, err := readerOf(jobs{err: events.ErrUnavailable}, ledger{}).MarkTexts(t.Context(), []job.Record{j}); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("without the list of jobs: %v", err)
	}
}

func TestTheWarningOfAWaitingApprovalIsAMark(t *testing.T) {
	tried := approvalOf("new")
	tried.Why = approval.TriedBefore(requested, events.CallUnknown)
	denied := tried
	denied.State, denied.Outcome, denied.Why = events.JobReady, events.JobDenied, "too much"
	r := readerOf(jobs{all: []job.Record{tried}}, ledger{})
	want := []outcome.Mark{{Kind: outcome.SameCallMade, Text: tried.Why, At: requested}}
	if got, err := r.Marks(t.Context(), tried); err != nil || !slices.Equal(got, want) {
		t.Errorf("while it waits: got %+v, %v", got, err)
	}
	tried.ApproveAfter = requested.Add(time.Minute)
	want = append(want, outcome.Mark{Kind: outcome.SameCallMade, Text: job.TooEarly(tried), At: tried.ApproveAfter})
	if got, err := r.Marks(t.Context(), tried); err != nil || !slices.Equal(got, want) {
		t.Errorf("while that call may be under way: got %+v, %v", got, err)
	}
	if got, err := r.Marks(t.Context(), denied); err != nil || got != nil {
		t.Errorf("once it is denied: got %+v, %v", got, err)
	}
}

func TestAnApprovedCallHasNoWarning(t *testing.T) {
	j := approvalOf("new")
	j.State = events.JobReady
	j.Approved = true
	j.Why = approval.TriedBefore(requested, events.CallUnknown)
	j.ApproveAfter = requested.Add(time.Minute)
	if got, err := readerOf(jobs{all: []job.Record{j}}, ledger{}).Marks(t.Context(), j); err != nil || got != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}

type recorded []events.TurnStep

func (r recorded) Work(context.Context, string, string, string) ([]steps.Attempt, error) {
	return []steps.Attempt{{Steps: append(r, events.TurnStep{Kind: events.StepEnded})}}, nil
}

func (recorded) Calls(context.Context, steps.CallQuery) ([]steps.Call, steps.Place, error) {
	return nil, steps.Place{}, nil
}

func TestBackgroundShowsOnlyWhatTheReaderMaySee(t *testing.T) {
	r := readerOf(jobs{}, ledger{turns: []projections.Completion{{EventID: "m"}}})
	turn := recorded{
		{Kind: events.StepMail, Input: []byte(`{"data":{"text":"a refund, please"}}`)},
		{Kind: events.StepCall, Tool: "recall", Input: []byte(`{}`), Output: []byte(`"a note"`)},
	}
	r.Records = turn
	for access, want := range map[identity.Access]job.Lookup{
		identity.Read: {Tool: "recall", Arguments: "{}", Result: "a note"}, identity.Decide: {Tool: "recall", Withheld: true},
	} {
		r.Who = identity.OfPerson("ada", access)
		if b, err := r.Background(t.Context(), approvalOf("new")); err != nil || b.Message != "a refund, please" || !slices.Equal(b.Lookups, []job.Lookup{want}) {
			t.Errorf("with %v: %+v, %v", access, b, err)
		}
	}
	r.Records = append(turn, events.TurnStep{Kind: events.StepMail, Input: []byte(`"cut short"`)})
	if b, _ := r.Background(t.Context(), approvalOf("new")); b.Message != "" {
		t.Errorf("a part of the mail is shown as all of it: %q", b.Message)
	}
}

func TestBackgroundListsARepeatedCallOnce(t *testing.T) {
	paid := events.TurnStep{Kind: events.StepCall, Tool: "shop__refund", Input: []byte(`{}`), Outcome: "made", Output: []byte(`"paid"`)}
	repeat := paid
	repeat.Output = []byte(`"paid, with a note"`)
	repeat.Replayed = true

	r := readerOf(jobs{}, ledger{turns: []projections.Completion{{EventID: "m"}}})
	r.Who = identity.OfPerson("ada", identity.Read)
	for name, turn := range map[string]recorded{"both steps": {paid, repeat}, "the first is lost": {repeat}} {
		r.Records = append(turn, events.TurnStep{Kind: events.StepMail, Input: []byte(`{"data":{"text":"a refund, please"}}`)})
		if b, err := r.Background(t.Context(), approvalOf("new")); err != nil || len(b.Lookups) != 1 {
			t.Errorf("%s: got %+v, %v", name, b.Lookups, err)
		}
	}
}

// edited returns the approval "old" after an edit.
func edited(edit func(*job.Record)) job.Record {
	j := approvalOf("old")
	edit(&j)
	return j
}

func expectMarks(t *testing.T, r *jobinfo.Reader, j job.Record, want string) {
	t.Helper()
	texts, err := r.MarkTexts(t.Context(), []job.Record{j})
	if got := strings.Join(texts[0], "; "); err != nil || (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}

func TestMarksOfOtherCalls(t *testing.T) {
	j := approvalOf("new")
	for want, other := range map[string]job.Record{
		"Z, has made the same call":      edited(func(o *job.Record) { o.State, o.Spent, o.Outcome = events.JobEnded, true, events.JobMade }),
		"Z, may have made the same call": edited(func(o *job.Record) { o.State, o.Spent = events.JobEnded, true }),
		"a job that you may not see":     edited(func(o *job.Record) { o.To = "bob" }),
		"":                               edited(func(o *job.Record) { o.Handle = "erased" }),
	} {
		r := readerOf(indexed{jobs{all: []job.Record{other, j}}}, ledger{})
		if other.To != "" {
			r.Who = identity.OfPerson("ada", identity.Decide)
		}
		expectMarks(t, r, j, want)
	}
	expectMarks(t, readerOf(indexed{jobs{all: []job.Record{approvalOf("old")}}}, ledger{}), j, "") // j is newer than the list

	unreadable := readerOf(jobs{err: events.ErrUnavailable}, ledger{})
	expectMarks(t, unreadable, edited(func(j *job.Record) { j.State = events.JobEnded }), "")
	expectMarks(t, unreadable, edited(func(j *job.Record) { j.Kind = events.JobQuestion }), "")
}

func TestMarkOfAChangedServer(t *testing.T) {
	r := readerOf(jobs{}, ledger{})
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, servers: {shop: {command: [shop]}}, roles: [{handle: desk, servers: [shop], runner: {exec: [agent]}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Company = c
	expectMarks(t, r, edited(func(j *job.Record) { j.Tool, j.Server = "shop__refund", "another digest" }), "server has changed")
}

func TestWhichMailIsNewer(t *testing.T) {
	const newer, unchecked = "conversation has newer mail", "may have newer mail"
	j := approvalOf("new")
	turnOf := func(conversation, from string, after time.Duration) ledger {
		d := &events.TurnDetail{Conversation: conversation, From: []string{from}}
		return ledger{turns: []projections.Completion{{EventID: "n", At: requested.Add(after), Detail: d}}, more: true}
	}
	expectMarks(t, readerOf(jobs{}, turnOf("c", "", -time.Hour)), j, "")
	expectMarks(t, readerOf(jobs{}, turnOf("d", "", time.Hour)), j, unchecked)
	expectMarks(t, readerOf(jobs{}, nil), edited(func(j *job.Record) { j.Mail = nil }), "")

	ofSender := edited(func(j *job.Record) {
		j.Conversation, j.Sender, j.Baggage.Scope = job.Record{Key: events.RowKey("old")}.ID(), "web:kim", "sender:web:kim"
	})
	view := &counted{ledger: turnOf("", "web:kim", time.Hour)}
	r := readerOf(jobs{}, view)
	for range 2 {
		expectMarks(t, r, ofSender, newer)
	}
	if want := []projections.TurnFilter{{Handle: "desk"}}; !slices.Equal(view.asked, want) {
		t.Errorf("it read the turns of %+v, want those of the seat, once", view.asked)
	}
}

// counted notes which turns are asked for.
type counted struct {
	ledger
	asked []projections.TurnFilter
}

func (c *counted) Turns(f projections.TurnFilter, before uint64, limit int) (projections.Page[projections.Completion], error) {
	c.asked = append(c.asked, f)
	return c.ledger.Turns(f, before, limit)
}

// saved has kept a request and a reason of each job.
type saved struct{ jobs }

func (s saved) Background(context.Context, job.Record) (request, reason string, _ error) {
	return "as saved", "a reason", s.err
}

// work has the steps of one attempt under each conversation and work key.
type work map[string][]events.TurnStep

func (w work) Work(_ context.Context, _, conversation, key string) (attempts []steps.Attempt, err error) {
	if all, ok := w[conversation+key]; ok {
		attempts = []steps.Attempt{{Steps: all}}
	}
	if key == "unreadable" {
		err = events.ErrUnavailable
	}
	return attempts, err
}

func (work) Calls(context.Context, steps.CallQuery) ([]steps.Call, steps.Place, error) {
	return nil, steps.Place{}, nil
}

func mailStep(sender, data string) events.TurnStep {
	return events.TurnStep{Kind: events.StepMail, Input: fmt.Appendf(nil, `{"sender":%q,"data":%s}`, sender, data)}
}

var ended = events.TurnStep{Kind: events.StepEnded}

func TestBackgroundWithoutAWholeRecord(t *testing.T) {
	j, mail := approvalOf("new"), mailStep("", `"as recorded"`)
	records := work{"whole": {mail, ended}, "unreadable": {mail, ended}, "open": {mail}}
	for name, c := range map[string]struct {
		key     string
		records jobinfo.Records
		j       job.Record
	}{
		"turns are not recorded": {"whole", nil, j},
		"the job has no mail":    {"whole", records, edited(func(j *job.Record) { j.Mail = nil })},
		"its mail has no id":     {"whole", records, edited(func(j *job.Record) { j.Mail[0].EventIDs = nil })},
		"the steps have expired": {"expired", records, j},
		"they cannot be read":    {"unreadable", records, j},
		"they have no end":       {"open", records, j},
	} {
		r := readerOf(saved{}, ledger{turns: []projections.Completion{{WorkKey: c.key}}})
		r.Records = c.records
		if b, err := r.Background(t.Context(), c.j); err != nil || b.Message != "as saved" || b.Reason != "a reason" || b.Lookups != nil {
			t.Errorf("%s: %+v, %v", name, b, err)
		}
	}
	for failure, want := range map[error]error{events.ErrUnavailable: events.ErrUnavailable, events.ErrNotFound: nil} {
		if _, err := readerOf(saved{jobs{err: failure}}, ledger{}).Background(t.Context(), j); !errors.Is(err, want) {
			t.Errorf("%v became %v", failure, err)
		}
	}
}

func TestBackgroundReachesBackOverAQuestion(t *testing.T) {
	r := readerOf(jobs{}, ledger{turns: []projections.Completion{
		{EventIDs: []string{"m"}, WorkKey: "second", Position: 2, Detail: &events.TurnDetail{Conversation: "given as it suspended"}},
		{WorkKey: "first", Position: 1, Next: "m"},
	}})
	call := func(tool, output string, final bool) events.TurnStep {
		return events.TurnStep{Kind: events.StepCall, Tool: tool, Output: []byte(output), Final: final}
	}
	const image, odd = `{"content":[{"type":"image"}]}`, `{"content":[{"type":"text","text":7}]}`
	r.Who, r.Records = identity.OfPerson("ada", identity.Decide), work{
		"first": {mailStep("web:kim", `"a refund"`), call("charge", `1`, false), call("ask", ``, true), ended},
		"second": {
			mailStep("store", `{"reply":"it came back"}`),
			call("shop__order", `{"content":[{"type":"text","text":"a"},{"type":"text","text":"b"}]}`, false),
			call("shop__photo", image, false), call("shop__count", odd, false), call("shop__stock", `{"n":1}`, false),
			{Kind: events.StepOwnTool, Tool: "own__file", Output: []byte(`"a secret"`)},
			call("shop__refund", ``, true), ended,
		},
	}
	want := job.Background{Sender: "web:kim", Message: "a refund", Lookups: []job.Lookup{
		{Tool: "ask", Result: "it came back"}, {Tool: "shop__order", Result: "a\nb"}, {Tool: "shop__photo", Result: image},
		{Tool: "shop__count", Result: odd}, {Tool: "shop__stock", Result: `{"n":1}`}, {Tool: "own__file", Withheld: true},
	}}
	if got, err := r.Background(t.Context(), edited(func(j *job.Record) { j.Baggage.Chain = "chain" })); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
