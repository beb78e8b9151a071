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
	fencer := upgrade.NewFencer(n.fleet(), n.Views, n.Log)
	return module{loops: []task{fencer.Run}, observe: fencer.Observe, api: func(d *graph.Deps) { d.Level = n.levelOfStreams }}
}

func (n *Node) fleet() *upgrade.Fleet {
	return &upgrade.Fleet{Store: n.Store, Shell: n.shell, Unseen: n.logClock.UnseenFor, DeadLocal: n.local(), DeadOwners: n.deadOwners()}
}

// levelOfStreams returns a feature level that has the fleet's streams. It asks the log only if a higher level would have more.
func (n *Node) levelOfStreams(ctx context.Context) (int, error) {
	if seen := n.shell.Level(); seen >= streams.Newest() {
		return seen, nil
	}
	return broker.FleetLevel(ctx, n.Store)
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
