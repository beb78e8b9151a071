package graph

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

// A SandboxHost is a live node that runs seats, with its slots for placed sandboxes.
type SandboxHost struct {
	Node   string
	Closed string // why it takes no new sandbox, or ""

	Answered    bool // otherwise the fields below are unknown
	Slots, Free int
	Jobs        []HostedJob
}

// A HostedJob is a job that has a slot.
type HostedJob struct{ Seat, Job string }

// queueTimeout is how long an event log that does not answer delays the rest of the fleet's fields.
const queueTimeout = 5 * time.Second

// Sandboxes asks the nodes for their slots. It names the jobs of all seats, so it must stay closed to narrow callers.
func (f fleetResolver) Sandboxes(ctx context.Context, _ *model.Fleet) (*model.Sandboxes, error) {
	if f.deps.SandboxHosts == nil {
		return nil, nil
	}

	hosts, placed, err := f.deps.SandboxHosts(ctx)
	if err != nil || !placed {
		return nil, err
	}

	out := &model.Sandboxes{Hosts: []*model.SandboxHost{}}
	for _, h := range hosts {
		out.Hosts = append(out.Hosts, sandboxHostOf(h))
	}
	if f.deps.Jobs != nil && selects(ctx, "queued") {
		out.Queued = countQueued(ctx, f.deps.Jobs)
	}

	return out, nil
}

func sandboxHostOf(h SandboxHost) *model.SandboxHost {
	out := &model.SandboxHost{Node: h.Node, Closed: text(h.Closed)}
	if !h.Answered {
		return out
	}

	out.Slots = &h.Slots
	out.Free = &h.Free
	out.Jobs = []*model.HostedJob{}
	for _, j := range h.Jobs {
		out.Jobs = append(out.Jobs, &model.HostedJob{ID: j.Job, Handle: j.Seat})
	}

	return out
}

// countQueued returns nil if the jobs cannot be read.
func countQueued(ctx context.Context, jobs Jobs) *int {
	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()

	all, err := jobs.Summaries(ctx)
	if err != nil {
		return nil
	}

	queued := 0
	for _, s := range all {
		if s.Queued {
			queued++
		}
	}

	return &queued
}

func sandboxCosts(c *generated.ComplexityRoot) {
	c.Fleet.Sandboxes = func(child int) int { return child + costNodes*costLogRead }
}
