package program

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

// runInSession continues the conversation's session. If the agent cannot, it runs once more with a new one. That replaces
// the old one only if it succeeds, so a failure that has nothing to do with the session costs no session.
func (c CLI) runInSession(ctx context.Context, req runner.Request, calls runner.Calls, first []byte, s *session.Session) (runner.Reply, error) {
	for {
		run, continues := c, s.ID() != ""
		run.Task = strings.TrimSuffix(c.Task+"\n\n"+s.Notice(), "\n\n")
		if c.Kind.inSession != nil { // else its session is only a folder
			run.Kind = c.Kind.inSession(c.Kind, s.ID(), c.Dir)
		}

		if notice, _, _ := strings.Cut(s.Notice(), "\n"); notice != "" {
			c.wrote(req)("it is told: "+notice, false)
		}
		usage := c.newUsage(ctx)
		usage.attempt.Resumed(s.Totals())
		running, release := ctx, func() {}
		if continues {
			running, release = usage.untilStuck(ctx, c.loadLimit(req.Attempt))
		}
		reply, err := run.runOnce(running, req, calls, first, usage)
		release()
		idle := continues && reply.JSON == nil && ctx.Err() == nil && usage.failedIdle(err)
		if idle && (sessionRejected.MatchString(err.Error()) || keepsFailing(err.Error(), req.Attempt)) {
			_ = os.Remove(filepath.Join(c.home.Tmp, configFile)) // else the next start fails, and says why
			if err := s.Restart(err.Error()); err != nil {
				return runner.Reply{}, err
			}
			continue
		}
		if uuid.Validate(usage.session) == nil { // it becomes an argument
			s.Began(usage.session)
		}
		s.SetTotals(cmp.Or(usage.totals, s.Totals()))
		return reply, err
	}
}

func claudeInSession(k CLIKind, id, _ string) CLIKind {
	if id == "" {
		return k
	}
	return k.With([]string{"--resume", id})
}

func codexInSession(k CLIKind, id, dir string) CLIKind {
	if id == "" {
		return k
	}
	return k.With([]string{"--cd", dir, "resume", id, "-"}) // without --cd it works where the session began
}
