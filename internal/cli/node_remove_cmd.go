package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/plain"
)

// A credential is something that a removed node's machine may still have.
type credential struct {
	Kind string `json:"kind"`
	What string `json:"what"`
	Do   string `json:"do"`
}

// credentialsOf lists all that a node can have: only its machine knows its node file.
func credentialsOf(id string) []credential {
	return []credential{
		{"cluster", "the cluster's secret", "run `tenure init DIR --remove " + id + "`, then rotate it with `tenure init DIR --rotate-secret`"},
		{"nats", "or credentials for your own NATS", "revoke them there"},
		{"certificate", "its certificate and key", "nothing: it is valid until it expires, but alone it opens nothing"},
		{"tokens", "the API tokens in api.tokens", "replace them on all nodes, and the client secret of api.oidc too"},
		{"secrets", "the seats' secrets and model keys", "replace them where they were issued"},
		{"stores", "the archive's key, buckets' credentials", "replace them"},
		{"digests", "the keys of customers' digests", "they never change: protect exports and the archive, where they confirm a guessed customer"},
		{"data", "the data on its disk", "wipe it: later erasures do not reach it"},
	}
}

func (c *cli) nodeRemoveCommand() *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:   "remove ID",
		Short: "refuse a node's id from now on",
		Long: `Removes a node from the fleet for good. If it runs, it hands over its seats and ends with exit
code 78, and so does each later start. It needs a token with the role admin, and asks for no
confirmation. Repeating it does no harm.

The command names the credentials that the machine may still have. Only the id is refused, so
the machine can join under another id until you have changed the cluster's secret.

Refusals: UNKNOWN_NODE, HOSTS_REPLICA (run "tenure server remove" or "tenure server resize"
first), OWN_NODE (ask another node), NEEDS_UPGRADE.`,
		Example: "  tenure node remove node-4 --dry-run\n  tenure node remove node-4 --reason decommissioned",
		Args:    oneArg("node id"),
		RunE:    func(cmd *cobra.Command, args []string) error { return c.removeNode(cmd, &a, args[0]) },
	}
	a.add(cmd)
	cmd.Flags().Lookup("yes").Hidden = true // scripts may pass it to every operation

	return cmd
}

// nodeRemoval is the answer of "node remove". It has Position, or after a dry run Would and AsOf.
type nodeRemoval struct {
	Node        string       `json:"node"`
	Position    string       `json:"position,omitempty"`
	Would       string       `json:"would,omitempty"`
	AsOf        *asOf        `json:"asOf,omitempty"`
	Credentials []credential `json:"credentials"`
}

func (c *cli) removeNode(cmd *cobra.Command, a *act, id string) error {
	if err := validName(id); err != nil {
		return err
	}
	if err := a.check(); err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}

	if a.dryRun {
		found, err := cl.Would(cmd.Context(), "removeNode", map[string]any{"id": id, "reason": lookOnly})
		if err != nil {
			return err
		}

		return c.output(cmd).nodeRemoval(nodeRemoval{Node: id, Would: found.Would, AsOf: &found.AsOf}, "would", found.Would)
	}

	op, err := cl.Operate(cmd.Context(), "removeNode", map[string]any{"id": id, "reason": a.reason})
	if err != nil {
		return err
	}

	return c.output(cmd).nodeRemoval(nodeRemoval{Node: id, Position: op.Position}, "removed", "node "+id+" at position "+op.Position)
}

func (o output) nodeRemoval(r nodeRemoval, verb, what string) error {
	r.Credentials = credentialsOf(r.Node)
	if o.format != formatText {
		return o.json(r)
	}

	const warning = "Only the id is refused. Until you change the secret, the machine can join under another id."
	if _, err := fmt.Fprintf(o.w, "%s %s\n%s\n\n", verb, plain.Text(what), warning); err != nil {
		return err
	}
	var rows [][]string
	for _, c := range r.Credentials {
		rows = append(rows, []string{c.What, c.Do})
	}

	return o.table([]string{"ITS MACHINE MAY STILL HAVE", "WHAT TO DO"}, rows)
}
