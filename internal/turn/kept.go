package turn

import (
	"bytes"
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// KeptPrograms are the programs that runners leave running between the turns of seats.
type KeptPrograms interface {
	// Stop has each program of the seat ended as soon as no turn uses it. It does not block.
	Stop(seat string, cause error)
	// Settle waits for the end of the seat's idle programs that will get no more turns. It reports false if ctx ended first.
	Settle(ctx context.Context, seat string) bool
	// RetireOutdated ends the programs of roles that have changed.
	RetireOutdated()
	// Close ends all idle programs and waits for them.
	Close(ctx context.Context)
}

// Applied is told that the node has a new revision of the company. It does not block.
func (x *Inboxes) Applied() { x.Programs.RetireOutdated() }

// noPrograms stands in until Inboxes.Programs is set.
type noPrograms struct{}

func (noPrograms) Stop(string, error)                  {}
func (noPrograms) Settle(context.Context, string) bool { return true }
func (noPrograms) RetireOutdated()                     {}
func (noPrograms) Close(context.Context)               {}

// Sessions keeps the files of agents from one turn of a conversation to the next.
type Sessions interface {
	// Begin returns the context in which the agent finds the turn's session. The session is nil if the turn has none.
	Begin(ctx context.Context, req runner.Request) (context.Context, runner.Session)
}

// KeepSessions gives turns their sessions. A session is stored before the completion of its turn, so no later turn can
// miss it.
func (w *Worker) KeepSessions(sessions Sessions) {
	w.Around = append(w.Around, func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
		running, session := sessions.Begin(ctx, t.Request)
		if session == nil {
			return next(ctx)
		}
		defer session.Close()

		reply, err := next(running)

		return t.endSession(ctx, session, reply), err
	})
}

// endSession ends the session of a turn that has replied, even if an error came with the reply. It returns the reply.
func (t *Turn) endSession(ctx context.Context, session runner.Session, reply runner.Reply) runner.Reply {
	if reply.JSON != nil {
		ctx, cancel := outlast(ctx)
		defer cancel()
		session.End(ctx, t.Asked != "" || suspends(reply))
	}

	return reply
}

// suspends reports whether a reply has the form of a suspended turn's.
func suspends(r runner.Reply) bool {
	id, begins := bytes.CutPrefix(r.JSON, bytes.TrimSuffix(job.Reply(""), []byte(`"}`)))
	return begins && bytes.Count(id, []byte(`"`)) == 1 // an agent's own reply may name a job first, too
}
