package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

// leftCredentials lists all that a removed node can have, since only its machine knows its node file.
const leftCredentials = `
Only the id is refused. Until you change the secret, the machine can join under another id.

ITS MACHINE MAY STILL HAVE           WHAT TO DO
the cluster's secret                 run "tenure init DIR --remove %s", then "tenure init DIR --rotate-secret"
credentials for your own NATS        revoke them there
its certificate and key              nothing: they open nothing without the secret
the tokens in api.tokens             replace them on all nodes, and the client secret of api.oidc too
the seats' secrets and model keys    replace them where they were issued
the keys of the archive and buckets  replace them
the keys of customers' digests       they cannot be replaced, so protect your exports and the archive
the data on its disk                 wipe it, because later erasures do not reach it
`

func (c *cli) nodeRemoveCommand() *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:   "remove ID",
		Short: "refuse a node's id from now on",
		Long: `Removes a node from the fleet for good. If it runs, it hands over its seats and ends with exit
code 78, and so does each later start. It needs a token with the role admin. Repeating it does
no harm.

The command names the credentials that the machine may still have; with -o json it does so on
stderr. Only the id is refused, so the machine can join under another id until you have changed
the cluster's secret.

Refusals: UNKNOWN_NODE, HOSTS_REPLICA (run "tenure server remove" or "tenure server resize"
first), OWN_NODE (ask another node).`,
		Example: "  tenure node remove node-4 --dry-run\n  tenure node remove node-4 --reason decommissioned",
		Args:    oneArg("node id"),
		RunE:    func(cmd *cobra.Command, args []string) error { return c.removeNode(cmd, &a, args[0]) },
	}
	a.add(cmd)

	return cmd
}

func (c *cli) removeNode(cmd *cobra.Command, a *act, id string) error {
	if err := validName(id); err != nil {
		return err
	}
	if err := c.operate(cmd, a, "remove node "+id+" for good", "removeNode", map[string]any{"id": id}); err != nil {
		return err
	}

	out := c.output(cmd)
	if out.format != formatText {
		out.w = cmd.ErrOrStderr()
	}
	_, err := fmt.Fprintf(out.w, leftCredentials, id)

	return err
}
