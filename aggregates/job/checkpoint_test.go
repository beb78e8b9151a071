package job_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func FuzzDecodeCheckpoint(f *testing.F) {
	f.Add(job.Checkpoint{Launch: 2, Number: 3, At: time.Unix(5, 0).UTC(), Afresh: "two\nlines", Work: []byte("\n{}\n")}.Encode())
	f.Add([]byte("{}"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c := job.DecodeCheckpoint(data)
		if !bytes.HasSuffix(data, c.Work) {
			t.Errorf("%q is not the end of %q", c.Work, data)
		}

		c.Work = data
		if again := job.DecodeCheckpoint(c.Encode()); !bytes.Equal(again.Work, data) || again.After(c) || c.After(again) {
			t.Errorf("%+v became %+v", c, again)
		}
	})
}

// The placer repeats a handover for as long as the job finds no slot.
func TestHandOverIsFinalAndCanBeRepeated(t *testing.T) {
	start := events.JobPush{Ref: "issue", Start: "main"}
	j := job.Record{Sandbox: events.JobLaunch{Launch: 2}}
	lateWrite := job.Checkpoint{Launch: 2, Number: 1 << 30}

	for _, stored := range []job.Checkpoint{{}, {Launch: 1, Work: []byte("old"), Push: start}, {Launch: 2, Number: 7, Work: []byte("work"), Push: start}} {
		for _, now := range []events.JobPush{start, {Ref: "issue", Start: "later"}, {Ref: "issue", Old: "hers", Start: "hers"}} {
			first := job.HandOver(j, stored, now)
			if again := job.HandOver(j, first, now); !reflect.DeepEqual(first, again) || lateWrite.After(first) {
				t.Errorf("%+v became %+v, and then %+v", stored, first, again)
			}

			continues := stored.Launch == 2 && now.Old == ""
			if (len(first.Work) > 0) != continues || (first.Afresh == "") != continues {
				t.Errorf("at %+v, %+v became %+v", now, stored, first)
			}
		}
	}
}

func failedOnIssue(key string, created time.Time) *job.Record {
	return &job.Record{
		Handle: "dev", Key: key, Kind: events.JobSandbox, Conversation: "team/shop#1", Created: created, Since: created,
		State: events.JobEnded, End: events.JobCompleted, Outcome: events.JobFailed, Closed: true,
		Spec: &events.SandboxSpec{Repository: &events.RepositorySpec{URL: "shop"}},
		Push: events.JobPush{Ref: "issue"}, Checkpoint: events.JobCheckpoint{Saved: created},
	}
}

func TestOnlyTheIssuesLastRunHandsItsWorkOn(t *testing.T) {
	began := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		change func(last *job.Record)
		want   string // the key of the job whose work the next one gets
	}{
		"failed":               {func(*job.Record) {}, "last"},
		"timed out":            {func(j *job.Record) { j.Outcome = events.JobTimeout }, "last"},
		"lost":                 {func(j *job.Record) { j.Outcome = events.JobLost }, "last"},
		"done":                 {func(j *job.Record) { j.Outcome = events.JobDone }, ""},
		"cancelled":            {func(j *job.Record) { j.End = events.JobCancelled }, ""},
		"stopped at its push":  {func(j *job.Record) { j.Why = job.WhyCalledOff("it is closed", "reopen it") }, ""},
		"pushed":               {func(j *job.Record) { j.Push.Pushed = true }, ""},
		"nothing saved":        {func(j *job.Record) { j.Checkpoint = events.JobCheckpoint{} }, ""},
		"never launched":       {func(j *job.Record) { j.Push = events.JobPush{} }, "first"},
		"another conversation": {func(j *job.Record) { j.Conversation = "chat" }, "first"},
		"another branch":       {func(j *job.Record) { j.Push.Ref = "other" }, "first"},
		"another repository":   {func(j *job.Record) { j.Spec.Repository.URL = "other" }, "first"},
	} {
		last := failedOnIssue("last", began.Add(time.Hour))
		c.change(last)

		got, found := job.Predecessor([]*job.Record{last, failedOnIssue("first", began)}, job.Record{Conversation: "team/shop#1"}, "shop", "issue")
		if found != (c.want != "") || (found && got.Key != c.want) {
			t.Errorf("%s: got %q, %t; want %q", name, got.Key, found, c.want)
		}
	}
}

func TestAProposalFollowsOnlyItsCustomersLastOne(t *testing.T) {
	refOf := func(j *job.Record) string { return "refs/heads/" + job.ProposalBranch(j.Handle, j.ID()) }
	for name, change := range map[string]func(last, next *job.Record){
		"":                     func(_, _ *job.Record) {},
		"another sender":       func(last, _ *job.Record) { last.Sender = "chat:lee" },
		"another party":        func(last, _ *job.Record) { last.Baggage.Party = "lee" },
		"another conversation": func(last, _ *job.Record) { last.Conversation = "chat" },
		"a schedule's":         func(last, _ *job.Record) { last.Schedule = "nightly" },
		"partly pushed":        func(last, _ *job.Record) { last.Push.Old = "half" },
		"after an issue's job": func(last, _ *job.Record) { last.Push.Ref = "issue" },
		"before one":           func(_, next *job.Record) { next.Push.Ref = "issue" },
	} {
		last := failedOnIssue(events.RowKey("last"), time.Unix(1000, 0))
		next := failedOnIssue(events.RowKey("next"), time.Unix(2000, 0))
		last.Push.Ref = refOf(last)
		next.Push.Ref = refOf(next)
		change(last, next)

		if _, found := job.Predecessor([]*job.Record{last}, *next, "shop", next.Push.Ref); found != (name == "") {
			t.Errorf("%q: found is %t", name, found)
		}
	}
}

// Or the erasure of the person whose work it has would spare it.
func TestAQuestionLeavesAJobInherited(t *testing.T) {
	j := job.Record{Checkpoint: events.JobCheckpoint{Inherited: true}}
	if !job.AskAfterPush(j, 0, time.Unix(1000, 0)).Checkpoint.Inherited {
		t.Error("the job has forgotten it")
	}
}

func TestNewerJobsCrowdOutNoKeptCheckpoint(t *testing.T) {
	began := time.Unix(1000, 0)
	cancelled := failedOnIssue("cancelled", began.Add(time.Minute)) // only it says that the kept work is not wanted
	cancelled.End = events.JobCancelled

	jobs := []*job.Record{failedOnIssue("kept", began), cancelled}
	for range 200 {
		jobs = append(jobs, &job.Record{Key: "newer", State: events.JobEnded, Closed: true, Since: began.Add(time.Hour)})
	}

	for age, want := range map[time.Duration]bool{job.KeepEndedFor: false, job.KeepEndedFor + time.Second: true} {
		expired := job.Expired(jobs, began.Add(age))
		if got := slices.Contains(expired, "kept"); got != want {
			t.Errorf("after %v, expired is %t", age, got)
		}
		if !want && slices.Contains(expired, "cancelled") {
			t.Errorf("after %v, the later job has gone first", age)
		}
	}
}

func TestCapsCutAJobShortOnlySoOften(t *testing.T) {
	j := job.Record{Spec: &events.SandboxSpec{Checkpoint: 5000}, Push: events.JobPush{Ref: "issue"}}
	for launch, want := range map[int]bool{1: true, 24: true, 25: false} {
		j.Sandbox.Launch = launch
		if got := job.WaitsAtCap(j); got != want {
			t.Errorf("after launch %d, it waits: %t", launch, got)
		}
	}
}
