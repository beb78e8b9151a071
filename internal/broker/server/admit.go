package server

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// NATS gives a vote to every server that it hears, and keeps it when the server is gone. So whatever could refuse a new
// server has to do so while that is still a scout.

// ErrNotAdmitted is what Start returns if a new server does not fit its cluster, which stays as it was.
var ErrNotAdmitted = errors.New("this server has not joined the cluster")

// admit returns nil if the scout that made the survey may take part in its cluster.
func (c Config) admit(ctx context.Context, scout *Server, now survey, subjects events.Subjects) error {
	voters := now.voters()
	founding := len(now.goals(nil)) == 0
	if founding || slices.Contains(voters, broker.ServerID(c.Name)) {
		return nil
	}

	if fleet := subjects.StreamName(events.StreamFleet); len(now.having(fleet, 1)) == 0 {
		return fmt.Errorf("%w: the cluster has streams, but not %s; write the stream.prefix of the other servers", ErrNotAdmitted, fleet)
	}

	// Each server that the log can lose may have a replacement beside it.
	if size := max(now.replicas(), len(c.Cluster.Routes)); len(voters) >= size+size/2 {
		return fmt.Errorf("%w: %d servers have a vote already, and %s is none of them. Check node.id; or see `tenure server ls`, and remove the dead ones with `tenure server remove`",
			ErrNotAdmitted, len(voters), c.Name)
	}

	if c.Cluster.Admit == nil {
		return nil
	}
	conn, err := broker.Connect(ctx, broker.ConnectConfig{Name: c.Name, Server: scout, Log: c.Log})
	if err != nil {
		return err
	}

	return c.Cluster.Admit(ctx, conn)
}

// voters returns the ServerIDs of those whom any server counts as a member of the cluster.
func (v survey) voters() (ids []string) {
	for _, report := range v {
		ids = append(ids, report.voters...)
	}
	slices.Sort(ids)

	return slices.Compact(ids)
}
