package intake_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// keptMail has a taking, which keeps the mail of support with these ids. Any job that is asked for is running.
type keptMail []string

func (keptMail) Get(context.Context, string, string) (events.JobRecorded, error) {
	return events.JobRecorded{State: events.JobRunning}, nil
}

func (k keptMail) Keeps(_ context.Context, handle, id string) (bool, error) {
	return handle == "support" && slices.Contains(k, id), nil
}

func (keptMail) KeptFrom(context.Context, string, string) (_ mailid.Owner, kept bool, _ error) {
	return mailid.Owner{}, false, nil
}

func TestFollowingKeptMail(t *testing.T) {
	result := job.FinishedID("job-" + events.RowKey("j"))
	for name, c := range map[string]struct {
		ref  intake.Ref
		want error
	}{
		"kept mail":                 {intake.Ref{ID: "kept", UntilPerson: true}, intake.ErrPersonDecides},
		"work that goes on with it": {intake.Ref{ID: "asked", UntilPerson: true}, intake.ErrPersonDecides},
		"mail that is only queued":  {intake.Ref{ID: "queued", UntilPerson: true}, context.DeadlineExceeded},
		"a job's own state counts":  {intake.Ref{ID: result, UntilPerson: true}, context.DeadlineExceeded},
		"parked, sent again, kept":  {intake.Ref{ID: "again", UntilPerson: true}, intake.ErrPersonDecides},
		"a caller who waits on":     {intake.Ref{ID: "kept"}, context.DeadlineExceeded},
		"mail that she answered":    {intake.Ref{ID: "answered", UntilPerson: true}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			in, w := newIntake(t)
			in.Jobs = keptMail{"kept", "answered", "again", result} // the index may be behind
			w.parked, in.Resent = []projections.Parked{{EventID: "again"}}, func(context.Context, projections.Parked) bool { return true }
			for id, next := range map[string]string{"asked": "kept", "answered": "reply", "reply": ""} {
				w.done[id] = projections.Completion{Handle: "support", EventID: id, Next: next}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
			defer cancel()
			c.ref.Handle, c.ref.Follow = "support", true
			if got, err := in.Await(ctx, reader, c.ref); !errors.Is(err, c.want) || err == nil && got.EventID != "reply" {
				t.Errorf("%s: got %+v, %v; want %v", name, got, err, c.want)
			}
		})
	}
}

func TestWithoutJobsNoMailIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newIntake(t)
		ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
		defer cancel()
		if _, err := in.Await(ctx, reader, intake.Ref{Handle: "support", ID: "m", Follow: true, UntilPerson: true}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

func TestWhoWatchesKeptMailIsToldOfThePerson(t *testing.T) {
	for _, ref := range []intake.Ref{{ID: "kept"}, {ID: "kept", Follow: true}, {ID: "queued"}} {
		synctest.Test(t, func(t *testing.T) {
			in, _ := newIntake(t)
			in.Jobs, in.Previews, ref.Handle = keptMail{"kept"}, live.New(live.Config{Holder: nobodyHolds}), "support"
			ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
			defer cancel()
			told := false
			_, err := in.Watch(ctx, reader, ref, func(e preview.Event) error {
				told = told || e.Kind == preview.Waiting && e.Text == preview.ForPerson
				return nil
			})
			if !errors.Is(err, context.DeadlineExceeded) || told != (ref.ID == "kept") {
				t.Errorf("%+v: she is told: %t; %v", ref, told, err)
			}
		})
	}
}

func nobodyHolds(string) string { return "" }

// Only a question to a colleague is hidden from a send token.
func TestMailThatAPersonAnsweredHasAskedNobody(t *testing.T) {
	in, w := newIntake(t)
	w.done["token:shop/m"] = projections.Completion{Handle: "support", Next: "job-" + events.RowKey("j") + ".2.reply"}
	if c, _, err := in.Read(t.Context(), shop, intake.Ref{Handle: "support", ID: "m"}); err != nil || c.Next == "" || len(c.Reply) > 0 {
		t.Errorf("got %+v, %v", c, err)
	}
}

// countedKeeps counts how often the takings are asked, which may read all jobs.
type countedKeeps struct {
	keptMail
	asked int
}

func (c *countedKeeps) Keeps(context.Context, string, string) (bool, error) {
	c.asked++
	return false, nil
}

func TestOnlyWorkThatHasStalledAsksForTakings(t *testing.T) {
	in, _ := newIntake(t)
	jobs := &countedKeeps{}
	in.Jobs = jobs
	if _, found, err := in.Read(t.Context(), reader, intake.Ref{Handle: "support", ID: "m", Follow: true}); found || err != nil || jobs.asked > 0 {
		t.Errorf("found is %t after %d questions; %v", found, jobs.asked, err)
	}
}

// waitingJob has a job of one kind under every id.
type waitingJob struct {
	keptMail
	kind events.JobKind
}

func (w waitingJob) Get(context.Context, string, string) (events.JobRecorded, error) {
	return events.JobRecorded{Kind: w.kind, State: events.JobWaiting}, nil
}

func TestFollowingGoesOnThroughTimersAndQuestionsToSeats(t *testing.T) {
	for kind, want := range map[events.JobKind]error{
		events.JobQuestion: intake.ErrPersonDecides, events.JobTimer: context.DeadlineExceeded, events.JobQuestions: context.DeadlineExceeded,
	} {
		synctest.Test(t, func(t *testing.T) {
			in, w := newIntake(t)
			in.Jobs = waitingJob{kind: kind}
			w.done["m"] = projections.Completion{Handle: "support", EventID: "m", Next: job.FinishedID("job-" + events.RowKey("j"))}
			ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
			defer cancel()
			if _, err := in.Await(ctx, reader, intake.Ref{Handle: "support", ID: "m", Follow: true, UntilPerson: true}); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", kind, err, want)
			}
		})
	}
}
