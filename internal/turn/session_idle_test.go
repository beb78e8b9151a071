package turn_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestOnlyAnIdleFailureIsRunAgain(t *testing.T) {
	failed := &turn.FailedError{}
	for name, c := range map[string]struct {
		noted turn.Noted
		err   error
		want  bool
	}{
		"it gave up":           {turn.Noted{}, failed, true},
		"it exited":            {turn.Noted{}, &turn.ExitError{}, true},
		"it was stuck":         {turn.Noted{}, turn.ErrNotLoadedInTime, true},
		"it answered":          {turn.Noted{}, nil, false},
		"it never started":     {turn.Noted{}, &turn.StartError{}, false},
		"it still runs":        {turn.Noted{}, errors.Join(failed, subprocess.ErrAlive), false},
		"its model answered":   {turn.Noted{Worked: true}, failed, false},
		"it used its own tool": {turn.Noted{Acted: true}, failed, false},
		"it used the seat's":   {turn.Noted{Called: true}, failed, false},
		"a rate limit":         {turn.Noted{Limited: true}, failed, false},
		"no credit":            {turn.Noted{Unpaid: true}, failed, false},
		"a cap":                {turn.Noted{NoRoom: errors.New("no room")}, failed, false},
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
		"Internal error (-32603)": false, "SyntaxError at position 503": false, turn.ErrNotLoadedInTime.Error(): false,
		(&turn.ExitError{ExitStatus: subprocess.ExitStatus{Code: 1}}).Error(): false,
	} {
		if turn.KeepsFailing(words, 2) || turn.KeepsFailing(words, 3) == outage || !turn.KeepsFailing(words, 10) {
			t.Errorf("%q should count as an outage: %v", words, outage)
		}
	}
}

func TestAnAgentThatHasLoadedItsSessionIsNotStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for session, want := range map[string]error{"": turn.ErrNotLoadedInTime, "1": nil} {
			ctx, release := turn.UntilStuck(t.Context(), session)
			<-time.After(turn.DefaultTimeout * 3 / 4) // in virtual time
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
