package graph

import (
	"cmp"
	"context"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

type logServers interface {
	List(ctx context.Context) ([]*model.LogServer, error)
	Replicas(ctx context.Context) *model.LogReplicas
}

func noRunningNode() error {
	return model.Unavailablef("only a running node can tell about the servers of the event log")
}

// RemoveLogServer removes a dead server.
func (m mutationResolver) RemoveLogServer(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	if err := line("id", id, maxReason); err != nil {
		return nil, err
	}
	return m.operate(ctx, asked(reason, dryRun), operation.RemoveLogServer{ID: id})
}

// LeadLogServer moves the lead.
func (m mutationResolver) LeadLogServer(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	if err := line("id", id, maxReason); err != nil {
		return nil, err
	}

	return m.operate(ctx, asked(reason, dryRun), operation.LeadLogServer{ID: id})
}

// ResizeLog takes the next step of a resize.
func (m mutationResolver) ResizeLog(ctx context.Context, servers int, dryRun *bool, reason string) (model.OperationResult, error) {
	if servers != 3 && servers != 5 {
		return nil, model.Badf("servers", "write 3 or 5")
	}

	return m.operate(ctx, asked(reason, dryRun), operation.ResizeLog{Servers: servers})
}

// DamagedLogServers has the embedded servers check their files.
func (q queryResolver) DamagedLogServers(ctx context.Context) ([]*model.DamagedLogServer, error) {
	if q.deps.LogServers == nil {
		return nil, noRunningNode()
	}
	if q.deps.InspectServers == nil {
		return nil, errcode.New(errcode.NotEmbedded, "this node hosts no server of the event log; ask one that does (%s)", errcode.NotEmbedded)
	}

	statuses, err := q.deps.InspectServers(ctx)
	if err != nil {
		return nil, err
	}

	damaged := []*model.DamagedLogServer{}
	for _, s := range statuses {
		if problem := cmp.Or(s.Problems[vitals.Damaged], s.Problems[vitals.Mended], s.Problems[vitals.Differs]); problem != "" {
			damaged = append(damaged, &model.DamagedLogServer{ID: s.Server, Problem: problem})
		}
	}

	return damaged, nil
}

// LogServers lists the embedded servers.
func (q queryResolver) LogServers(ctx context.Context) ([]*model.LogServer, error) {
	if q.deps.LogServers == nil {
		return nil, noRunningNode()
	}
	return q.deps.LogServers.List(ctx)
}

// LogReplicas reports whether the event log has all its replicas.
func (f fleetResolver) LogReplicas(ctx context.Context, _ *model.Fleet) (*model.LogReplicas, error) {
	if f.deps.LogServers == nil {
		return nil, nil
	}
	return briefly(ctx, readingOf(ctx), func(ctx context.Context) (*model.LogReplicas, error) {
		return f.deps.LogServers.Replicas(ctx), nil
	})
}
