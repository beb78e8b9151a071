package graph

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// Estate describes the estate and its copies.
func (q queryResolver) Estate(ctx context.Context) (*model.Estate, error) {
	if q.deps.Estate == nil {
		return nil, errNoEstate
	}
	o, err := briefly(ctx, readingOf(ctx), q.deps.Estate.Overview)
	out := &model.Estate{Generation: int(o.Generation), Records: o.Records, Bytes: o.Bytes, Unembedded: o.Unembedded, ObjectsMissing: o.ObjectsMissing}
	for _, n := range o.Nodes {
		c := &model.EstateCopy{ID: n.Node, State: model.CopyState(n.State), Reason: text(n.Reason), Lag: n.Lag}
		if n.Generation > 0 {
			c.Position = new(model.Position(n.Position))
		}
		out.Nodes = append(out.Nodes, c)
	}
	return out, estateError(err, "")
}

// Retention says how far history may be purged.
func (q queryResolver) Retention(ctx context.Context) (*model.Retention, error) {
	if q.deps.Estate == nil {
		return nil, errNoEstate
	}
	a, err := q.deps.Estate.Anchor(ctx)
	return &model.Retention{Logs: []*model.RetainedLog{
		{Stream: string(events.StreamEstate), Floor: model.Position(a.Floor), HeldBy: text(a.HeldBy), Node: text(a.Node), Since: stamped(a.Since)},
	}}, estateError(err, "")
}

func (m mutationResolver) onEstate(ctx context.Context, by operation.Act, do func(context.Context, records.Act) (uint64, string, error)) (model.OperationResult, error) {
	if m.deps.Estate == nil {
		return nil, errNoEstate
	}
	if err := line("reason", by.Reason, maxReason); err != nil {
		return nil, err
	}
	return m.carryOut(ctx, by, func(ctx context.Context, by operation.Act) (done Done, err error) {
		done.Position, done.Would, err = do(ctx, records.Act{Actor: by.Actor, Reason: by.Reason, DryRun: by.DryRun})
		return done, err
	})
}

// DeleteRecord deletes a task, page or file.
func (m mutationResolver) DeleteRecord(ctx context.Context, kind, id string, op *string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onEstate(ctx, asked(reason, dryRun), func(ctx context.Context, act records.Act) (uint64, string, error) {
		q := records.Request{Method: records.Delete, Kind: kind, ID: id, Reason: act.Reason, DryRun: act.DryRun}
		if _, err := sign(ctx, &q, orZero(op)); err != nil {
			return 0, "", err
		}
		res, err := m.deps.Estate.Do(ctx, q)
		return res.Position, "delete " + q.Key().String(), err
	})
}

// EvictNode takes a node's copy out of service.
func (m mutationResolver) EvictNode(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.setEvicted(ctx, asked(reason, dryRun), id, true, "take the copy of node "+id+" out of service, and let retention pass it")
}

// ReadmitNode ends an eviction.
func (m mutationResolver) ReadmitNode(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.setEvicted(ctx, asked(reason, dryRun), id, false, "let the copy of node "+id+" serve, and make retention wait for it")
}

func (m mutationResolver) setEvicted(ctx context.Context, by operation.Act, id string, evicted bool, would string) (model.OperationResult, error) {
	if err := token("id", id); err != nil {
		return nil, err
	}
	return m.onEstate(ctx, by, func(ctx context.Context, act records.Act) (uint64, string, error) {
		position, err := m.deps.Estate.SetEvicted(ctx, act, id, evicted)
		return position, would, err
	})
}

// Reanchor begins a new generation of the estate.
func (m mutationResolver) Reanchor(ctx context.Context, from *string, fromLog, dryRun *bool, reason string) (model.OperationResult, error) {
	if (from != nil) == is(fromLog) {
		return nil, model.Badf("from", "give either from or fromLog")
	}
	if from != nil {
		if err := token("from", *from); err != nil {
			return nil, err
		}
	}
	return m.onEstate(ctx, asked(reason, dryRun), func(ctx context.Context, act records.Act) (uint64, string, error) {
		return m.deps.Estate.Reanchor(ctx, act, orZero(from))
	})
}

// copiesOf counts a node's copies of the log, and those that are current (P10). A replay may show nodes of level 1, which did not
// report them.
func copiesOf(n projections.Node) (copies, current *int) {
	if n.Level < level.Two {
		return nil, nil
	}
	all := len(streams.Projected())
	current = new(all - n.Lagging)
	if n.Estate != "" {
		all++
	}
	if n.Estate == string(projections.CopyCurrent) {
		*current++
	}
	return &all, current
}

func estateCosts(c *generated.ComplexityRoot) {
	c.Query.Task = func(child int, _ string) int { return child + costReply }
	c.Query.File = c.Query.Task
	c.Query.Page = func(child int, _ string, _ *int) int { return child + costReply }
	c.Query.Search = func(child int, _ string, _ *string, limit *int) int {
		return listCost(child, limit, records.DefaultLimit) + costMail
	}
	c.Query.Tasks = func(child int, _, _, _ *string, _ *bool, first *int, _ *string) int {
		return listCost(child, first, records.DefaultLimit) + costReply
	}
	c.Query.Paths = func(child int, _, _ *string, first *int, _ *string) int {
		return listCost(child, first, records.DefaultLimit) + costReply
	}
	c.Query.Estate = func(child int) int { return child + costMail }
	c.Query.Retention = func(child int) int { return child + costReply }
	c.Task.Text = func(int) int { return costReply / 4 } // up to 64 KiB
	c.Page.Text, c.TaskNote.Text = c.Task.Text, c.Task.Text
	c.Mutation.AddTask = func(child int, _ string, _, _ *string, _ *int, _, _ []string, _ *string) int {
		return child + costReply
	}
	c.Mutation.UpdateTask = func(child int, _ string, _, _ *string, _ *int, _ []string, _, _, _ *string, _ *int, _ *string) int {
		return child + costReply
	}
	c.Mutation.ClaimTask = func(child int, _ string, _, _, _ *string) int { return child + costReply }
	c.Mutation.WritePage = func(child int, _, _ string, _ *int, _ *string) int { return child + costReply }
	c.Mutation.SyncPage = func(child int, _, _ string, _ *int, _, _, _ string, _ *string) int { return child + costReply }
	c.Mutation.DeleteSyncedPage = func(int, string, int, *string) int { return costReply }
	c.Mutation.DeleteRecord = func(int, string, string, *string, *bool, string) int { return costMail }
	c.Mutation.EvictNode = func(int, string, *bool, string) int { return costMail }
	c.Mutation.ReadmitNode = c.Mutation.EvictNode
	c.Mutation.Reanchor = func(int, *string, *bool, *bool, string) int { return costMail }
}
