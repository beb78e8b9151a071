package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) fleetUpgradeCommand() *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "turn on this build's new features, once every node runs it",
		Long: `Raises the fleet's feature level to the highest that the node supports. Until then, nodes
store nothing that the previous release cannot read: you can roll back, and new features are
refused with NEEDS_UPGRADE.

The command is refused with OLDER_NODE while a node of an older build is alive or holds a
seat. It cannot be undone: afterwards, older builds refuse to start in this fleet. Running
it again changes nothing. It needs a token with the role admin.`,
		Example: "  tenure fleet upgrade --dry-run\n  tenure fleet upgrade --reason 'all nodes run the new release'",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.operate(cmd, &a, "raise the fleet's feature level for good", "upgradeFleet", map[string]any{})
		},
	}
	a.add(cmd)
	return unasked(cmd, "upgrade")
}

// levelRows returns a row about the feature level while some node supports a higher one.
func (f apiFleet) levelRows() [][]string {
	highest := 0
	for _, n := range f.Nodes {
		highest = max(highest, n.Level)
	}
	if highest <= f.Level {
		return nil
	}
	var older []string
	for _, n := range f.Nodes {
		if n.Level < highest && n.State != "LAPSED" {
			older = append(older, display.Text(n.ID))
		}
	}
	next := "`tenure fleet upgrade` raises it"
	if len(older) > 0 {
		next = "still to upgrade: " + list(older)
	}

	return [][]string{{"level", fmt.Sprintf("%d; %s", f.Level, next)}}
}
