package program

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// The attempts from which a new session is tried after a failure that does not name the session. A new session that
// succeeds replaces the old one, so a single crash or a short outage must not lead to it.
const (
	newSessionAfterUnknown = 3
	newSessionAfterOutage  = 10 // some minutes; a session can also make a provider fail
)

var (
	// sessionRejected matches the errors of an agent that cannot load a session, and of a model that will never accept it.
	sessionRejected = lazy.Regexp(`(?i)no conversation found|failed to resume|thread/resume|prompt is too long|context[ _](window|length)|invalid_request_error|(status|API Error):? 4(00|13)\b`)
	// providerAway matches those of an agent that does not reach its model, or is not let in.
	providerAway = lazy.Regexp(`(?i)` + strings.Join([]string{
		`(status|code|HTTP|Error)\W{0,3}(40[138]|5\d\d)\b`, `\((40[138]|5\d\d)\)`,
		`overloaded|high demand|at capacity|unavailable|bad gateway|internal server error`,
		`connection (error|failed|refused|reset|closed)|unable to connect|network error|fetch failed|error sending request|stream disconnected|timed out`,
		`\bE(CONN[A-Z]+|NOTFOUND|AI_AGAIN|TIMEDOUT|(NET|HOST)UNREACH)\b`,
		`authenticat|unauthorized|API key|/login|log (it )?in\b`,
	}, "|"))

	errNotLoadedInTime = errors.New("it did not load its session in time")
)

// keepsFailing decides whether to try a new session, after an agent has failed in its old one without doing anything.
// Its words only decide how soon.
func keepsFailing(words string, attempt int) bool {
	if providerAway.MatchString(words) {
		return attempt >= newSessionAfterOutage
	}
	return attempt >= newSessionAfterUnknown
}

// loadLimit returns how long an agent may take to load its session. Once a new session may be tried, it leaves time for one.
// Loading asks no model, so an outage does not reach this limit.
func (e Exec) loadLimit(attempt int) time.Duration {
	if attempt < newSessionAfterUnknown {
		return e.limit()
	}
	return cmp.Or(e.loadFor, e.limit()/2)
}

// untilStuck returns a context that ends if the agent's output has named no session within limit.
func (u *agentUsage) untilStuck(ctx context.Context, limit time.Duration) (_ context.Context, release func()) {
	ctx, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.session == "" {
			end(errNotLoadedInTime)
		}
	})
	return ctx, func() {
		timer.Stop()
		end(nil)
	}
}

// failedIdle reports whether err is the failure of an agent that has ended, has done nothing, and has met no limit. Such
// an agent can be run again within the attempt.
func (u *agentUsage) failedIdle(err error) bool {
	own := errors.As(err, new(*FailedError)) || errors.As(err, new(*ExitError)) || errors.Is(err, errNotLoadedInTime)
	busy := u.worked || u.acted || u.called.Load()
	limited := u.limited || u.unpaid || u.stopped() != nil
	hopeless := errors.Is(err, subprocess.ErrAlive) || errors.Is(err, runner.ErrTooLong)

	return own && !busy && !limited && !hopeless
}
