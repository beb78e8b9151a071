package admin

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Together, the timeouts leave a step time to be answered before a client gives up.
const (
	settleTimeout = 6 * time.Second
	settlePause   = 100 * time.Millisecond
	scanTimeout   = 20 * time.Second
)

// resizeLog takes the next step towards a cluster of so many servers.
func (o *Operator) resizeLog(ctx context.Context, by operation.Act, want int) (graph.Done, error) {
	l := o.LogServers
	if err := l.embedded(); err != nil {
		return graph.Done{}, err
	}

	cluster, err := l.awaitServers(ctx, want) // before the streams are asked, which may lack the majority to answer
	if err != nil {
		return graph.Done{}, err
	}

	step, err := o.nextResizeStep(ctx, cluster, want)
	if err != nil || commands.DryRuns(ctx) {
		return graph.Done{}, err
	}

	switch step.Action {
	case resize.Scale:
		err = o.onServer(ctx, by, "server-resize", slog.String("stream", step.Target), func() error { return l.Store.Scale(ctx, step.Target, want) })
	case resize.Remove:
		err = o.removeMember(ctx, by, step.Target, want)
	case resize.Done, resize.Wait:
	}

	taken := &model.ResizeStep{Done: step.Action == resize.Done, Waits: step.Action == resize.Wait, Step: step.Text}

	return graph.Done{Position: o.Copy(events.StreamFleet).Position, Resize: taken}, err
}

// awaitServers returns the cluster once so many servers are online, or else the refusal. A node is ready a moment before its
// server has a vote, and a machine that was switched off keeps its routes for some seconds.
func (l *LogServers) awaitServers(ctx context.Context, want int) (resize.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()

	for {
		c, err := l.cluster()
		if err == nil {
			err = c.Check(want)
		}
		if err == nil || !retry.Sleep(ctx, settlePause) {
			return c, err
		}
	}
}

// cluster returns the cluster without its streams.
func (l *LogServers) cluster() (c resize.Cluster, _ error) {
	if err := l.embedded(); err != nil {
		return c, err
	}
	members, err := l.Server.Voters()
	if err != nil {
		return c, err
	}

	for _, m := range members {
		c.Servers = append(c.Servers, resize.Server{Name: l.nameOf(m), Online: m.Online, Unfit: l.Server.Unfit(m.Name)})
	}

	return c, nil
}

// nextResizeStep asks for the rest of what decides the next step.
func (o *Operator) nextResizeStep(ctx context.Context, c resize.Cluster, want int) (resize.Step, error) {
	l := o.LogServers
	var err error
	if c.Streams, err = l.Store.Layout(ctx); err != nil {
		return resize.Step{}, fmt.Errorf("%w; a stream needs a majority of the servers that have it, see `tenure server ls`", err)
	}

	step, err := c.Next(want)
	if err != nil || commands.DryRuns(ctx) {
		return step, err
	}

	// Two more questions can take seconds each. One matters only at the beginning, and the other only at the end.
	if step.Action == resize.Scale && c.Streams[0].Replicas < want {
		o.scanServers(ctx, c.Servers)
	}
	if step.Action == resize.Done {
		behind, err := l.Server.Behind(ctx)
		if err != nil {
			return resize.Step{}, err
		}
		for i, s := range c.Servers {
			c.Servers[i].Behind = slices.Contains(behind, broker.ServerID(s.Name))
		}
	}

	return c.Next(want)
}

// scanServers has the servers check their files, since a catch-up passes over a record that its source cannot read. What a
// large store cannot scan in time is left to its scrub.
func (o *Operator) scanServers(ctx context.Context, servers []resize.Server) {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()

	statuses, err := o.LogServers.Server.Inspect(ctx)
	if err != nil {
		o.Log.Warn("broker_scrub_failed", "err", err, "do", "nothing, if the event log is large; else correct what err names")
	}

	for _, status := range statuses {
		i := slices.IndexFunc(servers, func(s resize.Server) bool { return s.Name == status.Server })
		if i >= 0 && status.Has(vitals.Damaged) {
			servers[i].Unfit = status.Problems[vitals.Damaged]
		}
	}
}
