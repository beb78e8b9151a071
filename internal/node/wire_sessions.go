package node

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/memory"
)

// wireSessions keeps the sessions of coding agents, and removes them once they have expired.
func (n *Node) wireSessions(memories *memory.Memories) (*session.Manager, module) {
	sessions := &session.Manager{Blobs: n.blobs(), Node: n.self.NodeID(), Seats: n.SeatsDir, Log: n.Log}
	terms := func(handle string) (size int64, retained bool) {
		c := n.company()
		role, _ := c.Role(handle)
		return role.Runner.SessionSize, c.Retention().Turns > 0
	}
	memories.ForgotTurn = append(memories.ForgotTurn, func(ctx context.Context, e events.EpisodeRecorded) {
		for _, g := range session.GroupsOf(e) {
			_ = sessions.Drop(ctx, g.Seat, g.Scope, g.ID) // else its next turn drops it
		}
	})
	m := module{worker: workerHooks{sessions: &keptSessions{sessions, terms}}, retain: func(ctx context.Context) error {
		removed, err := sessions.Expire(ctx, n.company().Retention().Turns, n.openWork)
		if removed > 0 {
			n.Log.Info("sessions_expired", "sessions", removed)
		}
		return err
	}}
	if n.SeatsDir != "" {
		m.loops = []task{sessions.Run}
	}
	return sessions, m
}

// keptSessions has the arguments of turn.Worker.KeepSessions.
type keptSessions struct {
	manager *session.Manager
	terms   func(handle string) (size int64, retained bool)
}

// openWork adds to openMail the mail and the sessions of the seat's open jobs, and of those that keep a checkpoint.
func (n *Node) openWork(ctx context.Context, handle string) (map[string]bool, error) {
	work, err := n.openMail(ctx, handle)
	if err != nil {
		return nil, err
	}
	jobs := map[string]job.Record{}
	_, err = jobstore.Reader{Store: n.Store}.Scan(ctx, handle, func(j job.Record) {
		jobs[j.Key] = j
		keeps := job.KeepsCheckpoint(j) && time.Since(j.Since) < job.KeepEndedFor
		if j.State == events.JobEnded && !keeps {
			delete(jobs, j.Key)
		}
	})
	for _, j := range jobs {
		for _, m := range j.Mail {
			for _, id := range m.EventIDs {
				work[id], work[session.Name(j.Conversation, id)] = true, true
				work[session.Name("", id)] = true // of its checkpoint
			}
		}
	}
	return work, err
}
