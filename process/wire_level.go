package process

import (
	"context"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/internal/level"
	"github.com/seat-tenure/tenure/tool"
)

// fleetLevel returns the fleet's feature level. It asks the log only while that can still rise.
func (n *Node) fleetLevel(ctx context.Context) (int, error) {
	if n.shell.Level() == level.Max {
		return level.Max, nil
	}
	return broker.FleetLevel(ctx, n.Store)
}

// createStreams creates the streams of the fleet's level that are missing.
func (n *Node) createStreams(ctx context.Context) error {
	fleet, err := broker.FleetLevel(ctx, n.Store)
	if err != nil {
		return err
	}
	return broker.CreateStreams(ctx, n.Store, fleet)
}

// leveledTools lists a seat's tools. Those above the fleet's level refuse their calls.
func (n *Node) leveledTools(ctx context.Context, handle string) []tool.Tool {
	tools := n.tools(ctx, handle)
	if n.shell.Level() < level.Max {
		for i, t := range tools {
			tools[i] = tool.Leveled(t, n.shell.Require)
		}
	}
	return tools
}
