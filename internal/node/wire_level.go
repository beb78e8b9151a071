package node

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
)

// wireLevel follows the fleet's feature level, and finishes a raise of it.
func (n *Node) wireLevel() module {
	fencer := upgrade.NewFencer(&upgrade.Fleet{Store: n.Store, Shell: n.shell, Views: n.Views, Unseen: n.logClock.UnseenFor}, n.Log)
	return module{loops: []task{fencer.Run}, observe: fencer.Observe, api: func(d *graph.Deps) { d.Level = n.fleetLevel(streams.Newest()) }}
}

// fleetLevel returns a function that tells the fleet's feature level, for callers to whom all levels from enough on are
// the same. It asks the log only below that level, so that a fleet that has not been raised further pays nothing.
func (n *Node) fleetLevel(enough int) func(context.Context) (int, error) {
	return func(ctx context.Context) (int, error) {
		if seen := n.shell.Level(); seen >= enough {
			return seen, nil
		}
		return broker.FleetLevel(ctx, n.Store)
	}
}

// createStreams creates the streams of the fleet's level that are missing.
func (n *Node) createStreams(ctx context.Context) error {
	fleet, err := broker.FleetLevel(ctx, n.Store)
	if err != nil {
		return err
	}
	return broker.CreateStreams(ctx, n.Store, fleet)
}

// leveledTools lists the tools that a seat is offered. Built-in ones above the fleet's level refuse their calls.
func (n *Node) leveledTools(ctx context.Context, handle string) []tool.Tool {
	c := n.company()
	role, _ := c.Role(handle)
	tools := slices.DeleteFunc(n.modules.tools(ctx, handle), func(t tool.Tool) bool { return t.Server() == "" && !c.Offers(role, t.Name) })
	if n.shell.Level() < level.Max {
		for i, t := range tools {
			tools[i] = tool.Leveled(t, n.shell.Require)
		}
	}
	return append(tools, n.Given.Tools...)
}
