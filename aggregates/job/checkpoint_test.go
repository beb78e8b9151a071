package job_test

import (
	"bytes"
	"reflect"
	"slices"
	"strconv"
	"strings"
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
		"failed":                 {func(*job.Record) {}, "last"},
		"timed out":              {func(j *job.Record) { j.Outcome = events.JobTimeout }, "last"},
		"lost":                   {func(j *job.Record) { j.Outcome = events.JobLost }, "last"},
		"with a schedule's mail": {func(j *job.Record) { j.Schedule = "nightly" }, "last"},
		"done":                   {func(j *job.Record) { j.Outcome = events.JobDone }, ""},
		"cancelled":              {func(j *job.Record) { j.End = events.JobCancelled }, ""},
		"stopped at its push":    {func(j *job.Record) { j.Why = job.WhyCalledOff("it is closed", "reopen it") }, ""},
		"pushed":                 {func(j *job.Record) { j.Push.Pushed = true }, ""},
		"nothing saved":          {func(j *job.Record) { j.Checkpoint = events.JobCheckpoint{} }, ""},
		"never launched":         {func(j *job.Record) { j.Push = events.JobPush{} }, "first"},
		"another conversation":   {func(j *job.Record) { j.Conversation = "chat" }, "first"},
		"another branch":         {func(j *job.Record) { j.Push.Ref = "other" }, "first"},
		"another repository":     {func(j *job.Record) { j.Spec.Repository.URL = "other" }, "first"},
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
		"before a schedule's":  func(_, next *job.Record) { next.Schedule = "nightly" },
		"both without a conversation": func(last, next *job.Record) {
			last.Conversation = last.ID()
			next.Conversation = next.ID()
		},
		"pushed by an older release": func(last, _ *job.Record) { last.Push.Old = "half" },
		"after an issue's job":       func(last, _ *job.Record) { last.Push.Ref = "issue" },
		"before one":                 func(_, next *job.Record) { next.Push.Ref = "issue" },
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

// failedRun returns a run of the schedule nightly, which names no conversation.
func failedRun(name string, created time.Time) *job.Record {
	j := failedOnIssue(events.RowKey(name), created)
	j.Schedule = "nightly"
	j.Conversation = j.ID()
	j.Push.Ref = "refs/heads/" + job.ProposalBranch(j.Handle, j.ID())

	return j
}

func TestAScheduleFollowsOnlyItsOwnLastRun(t *testing.T) {
	for name, c := range map[string]struct {
		change func(last, next *job.Record)
		want   bool
	}{
		"failed":    {func(_, _ *job.Record) {}, true},
		"timed out": {func(last, _ *job.Record) { last.Outcome = events.JobTimeout }, true},
		"lost":      {func(last, _ *job.Record) { last.Outcome = events.JobLost }, true},
		"in one conversation": {func(last, next *job.Record) {
			last.Conversation = "deps"
			next.Conversation = "deps"
		}, true},
		"another schedule":           {func(last, _ *job.Record) { last.Schedule = "weekly" }, false},
		"another sender":             {func(_, next *job.Record) { next.Sender = "chat:lee" }, false},
		"another party":              {func(_, next *job.Record) { next.Baggage.Party = "lee" }, false},
		"out of a conversation":      {func(last, _ *job.Record) { last.Conversation = "chat" }, false},
		"into a conversation":        {func(_, next *job.Record) { next.Conversation = "chat" }, false},
		"failed with inherited work": {func(last, _ *job.Record) { last.Checkpoint.Inherited = true }, false},
	} {
		last := failedRun("last", time.Unix(1000, 0))
		next := failedRun("next", time.Unix(2000, 0))
		c.change(last, next)

		if _, found := job.Predecessor([]*job.Record{last}, *next, "shop", next.Push.Ref); found != c.want {
			t.Errorf("%s: found is %t", name, found)
		}
	}
}

func TestOnlyAScheduleForgetsRefusedWork(t *testing.T) {
	now := time.Unix(1000, 0)
	exit := func(code int) func(job.Record) job.Record {
		return func(j job.Record) job.Record {
			return job.Finish(j, job.Exit{Outcome: events.JobFailed, Code: &code}, now)
		}
	}

	for name, c := range map[string]struct {
		end     func(job.Record) job.Record
		refused bool
	}{
		"exited with an error":   {exit(1), false},
		"lost before its push":   {func(j job.Record) job.Record { return job.Redo(j, "its host is lost", now) }, false},
		"refused in the sandbox": {exit(0), true},
		"the forge was down":     {func(j job.Record) job.Record { return job.Proposed(j, "it has failed for 24 hours", now) }, false},
	} {
		for _, schedule := range []string{"", "nightly"} {
			j := failedRun("run", now)
			j.Schedule = schedule

			ended := c.end(*j)
			want := !c.refused || schedule == ""
			if job.KeepsCheckpoint(ended) != want || strings.Contains(ended.Why, "is not kept") == want {
				t.Errorf("%s, schedule %q: the job says %q", name, schedule, ended.Why)
			}
		}
	}
}

func TestOnlyASchedulesLastRunIsNeverCrowdedOut(t *testing.T) {
	began := time.Unix(1000, 0)
	jobs := []*job.Record{failedRun("failed", began)}
	for minute := 1; minute <= 2; minute++ {
		done := failedRun(strconv.Itoa(minute), began.Add(time.Duration(minute)*time.Minute))
		done.Outcome = events.JobDone
		jobs = append(jobs, done)
	}
	for range 200 {
		jobs = append(jobs, &job.Record{Key: "newer", State: events.JobEnded, Closed: true, Since: began.Add(time.Hour)})
	}

	// Without the last run, the next one would get the failed run's work again.
	expired := job.Expired(jobs, began.Add(time.Hour))
	if !slices.Contains(expired, jobs[1].Key) || slices.Contains(expired, jobs[2].Key) {
		t.Errorf("expired: %q", slices.Compact(expired))
	}
}

// Or the erasure of the person whose work it has would spare it.
func TestAQuestionLeavesAJobInherited(t *testing.T) {
	j := job.Record{Checkpoint: events.JobCheckpoint{Inherited: true, From: "job-1"}}
	if job.AskAfterPush(j, 0, time.Unix(1000, 0)).Checkpoint != j.Checkpoint {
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

// The holder takes the commit at which a launch starts for checked, so a new branch must start on the base branch.
func TestWorkAfterAQuestionIsHandedOnFromWhereItsBranchBegan(t *testing.T) {
	now := time.Unix(1000, 0)
	j := *failedRun("run", now)
	for _, launch := range []events.JobPush{{Start: "before any push"}, {Start: "main"}, {Old: "half", Start: "half"}} {
		j.Push.Old = launch.Old
		j.Push.Start = launch.Start
		j = job.AskAfterPush(j, 0, now)
	}
	stored := job.Checkpoint{Work: []byte("work"), Push: events.JobPush{Ref: j.Push.Ref, Old: "more", Start: "more"}}

	j.Outcome = events.JobFailed
	if got := job.HandOver(j, stored, events.JobPush{Ref: "next", Start: "later"}); got.Push != (events.JobPush{Ref: "next", Start: "main"}) {
		t.Errorf("the next job gets %+v", got)
	}

	j.Outcome = ""
	if got := job.HandOver(j, stored, stored.Push); got.Push != stored.Push {
		t.Errorf("a retry gets %+v", got)
	}
}
