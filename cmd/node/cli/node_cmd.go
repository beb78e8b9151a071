package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) nodeCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:     "node",
		Short:   "nodes of the fleet: see them, empty them, remove them",
		Long:    "A node is a process of this program. Its id stays the same when it restarts; each\nrun is called an incarnation.",
		Example: "  tenure node ls\n  tenure node drain node-1 --reason 'kernel update'",
	}, c.nodeListCommand(), c.nodeDrainCommand(), c.nodeCordonCommand(), c.nodeUncordonCommand(), c.nodeRemoveCommand())
}

const nodesQuery = `query { fleet { ` + asOfFields + ` nodes { ` + nodeFields + ` } } }`

type nodeList struct {
	AsOf  asOf      `json:"asOf"`
	Nodes []apiNode `json:"nodes"`
}

func (c *cli) nodeListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "ls",
		Short: "all nodes and their state",
		Long: `Lists the nodes of the fleet. Nodes that were stopped are left out; a node that died is
listed as LAPSED until it is started again or removed. UNKNOWN means that the node that you
ask cannot tell yet. A node is called silent if its pulse is revoked, or if it has not
renewed its leases for a heartbeat. Its quick seats move once its pulse is revoked. The state
says when its other seats will move, unless it renews.`,
		Example: "  tenure node ls\n  tenure node ls -o jsonl | jq -r 'select(.state==\"LAPSED\").id'",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			got, err := askNode[struct{ Fleet nodeList }](c, cmd, nodesQuery, nil)
			if err != nil {
				return err
			}
			return c.writeNodes(cmd, got.Fleet)
		},
	}
}

func (c *cli) writeNodes(cmd *cobra.Command, l nodeList) error {
	return writeAsOf(c, cmd, listing[apiNode]{
		whole: l, items: l.Nodes,
		header: []string{"NODE", "STATE", "SEATS", "ROLES", "LABELS", "PROTOCOL", "SINCE", "EXPIRES", "INCARNATION"},
		row: func(n apiNode) []string {
			return []string{
				display.Text(n.ID), n.condition(c.now()), known(n.SeatsHeld), n.roleList(), n.labelList(), fmt.Sprint(n.Protocol),
				ago(n.Since, c.now()), until(n.PresenceExpiresAt, c.now()), display.Text(n.Incarnation),
			}
		},
	}, l.AsOf)
}
