package job_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestTheFirstVersionThatIsApprovedStays(t *testing.T) {
	const asked, lower = `{"eur":120}`, `{"eur":50}`
	approve := job.Decision{Verb: job.Approve, By: "ada"}
	change := func(args string) job.Decision { return job.Decision{Verb: job.Change, By: "ada", Text: args} }
	for name, c := range map[string]struct {
		decisions       []job.Decision
		args, requested string
		last            errcode.Code // "" if the last decision is accepted
	}{
		"a change":                {[]job.Decision{change(lower)}, lower, asked, ""},
		"the same change again":   {[]job.Decision{change(lower), change(lower)}, lower, asked, ""},
		"nothing is changed":      {[]job.Decision{change(asked), approve}, asked, "", ""},
		"another change":          {[]job.Decision{change(lower), change(`{"eur":60}`)}, lower, asked, errcode.AlreadyDecided},
		"approved after a change": {[]job.Decision{change(lower), approve}, lower, asked, errcode.AlreadyDecided},
		"changed after approval":  {[]job.Decision{approve, change(lower)}, asked, "", errcode.AlreadyDecided},
		"no object":               {[]job.Decision{change(`[50]`)}, asked, "", errcode.BadArguments},
		"no JSON":                 {[]job.Decision{change(`{"eur":`)}, asked, "", errcode.BadArguments},
		"too long":                {[]job.Decision{change(`{"a":"` + strings.Repeat("x", job.MaxText) + `"}`)}, asked, "", errcode.BadArguments},
	} {
		_, j, _ := fresh()
		j.Args = job.Text(asked)
		var err error
		for _, d := range c.decisions {
			j, _, err = job.Decide(j, d, false, now)
		}
		if string(j.Args.Bytes) != c.args || string(j.Requested.Bytes) != c.requested || (err == nil) != (c.last == "") || err != nil && !errcode.Is(err, c.last) {
			t.Errorf("%s: the call has %.30s instead of %s, after %v", name, j.Args.Bytes, j.Requested.Bytes, err)
		}
	}
}

func TestOnlyADenialIsTakenWhileAnInterruptedCallCanTakeEffect(t *testing.T) {
	_, j, _ := fresh()
	j.ApproveAfter = now.Add(time.Minute)
	for _, verb := range []job.Verb{job.Approve, job.Change, job.Deny} {
		d := job.Decision{Verb: verb, By: "ada", Admin: true, Text: `{"eur":50}`}
		_, changed, err := job.Decide(j, d, false, now)
		if denies := verb == job.Deny; errcode.Is(err, errcode.WrongState) == denies || changed != denies {
			t.Errorf("%s before the time: changed is %v, and the error is %v", verb, changed, err)
		}
		if _, changed, err := job.Decide(j, d, false, j.ApproveAfter); err != nil || !changed {
			t.Errorf("%s at the time: changed is %v, and the error is %v", verb, changed, err)
		}
	}
}

func TestTheTimeWithoutApprovalsIsNotCounted(t *testing.T) {
	_, j, _ := fresh()
	j.Since = now
	j.ApproveAfter = now.Add(5 * time.Minute)
	if job.Overdue(j, time.Minute, j.ApproveAfter) || !job.Overdue(j, time.Minute, j.ApproveAfter.Add(time.Minute)) {
		t.Errorf("a minute after %v is at %v", j.ApproveAfter, job.Deadline(j, time.Minute))
	}

}

// The turn that asked has outlasted the interrupted call.
func TestAPastApproveAfterDoesNotShortenTheDeadline(t *testing.T) {
	_, j, _ := fresh()
	j.Since = now
	j.ApproveAfter = now.Add(-time.Hour)
	if got := job.Deadline(j, time.Minute); !got.Equal(now.Add(time.Minute)) {
		t.Errorf("a minute after %v is at %v", now, got)
	}
}
