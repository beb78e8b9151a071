package cli

import (
	"github.com/spf13/cobra"
)

func (c *cli) nodeCordonCommand() *cobra.Command {
	return c.nodeVerb(nodeVerb{
		verb: "cordon", mutation: "cordonNode",
		short: "make a node claim nothing more",
		long: `Makes a node take no new seats. It keeps those that it has; to empty it, drain it. A cordon
ends with "tenure node uncordon", or when the node is restarted.`,
		example: "  tenure node cordon node-1 --reason 'disk is being replaced'\n  tenure node cordon node-1 --dry-run",
	})
}

func (c *cli) nodeUncordonCommand() *cobra.Command {
	return c.nodeVerb(nodeVerb{
		verb: "uncordon", mutation: "uncordonNode",
		short:   "let a node claim seats again",
		long:    `Ends a cordon, and stops a drain. Seats that the node is already handing over still move.`,
		example: "  tenure node uncordon node-1 --reason 'disk is replaced'",
	})
}

type nodeVerb struct {
	verb, mutation       string
	short, long, example string
}

func (c *cli) nodeVerb(v nodeVerb) *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use: v.verb + " ID", Short: v.short, Long: v.long, Example: v.example, Args: oneArg("node id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := validName(args[0]); err != nil {
				return err
			}
			return c.operate(cmd, &a, v.verb+" node "+args[0], v.mutation, map[string]any{"id": args[0]})
		},
	}
	a.add(cmd)
	return cmd
}
