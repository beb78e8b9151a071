package job_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

var now = time.Unix(1e9, 0)

func fresh() (question, approval, running job.Record) {
	return job.Ask(job.Record{Kind: events.JobQuestion, To: "ada"}, "why?", 0, now),
		job.Wait(job.Record{Kind: events.JobApproval, To: "ada"}, now),
		job.Launch(job.Record{Kind: events.JobSandbox}, "sb", "", now)
}

func TestDecide(t *testing.T) {
	question, approval, running := fresh()
	asks, long := job.Exit{Outcome: events.JobDone, Question: "which?"}, strings.Repeat("x", job.MaxText)
	again, _, _ := job.Decide(job.Finish(running, asks, now), job.Decision{Verb: job.Answer, Text: long}, false, now)
	again, _ = job.Split(job.Finish(job.Launch(again, "sb", "", now), asks, now))
	for name, c := range map[string]struct {
		j       job.Record
		d       job.Decision
		changed bool
		code    errcode.Code
	}{
		"another person":         {approval, job.Decision{Verb: job.Approve, By: "bob"}, false, errcode.NotYours},
		"an admin":               {approval, job.Decision{Verb: job.Deny, By: "bob", Admin: true}, true, ""},
		"anybody cancels":        {approval, job.Decision{Verb: job.Cancel, By: "bob"}, true, ""},
		"answer to an approval":  {approval, job.Decision{Verb: job.Answer, By: "ada", Text: "yes"}, false, errcode.WrongState},
		"approval of a question": {question, job.Decision{Verb: job.Approve, By: "ada"}, false, errcode.WrongState},
		"answer too long":        {question, job.Decision{Verb: job.Answer, By: "ada", Text: long + "x"}, false, errcode.BadArguments},
		"answer after the end":   {job.End(question, events.JobCancelled, "", now), job.Decision{Verb: job.Answer, By: "ada", Text: "x"}, false, errcode.WrongState},
		"answer to no question":  {running, job.Decision{Verb: job.Answer, Text: "x"}, false, errcode.WrongState},
		"retry while running":    {running, job.Decision{Verb: job.Retry}, false, errcode.WrongState},
		"late repeat":            {again, job.Decision{Verb: job.Answer, Text: long, Launch: 1}, false, ""},
		"late other answer":      {again, job.Decision{Verb: job.Answer, Text: "x", Launch: 1}, false, errcode.AlreadyDecided},
		"second answer":          {again, job.Decision{Verb: job.Answer, Text: long, Launch: 2}, true, ""},
	} {
		if _, changed, err := job.Decide(c.j, c.d, false, now); changed != c.changed || (err != nil || c.code != "") && !errcode.Is(err, c.code) {
			t.Errorf("%s: changed %t, %v; want %t, %q", name, changed, err, c.changed, c.code)
		}
	}
}

func TestMailThatReusesAnIndexOwesAnEffectOfItsOwn(t *testing.T) {
	j, seen := job.Record{Kind: events.JobApproval, State: events.JobWaiting}, map[job.Effect]bool{}
	for i := range 30 {
		j = job.Join(j, events.JobMail{EventIDs: []string{fmt.Sprint("m", i)}}, events.Questions{}, "")
		e := job.Owed(j)[0]
		if seen[e] {
			t.Fatalf("mail %d owes %+v, which a holder would take for done", i, e)
		}
		seen[e] = true
		j, _ = job.Performed(j, e)
	}
}

// TestRandomLives checks that jobs take only legal steps, leave earlier records intact, grant one call at most, and
// end with their sandboxes stopped.
func TestRandomLives(t *testing.T) {
	legal := map[events.JobState][]events.JobState{
		events.JobRunning: {events.JobWaiting, events.JobReady}, events.JobWaiting: {events.JobReady},
		events.JobReady: {events.JobResuming, events.JobRunning}, events.JobResuming: {events.JobStuck}, events.JobStuck: {events.JobReady},
	}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		question, approval, running := fresh()
		j, calls, live := []job.Record{question, approval, running}[seed%3], 0, map[string]bool{}
		for step := 0; job.Open(j) || len(job.Owed(j)) > 0; step++ {
			old := j
			before, _ := json.Marshal(old)
			live[j.Sandbox.ID] = true
			switch owed := job.Owed(j); {
			case r.IntN(3) == 0:
				d := job.Decision{Verb: []job.Verb{job.Answer, job.Approve, job.Deny, job.Retry, job.Cancel}[r.IntN(min(5, 4+step/20))], Text: "x", By: "ada"}
				var err error
				j, _, err = job.Decide(j, d, false, now)
				if _, changed, again := job.Decide(j, d, false, now); changed || (err == nil) != (again == nil) {
					t.Fatalf("seed %d: repeating %s: changed %t, %v", seed, d.Verb, changed, again)
				}
			case len(owed) > 0 && r.IntN(2) == 0:
				e := owed[r.IntN(len(owed))]
				j, _ = job.Performed(j, e)
				delete(live, e.Sandbox.ID)
			case j.State == events.JobRunning:
				j = job.Finish(j, job.Exit{Outcome: events.JobDone, Question: []string{"", "which?"}[r.IntN(2)]}, now)
			case job.LaunchDue(j):
				j = job.Launch(j, j.Sandbox.ID+[]string{"", "+"}[r.IntN(2)], "", now)
			case j.State == events.JobResuming && r.IntN(2) == 0:
				j = job.Stick(j, "no", now)
			case job.Accepts(j, j.Round, 1):
				var call bool
				if j, call = job.Resume(j, 1, 1, r.IntN(2) == 0, now); call {
					calls++
				}
			}
			after, _ := json.Marshal(old)
			if !bytes.Equal(before, after) || j.State != old.State && j.State != events.JobEnded && !slices.Contains(legal[old.State], j.State) {
				t.Fatalf("seed %d: from %s to %+v", seed, before, j)
			}
		}
		if delete(live, ""); calls > 1 || calls == 1 && !j.Approved || len(live) > 0 {
			t.Fatalf("seed %d: %d calls, sandboxes %v, at the end of %+v", seed, calls, live, j)
		}
	}
}
