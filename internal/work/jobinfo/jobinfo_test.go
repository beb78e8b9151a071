package jobinfo_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/internal/work/jobinfo"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/internal/work/steps"
	"github.com/seat-tenure/tenure/projections"
)

var requested = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func approvalOf(key string) job.Record {
	return job.Record{
		Handle: "desk", Key: key, Kind: events.JobApproval, State: events.JobWaiting, Conversation: "c", Created: requested,
		Mail: []events.JobMail{{EventIDs: []string{"m"}}},
	}
}

// jobs has no index, and fails with err.
type jobs struct {
	all []job.Record
	err error
}

func (jobs) Get(context.Context, string, string) (job.Record, error) { return job.Record{}, nil }

func (j jobs) Scan(_ context.Context, _ string, visit func(job.Record)) (uint64, error) {
	for _, r := range j.all {
		visit(r)
	}
	return 0, j.err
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
}

func (l ledger) Completion(string, string) (projections.Completion, bool, error) {
	return l.turns[0], true, nil
}

func (l ledger) Turns(projections.TurnFilter, uint64, int) (projections.Page[projections.Completion], error) {
	return projections.Page[projections.Completion]{Items: l.turns}, nil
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
		"no list of turns": {readerOf(alone, nil), []outcome.Mark{{Kind: outcome.MailUnchecked}}},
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

type recorded []events.TurnStep

func (r recorded) Work(context.Context, string, string, string) ([]steps.Attempt, error) {
	return []steps.Attempt{{Steps: append(r, events.TurnStep{Kind: events.StepEnded})}}, nil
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
