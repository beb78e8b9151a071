package program_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestOnlyAnIdleFailureIsRunAgain(t *testing.T) {
	failed := &program.FailedError{}
	for name, c := range map[string]struct {
		noted program.Noted
		err   error
		want  bool
	}{
		"it gave up":           {program.Noted{}, failed, true},
		"it exited":            {program.Noted{}, &program.ExitError{}, true},
		"it was stuck":         {program.Noted{}, program.ErrNotLoadedInTime, true},
		"it answered":          {program.Noted{}, nil, false},
		"it never started":     {program.Noted{}, &program.StartError{}, false},
		"it still runs":        {program.Noted{}, errors.Join(failed, subprocess.ErrAlive), false},
		"its model answered":   {program.Noted{Worked: true}, failed, false},
		"it used its own tool": {program.Noted{Acted: true}, failed, false},
		"it used the seat's":   {program.Noted{Called: true}, failed, false},
		"a rate limit":         {program.Noted{Limited: true}, failed, false},
		"no credit":            {program.Noted{Unpaid: true}, failed, false},
		"a cap":                {program.Noted{NoRoom: errors.New("no room")}, failed, false},
	} {
		if got := c.noted.FailedIdle(c.err); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestAnOutageKeepsASessionLonger(t *testing.T) {
	for words, outage := range map[string]bool{
		"API Error: 529": true, "unexpected status 502": true, `{"error":{"code":503}}`: true, "session/prompt: Later (500)": true,
		"We're currently experiencing high demand": true, "getaddrinfo ENOTFOUND api.example": true, "TypeError: fetch failed": true,
		"Not logged in · Please run /login": true, "Authentication required": true,
		"Internal error (-32603)": false, "SyntaxError at position 503": false, program.ErrNotLoadedInTime.Error(): false,
		(&program.ExitError{ExitStatus: subprocess.ExitStatus{Code: 1}}).Error(): false,
	} {
		if program.KeepsFailing(words, 2) || program.KeepsFailing(words, 3) == outage || !program.KeepsFailing(words, 10) {
			t.Errorf("%q should count as an outage: %v", words, outage)
		}
	}
}

func TestAnAgentThatHasLoadedItsSessionIsNotStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for session, want := range map[string]error{"": program.ErrNotLoadedInTime, "1": nil} {
			ctx, release := program.UntilStuck(t.Context(), session)
			<-time.After(runner.DefaultTimeout * 3 / 4) // in virtual time
			if got := context.Cause(ctx); !errors.Is(got, want) {
				t.Errorf("with the session %q: got %v", session, got)
			}
			release()
			if ctx.Err() == nil {
				t.Error("the context outlives its release")
			}
		}
	})
}
